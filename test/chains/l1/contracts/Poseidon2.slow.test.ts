// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { parseAbi } from "viem"
import { fieldOrder, poseidon2 } from "../../../../src/domain/Hash.ts"
import { seededRandom } from "../../../../src/devnet/ledger/SeededRandom.ts"
import { deployOnChain } from "../onChain.ts"

const abi = parseAbi(["function hash(uint256[] inputs) pure returns (uint256)"])

it.live("Poseidon2 on L1 equals the rollup's, for lists of every length and the greatest elements", () =>
  Effect.gen(function*() {
    const { client, ...hashes } = yield* deployOnChain("Hashes", abi)
    const random = seededRandom("poseidon2", process.env.LIGNUM_TEST_SEED ?? "1")
    const lists = Array.from(
      { length: 40 },
      (_, i) => Array.from({ length: 1 + i % 10 }, () => i < 10 ? fieldOrder - 1n : random.below(fieldOrder))
    )
    for (const inputs of lists) {
      const answer = yield* Effect.promise(() =>
        client.readContract({ ...hashes, functionName: "hash", args: [inputs] })
      )
      assert.strictEqual(answer, poseidon2(...inputs), inputs.join(" "))
    }
  }).pipe(Effect.provide(NodeServices.layer)))
