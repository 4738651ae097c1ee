/**
 * The `lignum` command after `main.ts` has restarted it with the bundled Node.
 */
import { endWithParent } from "../../platform/process/BundledNode.ts"

endWithParent()
await import("./start.ts")
