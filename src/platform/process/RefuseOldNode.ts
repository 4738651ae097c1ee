/**
 * Fails the import of the library on an old Node. An entry point imports this module first, because the other modules
 * would fail later, with a message about some missing function.
 */
import { oldNodeRefusal } from "./NodeChoice.ts"

const refusal = oldNodeRefusal(process.versions.node)
if (refusal !== undefined) throw new Error(refusal)
