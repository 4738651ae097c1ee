// @module-tag realtime
/**
 * Every client of L1 words a refusal in its own way. The port asks L1 for its state instead of reading the words: a
 * transaction that L1 has was taken, and all other refusals are one.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Record } from "effect"
import { operatorAccount } from "../../../src/devnet/Chain.ts"
import { l1ChainId } from "../../../src/devnet/DevnetConfig.ts"
import { L1 } from "../../../src/chains/l1/L1.ts"
import * as ViemL1 from "../../../src/chains/l1/ViemL1.ts"
import { RpcRefusal, startHostileProvider } from "../../e2e/attacks/hostileProvider.ts"
import { gwei, prover, setAutomine, setBaseFee, settlerWorld } from "../../prover/settlement/settlerWorld.ts"
import { clients as profiles } from "./clients/profiles.ts"

/**
 * What each says of a transaction that it has, of one that offers too little to replace it, and of one whose nonce is
 * used.
 */
const clients = {
  ...Record.map(profiles, ({ mempool: { known, outbid, used } }) => [known.reason, outbid.reason, used.reason]),
  "an earlier Nethermind": ["AlreadyKnown", "ReplacementNotAllowed", "OldNonce"],
  "an earlier Erigon": [
    "INTERNAL_ERROR: existing tx with same hash",
    "could not replace existing tx",
    "INTERNAL_ERROR: nonce too low"
  ],
  anvil: ["transaction already imported", "replacement transaction underpriced", "nonce too low"]
}

const fees = (price: bigint) => ({ maxFeePerGas: price, maxPriorityFeePerGas: gwei })

describe("ND-3: L1 clients", () => {
  it.live("each in its own words: what L1 has was taken, and what it has not was refused", () =>
    Effect.gen(function*() {
      const world = yield* settlerWorld()
      const provider = yield* startHostileProvider(world.url)
      const { block, ...contracts } = world.deployment
      const built = yield* Layer.build(Layer.provide(
        ViemL1.layer,
        Layer.succeed(ViemL1.ViemL1Options, {
          ...contracts,
          url: provider.url,
          chainId: l1ChainId,
          signer: operatorAccount(0).account,
          deployedAt: block
        })
      ))
      const l1 = Context.get(built, L1)
      yield* setAutomine(world, false)
      let words = ""
      provider.lie("eth_sendRawTransaction", (_, ask) => ask().catch(() => {
        throw new RpcRefusal(words)
      }))
      for (const [client, [known, underpriced, used]] of Object.entries(clients)) {
        const nonce = yield* l1.nextNonce
        const first = yield* l1.sign({ kind: "claim", account: prover }, nonce, 100_000n, fees(10n * gwei))
        yield* l1.send(first)
        words = known
        yield* l1.send(first)
        words = underpriced
        const cheap = yield* l1.resign(first, 100_000n, fees(9n * gwei))
        const refused = yield* Effect.flip(l1.send(cheap))
        assert.deepStrictEqual([refused._tag, refused.reason], ["TransactionRefused", underpriced], client)
        yield* setBaseFee(world, gwei)
        assert.strictEqual(yield* l1.nextNonce, nonce + 1)
        words = used
        assert.strictEqual((yield* Effect.flip(l1.send(cheap)))._tag, "TransactionRefused", client)
        yield* l1.send(first)
      }
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
})
