/**
 * A rollup for simulations: the black box in virtual time.
 *
 * Blocks have headers and no transfers: how much prover gas each uses is a function of its number. Hashes and the price
 * rule are real (FM-2, FM-4); state roots are drawn, for nothing here executes. After a revert on L1 (CP-4) it replaces
 * the blocks from the first one on that cannot be proven, as `LedgerSource` says.
 */
import { Clock, Context, Duration, Effect, Layer, Ref, Semaphore, Stream, SubscriptionRef } from "effect"
import { BlockNumber, ProverGas, Wei } from "../domain/Amount.ts"
import { BlockRef, Header, noInbox, signalOne } from "../domain/Block.ts"
import { BlockWitness } from "../domain/BlockWitness.ts"
import { addBlocks, type CertifiedCheckpoint, noTotals, type ProverTotals } from "../domain/Checkpoint.ts"
import { BlockHash, fieldOrder, StateRoot, toHex32, TransactionsRoot } from "../domain/Hash.ts"
import { excessKept, nextExcess, type PriceRule, proverFee, snapshotPrice } from "../domain/fees/ProverPrice.ts"
import { devnetPriceRule } from "../devnet/ledger/DevnetLedgerConfig.ts"
import { LedgerSource, LedgerUnavailable } from "../chains/ledger/LedgerSource.ts"
import { seededRandom } from "../devnet/ledger/SeededRandom.ts"

export interface ModelLedgerOptions {
  readonly seed: string
  /** The number of genesis. Default: 0. */
  readonly first?: number
  /** With it, the roots use all 256 bits. */
  readonly hashing?: "keccak256"
  /** The state root of genesis. Default: a drawn one. */
  readonly firstRoot?: StateRoot
  /** Time from block to block. */
  readonly blockTime: Duration.Duration
  /** Blocks from checkpoint to checkpoint. */
  readonly checkpointInterval: number
  /** Blocks that it makes by itself. */
  readonly length: number
  /** Prover gas of each block, at its price. */
  readonly demand: (number: number, price: bigint) => bigint
  readonly price: PriceRule
  /** The L1 signal's multiplier in millionths (FM-3), read for the first block after each checkpoint (FM-4). */
  readonly signalMultiplier: Effect.Effect<bigint>
  /** Whether it is read for every block, as a source's validators do. */
  readonly pricesEachBlock?: boolean
  /** Prover gas that is overdue at a block's timestamp (FM-2). */
  readonly overdue: (timestamp: bigint) => Effect.Effect<bigint>
  /**
   * Whether a block can be proven. After a revert, the ledger keeps the blocks beyond the tip up to the first one that
   * cannot (CP-4).
   */
  readonly isProvable: (number: number) => boolean
}

export const defaultModelLedger: ModelLedgerOptions = {
  seed: "model",
  blockTime: Duration.seconds(6),
  checkpointInterval: 2,
  length: Number.MAX_SAFE_INTEGER,
  demand: () => 32_000n,
  price: devnetPriceRule,
  signalMultiplier: Effect.succeed(signalOne),
  overdue: () => Effect.succeed(0n),
  isProvable: () => true
}

/** What a block has in the place of the model's values. */
export interface BlockContent {
  /** The block's prover gas, for which it pays the present price. */
  readonly proverGas?: bigint
  /** The state after the block. */
  readonly stateRoot?: StateRoot
  /** The commitment to its transactions. */
  readonly transactionsRoot?: TransactionsRoot
  /** What a proof system gets as the `data` of the block's witness. */
  readonly data?: BlockWitness["data"]
}

interface Made extends Pick<BlockContent, "data"> {
  readonly header: Header
  /** What the price after it comes from. */
  readonly excess: bigint
  /** Of all blocks up to it (RW-8). */
  readonly totals: ProverTotals
}

/** The chain as it is. */
export interface ModelRollup {
  /** From the genesis block on. */
  readonly blocks: ReadonlyArray<Made>
  /** The last block that stayed at each revert (CP-4). */
  readonly rebuilds: ReadonlyArray<number>
}

/** Where a block is in `blocks`. */
export const placeIn = ({ blocks }: ModelRollup, number: number): number => number - blocks[0]!.header.number

export const headerIn = (rollup: ModelRollup, number: number): Header | undefined =>
  rollup.blocks[placeIn(rollup, number)]?.header

const refTo = ({ hash, number }: Header) => new BlockRef({ number, hash })

