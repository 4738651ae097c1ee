// @module-tag realtime
/** The example's source on a real op-geth and op-node. It needs no Rust. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { keccak256 } from "viem"
import { frames } from "../../../examples/op-stack/encoding.ts"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { hasGo } from "../../support/go.ts"
import { startDrivenChain } from "./DrivenChain.ts"
import { sourceAt, witnessOf } from "./judge.ts"
import { alloc, makeRandomBlocks } from "./traffic.ts"

const l1Block = "0x4200000000000000000000000000000000000015"

it.live.skipIf(!hasGo)(
  "reads trie nodes, code and headers from op-geth, in a witness and by their hashes",
  () =>
    Effect.gen(function*() {
      const chain = yield* startDrivenChain(alloc)
      yield* makeRandomBlocks(chain, seededRandom("1", "witnesses"), 20)
      yield* chain.finalize
      const source = yield* sourceAt(chain.urls)
      const witness = yield* witnessOf(source, 2, 20)
      const { hash, stateRoot } = yield* chain.l2.rpc("eth_getBlockByNumber", "0xa", false)
      const codeHash = keccak256(yield* chain.l2.rpc("eth_getCode", l1Block, "latest"))
      for (const wanted of [stateRoot, codeHash, hash]) {
        const part = Option.getOrThrow(yield* source.part(wanted))
        assert.strictEqual(keccak256(part), wanted)
        assert.isTrue(witness.includes(frames([part])), wanted)
      }
      assert.isTrue(Option.isNone(yield* source.part(keccak256("0x1234"))))
      assert.deepStrictEqual((yield* source.tracers(["SHA256", "MODEXP"])).mismatches, [])
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
)
