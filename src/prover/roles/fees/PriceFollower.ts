/**
 * Follows the price of proving in the rollup's blocks, and the backlog beyond L1's tip.
 */
import { Effect, Equal, Option, Schema, type Scope, Stream, Struct, SubscriptionRef } from "effect"
import { BlockNumber, cappedGas, ProverGas, ProverPrice, sumOf } from "../../../domain/Amount.ts"
import { type Header, isGenesis } from "../../../domain/Block.ts"
import { Flagging, type LowMargin, nextLowMargin } from "../../../domain/fees/FlagPolicy.ts"
import { CheckedReader } from "../../../chains/ledger/CheckedReader.ts"
import { type RoleFibers, runLoops } from "../../../platform/process/RoleFibers.ts"
import { CheckpointWatcher } from "../watcher/CheckpointWatcher.ts"
import { certifiedBlocks, type L1View } from "../watcher/L1View.ts"
import { type FlagOptions } from "./Flagger.ts"
import { type LedgerSource } from "../../../chains/ledger/LedgerSource.ts"

/** The price in the newest block, and the unproven backlog. */
export class PriceView extends Schema.Class<PriceView>("lignum/PriceView")({
  block: BlockNumber,
  price: ProverPrice,
  /** Multiplier of the L1 signal in that block, in millionths (FM-3). */
  signalMultiplier: Schema.BigIntFromString,
  /** Prover gas of all blocks beyond the last settled block. */
  unproven: ProverGas,
  /** State of this node's flag on L1, or `null` if the operator never flags. */
  flagging: Schema.NullOr(Flagging)
}) {}

export interface PriceFollower {
  /** The current view, then every change. It begins once the first block has been read. */
  readonly changes: Stream.Stream<PriceView>
  /** Reads the ledger and L1 for as long as the role lives. */
  readonly follow: Effect.Effect<unknown, unknown, RoleFibers>
  /** The newest block, and since when it pays too little. */
  readonly margin: () => { readonly newest: Header | undefined; readonly low: LowMargin | undefined }
  readonly showFlagging: (state: Flagging) => Effect.Effect<void>
  /** Whether a successor has replaced the deployed `StateUpdate` contract (ST-10). */
  readonly isUpgraded: () => boolean
}

export const makePriceFollower = Effect.fnUntraced(function*(
  policy: FlagOptions | undefined
): Effect.fn.Return<PriceFollower, never, CheckpointWatcher | LedgerSource | Scope.Scope> {
  const watcher = yield* CheckpointWatcher
  let newest: Header | undefined
  let tip = BlockNumber.make(0)
  let isUpgraded = false
  const unproven = new Map<number, ProverGas>()
  let low: LowMargin | undefined
  let flagging: Flagging | null = null
  /** Undefined until the first block has been read. */
  const view = yield* SubscriptionRef.make<PriceView | undefined>(undefined)
  const changes = SubscriptionRef.changes(view).pipe(Stream.filter((one) => one !== undefined))
  const publish = SubscriptionRef.updateSome(view, (shown) => {
    if (newest === undefined) return Option.none()
    const { number: block, proverPrice: price, signalMultiplier } = newest
    const fields = { block, price, signalMultiplier, unproven: cappedGas(sumOf([...unproven.values()])), flagging }
    const isSame = shown !== undefined && Struct.keys(fields).every((name) => fields[name] === shown[name])
    return isSame ? Option.none() : Option.some(new PriceView(fields))
  })

  const dropAfter = (kept: number) => {
    for (const number of unproven.keys()) if (number > kept) unproven.delete(number)
  }
  const grow = (header: Header) => {
    newest = header
    // The genesis block has no market price.
    if (policy !== undefined && !isGenesis(header)) low = nextLowMargin(low, header, policy)
    // A new block replaces blocks with the same or a higher number (CP-4).
    dropAfter(header.number - 1)
    if (header.number > tip) unproven.set(header.number, header.proverGasUsed)
  }
  const reader = yield* CheckedReader.make({
    from: () => tip,
    onChange: (change) => {
      if (change.dropAfter !== undefined) dropAfter(change.dropAfter)
      for (const header of change.blocks) grow(header)
      return publish
    }
  })

  const onL1View = (seen: L1View): Effect.Effect<void> => {
    tip = seen.tip.number
    isUpgraded = (seen.predecessors ?? 0) > 0
    for (const number of unproven.keys()) if (number <= tip) unproven.delete(number)
    return Effect.andThen(reader.hear(certifiedBlocks(seen)), publish)
  }
  const follow = Effect.gen(function*() {
    const first = yield* Stream.runHead(watcher.changes()).pipe(Effect.flatMap(Effect.fromOption), Effect.orDie)
    tip = first.tip.number
    yield* reader.start(certifiedBlocks(first))
    yield* runLoops({ "follow L1": Stream.runForEach(watcher.changes(), onL1View) })
    yield* reader.watch()
  })
  const showFlagging = (state: Flagging): Effect.Effect<void> => {
    if (Equal.equals(state, flagging)) return Effect.void
    flagging = state
    return publish
  }
  return { changes, follow, showFlagging, margin: () => ({ newest, low }), isUpgraded: () => isUpgraded }
})