/** The ledger's own doors, beside `LedgerSource`. */
export class ModelLedger extends Context.Service<ModelLedger, {
  readonly options: ModelLedgerOptions
  readonly rollup: Effect.Effect<ModelRollup>
  /** The present chain and every later one. */
  readonly changes: Stream.Stream<ModelRollup>
  /**
   * Follows a revert that left the last settled block at a number. Once for each generation, however often it is told.
   */
  readonly rebuild: (tip: number, generation: number) => Effect.Effect<void>
  /** Serves a checkpoint of `ModelConsensus`. It replaces all checkpoints after its parent. */
  readonly addCheckpoint: (certified: CertifiedCheckpoint) => Effect.Effect<void>
  /** Makes a block now. */
  readonly addBlock: (content: BlockContent) => Effect.Effect<void>
  /** Stops making blocks, or goes on with it. */
  readonly halted: Ref.Ref<boolean>
  /** How many streams of blocks end in a defect at their next block, one each: it crashes the role that reads them. */
  readonly breaks: Ref.Ref<number>
  /** Whether it has no answer to anything. */
  readonly sick: Ref.Ref<boolean>
}>()("lignum/simulation/ModelLedger") {}

const root = ({ hashing, seed }: ModelLedgerOptions, what: string, ...labels: ReadonlyArray<string | number>) => {
  const drawn = seededRandom(seed, what, ...labels).below(fieldOrder)
  return toHex32(hashing === undefined ? drawn : BigInt.asUintN(256, ~drawn))
}

/** The rollup before its first block, at a time in seconds. */
export const startRollup = (options: ModelLedgerOptions, timestamp: bigint): ModelRollup => {
  const { first = 0, hashing, price } = options
  const header = new Header({
    ...(hashing && { hashing }),
    parentHash: BlockHash.make(toHex32(0n)),
    number: BlockNumber.make(first),
    stateRoot: options.firstRoot ?? StateRoot.make(root(options, "state", 0)),
    transactionsRoot: TransactionsRoot.make(toHex32(0n)),
    inbox: noInbox,
    proverGasUsed: ProverGas.make(0n),
    proverPrice: snapshotPrice(price, 0n, signalOne),
    proverFees: Wei.make(0n),
    signalMultiplier: signalOne,
    timestamp
  })
  return { blocks: [{ header, excess: 0n, totals: noTotals }], rebuilds: [] }
}

/** What a block is made from, beside the chain. */
export interface ModelBlockInputs extends BlockContent {
  /** In seconds. */
  readonly timestamp: bigint
  readonly signalMultiplier: bigint
  readonly overdue: bigint
}

/** The rollup with another block. */
export const extendRollup = (
  options: ModelLedgerOptions,
  { blocks, rebuilds }: ModelRollup,
  inputs: ModelBlockInputs
): ModelRollup => {
  const { overdue, signalMultiplier, timestamp } = inputs
  const { hashing, price } = options
  const { excess, header: parent, totals } = blocks[blocks.length - 1]!
  const number = parent.number + 1
  const proverPrice = snapshotPrice(price, excess, signalMultiplier)
  const proverGasUsed = ProverGas.make(inputs.proverGas ?? options.demand(number, proverPrice))
  const header = new Header({
    ...(hashing && { hashing }),
    parentHash: parent.hash,
    number: BlockNumber.make(number),
    stateRoot: inputs.stateRoot ?? StateRoot.make(root(options, "state", number, rebuilds.length)),
    transactionsRoot: inputs.transactionsRoot ??
      TransactionsRoot.make(root(options, "transactions", number, rebuilds.length)),
    inbox: noInbox,
    proverGasUsed,
    proverPrice,
    proverFees: proverFee(proverGasUsed, proverPrice),
    signalMultiplier,
    timestamp
  })
  const made = {
    header,
    ...inputs.data !== undefined && { data: inputs.data },
    excess: nextExcess(price, excessKept(price, excess, header), proverGasUsed, ProverGas.make(overdue)),
    totals: addBlocks(totals, [header])
  }
  return { blocks: [...blocks, made], rebuilds }
}

