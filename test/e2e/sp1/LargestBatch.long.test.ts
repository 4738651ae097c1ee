// @module-tag realtime
/**
 * The largest known witness that a proving-key folder's cap allows, in SP1's VM. A smaller batch is scaled to the cap.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { defaultMaxWitnessFile } from "../../../src/chains/JoinFile.ts"
import { hasGo } from "../../support/go.ts"
import { canBuildSp1 } from "../../support/rust.ts"
import { executeAsNode, largestOfEvm, largestOfOpEvm } from "./largestBatch.ts"
import { buildSp1 } from "./tools.ts"

/** `memory.prove` of a proving-key folder for real proofs. */
const manifestMemory = 21_500

const batches = {
  "evm, as 31 blocks": largestOfEvm({ blocks: 31, transactions: 1 }),
  "evm, as one block": largestOfEvm({ blocks: 1, transactions: 2 }),
  "op-evm": largestOfOpEvm({ transactions: 4 })
}

const test = it.live.skipIf(!hasGo || !canBuildSp1())

for (const [name, make] of Object.entries(batches)) {
  test(`a batch at the cap fits the nodes' limit and the manifest's memory: ${name}`, () =>
    Effect.gen(function*() {
      buildSp1()
      const batch = yield* make
      const { maxBlockGas } = JSON.parse(readFileSync(join(batch.keys, "manifest.json"), "utf8"))
      const { answer, fileBytes, gas, peakMemory } = yield* executeAsNode(batch)
      console.log(`${name}: ${gas} gas, a file of ${fileBytes} bytes, and ${peakMemory} MiB of memory`)
      expect(answer).toEqual({ id: 1, done: true })
      expect(fileBytes * maxBlockGas / gas).toBeLessThan(defaultMaxWitnessFile * 2 ** 20)
      expect(peakMemory * maxBlockGas / gas).toBeLessThan(manifestMemory)
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)), { timeout: 2 * 3_600_000 })
}
