// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { parseAbi } from "viem"
import { Header } from "../../../../src/domain/Block.ts"
import { fieldOrder, toHex32 } from "../../../../src/domain/Hash.ts"
import { seededRandom } from "../../../../src/devnet/ledger/SeededRandom.ts"
import { deployOnChain } from "../onChain.ts"

const abi = parseAbi([
  "function keccakHeader((bytes32, uint64, bytes32, bytes32, bytes32, uint64, uint64, uint96, uint64, uint64)) pure returns (bytes32)"
])

it.live("a keccak header has the same hash on L1, also with the greatest values", () =>
  Effect.gen(function*() {
    const { client, ...hashes } = yield* deployOnChain("Hashes", abi)
    const random = seededRandom("keccak", process.env.LIGNUM_TEST_SEED ?? "1")
    for (let round = 0; round < 20; round++) {
      const below = (bound) => round === 0 ? bound - 1n : random.below(bound)
      const root = () => toHex32(below(2n ** 128n) << 128n | below(2n ** 128n))
      const fields = {
        parentHash: toHex32(below(fieldOrder)),
        number: Number(below(2n ** 53n)),
        stateRoot: root(),
        transactionsRoot: root(),
        inbox: root(),
        proverGasUsed: below(2n ** 64n),
        proverPrice: below(2n ** 64n),
        proverFees: below(2n ** 96n),
        signalMultiplier: below(2n ** 64n),
        timestamp: below(2n ** 64n)
      }
      const call = { ...hashes, functionName: "keccakHeader", args: [Object.values(fields)] }
      const answer = yield* Effect.promise(() => client.readContract(call))
      assert.strictEqual(answer, new Header({ ...fields, hashing: "keccak256" }).hash)
    }
  }).pipe(Effect.provide(NodeServices.layer)))