const make = Effect.fnUntraced(function*(options: ModelLedgerOptions) {
  const seconds = Effect.map(Clock.currentTimeMillis, (now) => BigInt(Math.floor(now / 1_000)))
  const first = startRollup(options, yield* seconds)
  const genesis = first.blocks[0]!.header
  const state = yield* SubscriptionRef.make(first)
  const certified = yield* SubscriptionRef.make<ReadonlyArray<CertifiedCheckpoint>>([])
  const writer = yield* Semaphore.make(1)
  const halted = yield* Ref.make(false)
  const breaks = yield* Ref.make(0)
  const sick = yield* Ref.make(false)

  const addBlock = Effect.fnUntraced(function*(content: BlockContent) {
    const rollup = yield* SubscriptionRef.get(state)
    const { header: parent } = rollup.blocks[rollup.blocks.length - 1]!
    const readsSignal = options.pricesEachBlock === true || parent.number % options.checkpointInterval === 0
    const signalMultiplier = readsSignal ? yield* options.signalMultiplier : parent.signalMultiplier
    const timestamp = yield* seconds
    const inputs = { ...content, timestamp, signalMultiplier, overdue: yield* options.overdue(timestamp) }
    yield* SubscriptionRef.set(state, extendRollup(options, rollup, inputs))
  }, writer.withPermits(1))
  const produce = Effect.gen(function*() {
    const { blocks } = yield* SubscriptionRef.get(state)
    if (blocks.length <= options.length && !(yield* Ref.get(halted))) yield* addBlock({})
  })
  if (options.length > 0)
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(Effect.sleep(options.blockTime), produce)))

  const answering = (number: BlockNumber) =>
    Effect.flatMap(
      Ref.get(sick),
      (away) => away ? Effect.fail(new LedgerUnavailable({ number, reason: "its disk does not answer" })) : Effect.void
    )
  const crashing = Effect.flatMap(
    Ref.getAndUpdate(breaks, (left) => Math.max(0, left - 1)),
    (left) => left > 0 ? Effect.die(new Error("the stream of blocks broke")) : Effect.void
  )

  const source = LedgerSource.of({
    genesis: Effect.succeed(genesis),
    blocks: (from) =>
      Stream.unwrap(Effect.map(SubscriptionRef.get(state), (start) => {
        let next: number = from
        let seen = start.rebuilds.length
        return SubscriptionRef.changes(state).pipe(
          Stream.flatMap(({ blocks, rebuilds }) => {
            const first = Math.min(next, ...rebuilds.slice(seen).map((tip) => tip + 1))
            seen = rebuilds.length
            next = Math.max(first, genesis.number + blocks.length)
            if (first < genesis.number)
              return Stream.die(new Error(`block ${first} is before genesis: a ledger need not answer for it`))
            return Stream.fromIterable(blocks.slice(first - genesis.number))
          }),
          Stream.map(({ header }) => header),
          Stream.tap(({ number }) => Effect.andThen(answering(number), crashing))
        )
      })),
    witness: Effect.fnUntraced(function*(number) {
      yield* answering(number)
      const { blocks } = yield* SubscriptionRef.get(state)
      const parent = blocks[number - genesis.number - 1]
      const made = blocks[number - genesis.number]
      if (made === undefined || parent === undefined)
        return yield* new LedgerUnavailable({
          number,
          reason: `the newest block is ${genesis.number + blocks.length - 1}`
        })
      return new BlockWitness({ parent: parent.header, header: made.header, data: made.data ?? null })
    }),
    checkpoints: (after) =>
      SubscriptionRef.changes(certified).pipe(
        Stream.map((all, changes) =>
          changes === 0 ? all.filter(({ checkpoint }) => checkpoint.number > after) : all.slice(-1)
        ),
        Stream.flattenIterable,
        Stream.tap(({ checkpoint }) => answering(checkpoint.number))
      )
  })

  const ledger = ModelLedger.of({
    options,
    rollup: SubscriptionRef.get(state),
    changes: SubscriptionRef.changes(state),
    rebuild: (tip, generation) =>
      writer.withPermit(SubscriptionRef.update(state, (now) => {
        if (now.rebuilds.length >= generation) return now
        const unprovable = now.blocks.findIndex(({ header: { number } }) => number > tip && !options.isProvable(number))
        const blocks = unprovable < 0 ? now.blocks : now.blocks.slice(0, unprovable)
        return { blocks, rebuilds: [...now.rebuilds, genesis.number + blocks.length - 1] }
      })),
    addCheckpoint: (next) =>
      SubscriptionRef.update(
        certified,
        (
          all
        ) => [
          ...all.slice(0, all.findLastIndex(({ checkpoint }) => checkpoint.id === next.checkpoint.parent) + 1),
          next
        ]
      ),
    addBlock,
    halted,
    breaks,
    sick
  })
  return Context.make(LedgerSource, source).pipe(Context.add(ModelLedger, ledger))
})

export const layer = (options: Partial<ModelLedgerOptions> = {}): Layer.Layer<LedgerSource | ModelLedger> =>
  Layer.effectContext(make({ ...defaultModelLedger, ...options }))

/** The block with a number, as statements name it. */
export const blockIn = (rollup: ModelRollup, number: number): BlockRef | undefined => {
  const header = headerIn(rollup, number)
  return header === undefined ? undefined : refTo(header)
}
