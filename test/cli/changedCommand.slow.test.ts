// @module-tag realtime
import { existsSync, writeFileSync } from "node:fs"
import { expect, it } from "vitest"
import { lignumHere } from "./lignum.ts"
import { commandManifest, enterOperatorFolder } from "./operatorFolder.ts"

it("a node records its command, and does not start with a changed one", async () => {
  enterOperatorFolder(commandManifest)
  const nowhere = "http://127.0.0.1:9"
  await lignumHere(["init", "--join", "join.json", "--l1", nowhere, "--ledger", nowhere, "--keys", "keys"])
  await lignumHere(["node", "--api-port", "0"], { until: () => existsSync("prover/commands.json") })
  writeFileSync("keys/manifest.json", JSON.stringify({ ...commandManifest, command: ["touch", "../other"] }))
  const { code, stderr } = await lignumHere(["node", "--api-port", "0"])
  expect([code, stderr, existsSync("other")]).toEqual([2, expect.stringContaining("--accept-command"), false])
})
