/**
 * Where the node's page is.
 */
import type { Page } from "../../../platform/monitor/PageBuild.ts"

export const nodePage: Page = {
  folder: new URL(".", import.meta.url),
  shared: [
    "prover/api/afterChange.ts",
    "prover/api/Verdict.ts",
    "prover/api/Workers.ts",
    "domain/BatchWords.ts",
    "platform/net/Silence.ts"
  ]
}
