/**
 * A validator's batches as the ledger that provers read. Its checkpoints are those that L1 has.
 */
import { Effect, Stream, SubscriptionRef } from "effect"
import { LedgerSource, LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import { BlockNumber } from "../../domain/Amount.ts"
import type { Header } from "../../domain/Block.ts"
import { BlockWitness } from "../../domain/BlockWitness.ts"
import { type ChainOptions, streamChain } from "../ledger/ChainStream.ts"
import { plainBytes } from "../ledger/LedgerServer.ts"
import type { BatchMaker } from "./BatchMaker.ts"
import type { BatchStore } from "./BatchStore.ts"
import type { WitnessStore } from "./WitnessStore.ts"

type Refusal = { readonly message: string }

export interface LedgerParts {
  readonly genesis: Header
  readonly kind: string
  readonly store: BatchStore
  readonly maker: Pick<BatchMaker, "refuseDropped">
  /** Undefined if the source has no witness files. */
  readonly witnesses: WitnessStore | undefined
}

const refuse = (message: string): Effect.Effect<never, Refusal> => Effect.fail({ message })

/** Returns a function that converts a refusal into `LedgerUnavailable` for a batch number. */
const unavailable = (number: number) => ({ message }: Refusal): LedgerUnavailable =>
  new LedgerUnavailable({ number: BlockNumber.make(number), reason: message })

/**
 * Fails if this ledger must not serve a batch: it is too old, or L1 contradicts the ledger. A refusal sends a prover to
 * another ledger, while silence or a fork's batches would keep it here.
 */
const checkServed = (store: BatchStore, number: number): Effect.Effect<void, Refusal> =>
  Effect.suspend(() => {
    const { contradicted, oldest } = store.syncStatus
    if (contradicted !== undefined)
      return refuse(`L1 has a checkpoint of another batch ${contradicted} than this ledger`)
    return number < oldest ? refuse(`this ledger begins at batch ${oldest}`) : Effect.void
  })

/** Streams the store's batches or checkpoints from a number on. A refusal becomes `LedgerUnavailable`. */
const streamOf = <A>(
  from: number,
  chain: Omit<ChainOptions<A, Refusal>, "replacements">
): Stream.Stream<A, LedgerUnavailable> => {
  const replacements = Effect.map(SubscriptionRef.get(chain.reached), ({ kept }) => kept.length)
  return Stream.mapError(streamChain(from, { ...chain, replacements }), unavailable(from))
}

/** Returns a batch's witness: both headers, its range of blocks, and its file's size and hash. */
const readBatchWitness = Effect.fnUntraced(function*(
  { kind, maker, store, witnesses }: LedgerParts,
  number: number
): Effect.fn.Return<BlockWitness, Refusal> {
  if (number === 0) return yield* refuse("the genesis block is not proven")
  yield* checkServed(store, number - 1)
  yield* maker.refuseDropped(number)
  const [parent, batch] = yield* store.at(number - 1, number)
  if (parent === undefined || batch === undefined)
    return yield* refuse(`the newest batch is ${store.syncStatus.newest.header.number}`)
  const file = yield* store.fileOf(number)
  if (file === undefined && witnesses !== undefined) return yield* refuse("the L2 node has not given its witness")
  const data = { source: kind, from: batch.from ?? parent.height + 1, to: batch.height }
  const named = file?.size ? { file: { size: file.size, sha256: file.sha256 } } : {}
  return new BlockWitness({ parent: parent.header, header: batch.header, data, ...named })
})

/** Exposes the stored batches, witnesses and checkpoints as a `LedgerSource`. */
export const batchLedger = (parts: LedgerParts): LedgerSource["Service"] => {
  const { genesis, store, witnesses } = parts
  return LedgerSource.of({
    genesis: Effect.succeed(genesis),
    blocks: (from) =>
      streamOf(from, {
        reached: store.made,
        page: (next) => Effect.andThen(checkServed(store, next), store.batchesFrom(next)),
        numberOf: ({ header }) => header.number
      }).pipe(Stream.map(({ header }) => header)),
    witness: (number) => Effect.mapError(readBatchWitness(parts, number), unavailable(number)),
    ...witnesses && {
      witnessFile: (number) => Stream.unwrap(Effect.map(witnesses.open(number), (file) => plainBytes(number, file)))
    },
    checkpoints: (after) =>
      streamOf(after + 1, {
        reached: store.registered,
        page: (next) => store.liveFrom(next),
        numberOf: ({ checkpoint }) => checkpoint.number
      })
  })
}
