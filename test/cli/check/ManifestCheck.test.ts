// @module-tag realtime
import { Effect } from "effect"
import { expect, it } from "vitest"
import { runChecks } from "../../../src/cli/check/Findings.ts"
import { manifestChecks } from "../../../src/cli/check/ManifestCheck.ts"
import { decodeConfiguration } from "../../../src/platform/config/ConfigurationFile.ts"
import { CommandManifest } from "../../../src/proofs/command/CommandManifest.ts"
import { nodeFields } from "../../../src/prover/node/NodeConfig.ts"
import { commandManifest } from "../operatorFolder.ts"

const decode = (schema, json) => Effect.runPromise(decodeConfiguration(schema, "the file")(json))

it.each([
  [{ memory: { prove: 8_192 } }, /^ok$/],
  [{ memory: { merge: 20_480 } }, /^ok warning `memory\.merge` is 20480 MiB.*this machine's 8192 MiB/],
  [{ memory: { prove: 20e9, encode: 20e6 } }, /^missing +`memory\.prove`.*4 TiB; `memory\.encode`/],
  [{ durations: { prove: "2 hours" }, timeouts: { prove: "5 hours" } }, /^ok$/],
  [{ durations: { encode: "30 minutes" } }, /^missing +`durations\.encode` is 30m.*`timeouts\.encode`.* 10m/],
  [{ durations: { merge: "5s" }, timeouts: { merge: "5s" } }, /^missing +`durations\.merge`/]
])("judges a manifest with %j", async (figures, expected) => {
  const manifest = await decode(CommandManifest, { ...commandManifest, ...figures })
  const [{ reason, result, severity }] = await Effect.runPromise(runChecks(manifestChecks(manifest, 8_192)))
  expect([result, severity, reason].join(" ").trim()).toMatch(expected)
})

it.each(["20 GB", "20Gi", "1.5", 1.5])("names MiB when it refuses the size %j", async (size) => {
  const manifest = { ...commandManifest, memory: { prove: size } }
  await expect(decode(CommandManifest, manifest)).rejects.toThrow(/memory\.prove: Expected a whole number of MiB/)
  for (const name of ["cluster.memory", "ledger.maxWitnessFile"]) {
    await expect(decode(nodeFields.find((field) => field.name === name).schema, size)).rejects.toThrow("of MiB")
  }
})
