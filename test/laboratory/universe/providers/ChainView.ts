/**
 * The model chain as one L1 client has it. A client that lags, or stands still on an old fork, has
 * other blocks than the chain.
 */
import { Context, Effect, Result } from "effect"
import { storageGas } from "../../../../src/domain/fees/StorageGas.ts"
import { type ModelBlock, type ModelChain, nonceIn } from "../../../../src/laboratory/ModelChain.ts"
import { execute } from "../../../../src/laboratory/ModelExecution.ts"
import { modelGas } from "../../../../src/laboratory/ModelTransaction.ts"

/** The blocks of the client that answers the present request. Default: it is in sync. */
export const ClientBlocks = Context.Reference<ReadonlyArray<ModelBlock> | undefined>(
  "lignum/universe/ClientBlocks",
  { defaultValue: () => undefined }
)

/** Answers from the client's own blocks, unless it is in sync. */
const either = <A>(inSync: Effect.Effect<A>, own: (blocks: ReadonlyArray<ModelBlock>, head: ModelBlock) => A) =>
  Effect.flatMap(
    ClientBlocks,
    (blocks) => blocks === undefined ? inSync : Effect.succeed(own(blocks, blocks.at(-1)!))
  )

/** The chain, whose reads follow `ClientBlocks`. A client that is not in sync has no mempool. */
export const viewOf = (chain: ModelChain["Service"]): ModelChain["Service"] => ({
  ...chain,
  blocks: either(chain.blocks, (blocks) => blocks),
  head: either(chain.head, (_, head) => head),
  pendingFor: (account) => either(chain.pendingFor(account), (_, head) => head),
  pendingNonce: (account) => either(chain.pendingNonce(account), (_, head) => nonceIn(head, account)),
  waits: (hash) => either(chain.waits(hash), () => false),
  find: (hash) =>
    either(
      chain.find(hash),
      (blocks) =>
        blocks.flatMap(({ number, transactions }) => transactions.map((mined) => ({ block: number, mined })))
          .find(({ mined }) => mined.hash === hash)
    ),
  attempt: (call, sender, behind) =>
    either(
      chain.attempt(call, sender, behind),
      (_, head) =>
        Result.map(execute(head.state, call, sender, head, () => true), ({ effects }) => ({
          gas: modelGas(call) + storageGas(chain.fork, head.state.vault, effects),
          effects
        }))
    )
})
