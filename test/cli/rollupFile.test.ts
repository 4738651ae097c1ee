// @module-tag realtime
/** `rollup.json` is the default of a rollup's commands. */
import { writeFileSync } from "node:fs"
import { expect, it } from "vitest"
import { leastJoin } from "../prover/node/configurations.ts"
import { lignumHere } from "./lignum.ts"
import { commandManifest, enterOperatorFolder } from "./operatorFolder.ts"

const refusalOf = async (command) => (await lignumHere(command.split(" "))).stderr

it.each([
  "deploy",
  "simulate",
  "post",
  "propose hand-over --out proposal.json",
  "propose switch-off groth16 --out proposal.json",
  "propose upgrade --out proposal.json",
  `propose wind-down --out proposal.json --to ${leastJoin.vault}`,
  "decide approval.json",
  "check deployment",
  "check ledger"
])("lignum %s reads rollup.json, unless --config names another file", async (command) => {
  enterOperatorFolder(commandManifest)
  expect(await refusalOf(command)).toContain("rollup.json: the file does not exist")
  for (const name of ["rollup", "other"]) writeFileSync(`${name}.json`, JSON.stringify({ [`${name}Mistake`]: 1 }))
  expect(await refusalOf(command)).toContain("rollupMistake")
  expect(await refusalOf(`${command} --config other.json`)).toContain("otherMistake")
})
