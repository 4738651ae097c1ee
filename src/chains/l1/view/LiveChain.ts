/**
 * Reconstructs the registry's checkpoints around the last settled block without their events.
 *
 * The registry stores only a checkpoint's id, which is the hash of its fields, and the ledger has the fields. Each
 * checkpoint contains its parent's id. So the registry's head confirms the whole chain, and the ledger need not be
 * trusted.
 */
import { Effect, Schema, Stream } from "effect"
import { BlockNumber } from "../../../domain/Amount.ts"
import { type CertifiedCheckpoint, type Checkpoint, genesisCheckpoint } from "../../../domain/Checkpoint.ts"
import type { CheckpointId } from "../../../domain/Hash.ts"
import type { LedgerSource, LedgerUnavailable } from "../../ledger/LedgerSource.ts"
import type { ContractState, StoredCheckpoint } from "./ContractState.ts"
import type { L1Unavailable } from "../L1.ts"

/** L1 has a live checkpoint that the ledger does not send. */
export class CheckpointUnknown extends Schema.TaggedError<CheckpointUnknown>()("CheckpointUnknown", {
  number: BlockNumber
}) {
  override get message() {
    return `L1 has a checkpoint of block ${this.number} that the ledger does not send`
  }
}

type Certified = Pick<CertifiedCheckpoint, "checkpoint" | "certificate">

export interface LiveChain {
  /** The newest live checkpoint that is not beyond the tip. */
  readonly behind: Checkpoint
  /** The live checkpoints beyond the tip, oldest first. */
  readonly beyond: ReadonlyArray<Certified & { readonly registeredAt: bigint }>
  /** The oldest checkpoint that the last revert took back, if the ledger still has it (CP-4). */
  readonly reverted: CheckpointId | undefined
}

export interface ChainSources {
  readonly ledger: LedgerSource["Service"]
  /** The registry's records as of the same block as the state. */
  readonly records: (ids: ReadonlyArray<CheckpointId>) => Effect.Effect<ReadonlyArray<StoredCheckpoint>, L1Unavailable>
  /** Checkpoints from recent events. The ledger is asked only for others. */
  readonly logged: ReadonlyArray<Certified>
}

type Known = Map<CheckpointId, Certified>
type Failure = CheckpointUnknown | L1Unavailable | LedgerUnavailable

/**
 * How long to wait for the next checkpoint. The ledger's stream has no end, so after this time it has sent all that it
 * has.
 */
const silence = "10 seconds"

/** Fetches the ledger's checkpoints after block `after`, up to the first that reaches block `upTo`. */
const fromLedger = ({ ledger }: ChainSources, after: number, upTo: number) =>
  ledger.checkpoints(BlockNumber.make(after)).pipe(
    Stream.timeout(silence),
    Stream.take(upTo - after),
    Stream.takeUntil(({ checkpoint }) => checkpoint.number >= upTo),
    Stream.runCollect
  )

/** The known checkpoints from the head back to the tip, oldest first, and the id of the one before them. */
const walkBack = (known: Known, { headId, tip }: ContractState) => {
  const chain: Array<Certified> = []
  let id = headId
  for (let at = known.get(id); at !== undefined && at.checkpoint.number > tip.number; at = known.get(id)) {
    chain.push(at)
    id = at.checkpoint.parent
  }
  return { chain: chain.toReversed(), id }
}

/** Fetches the newest settled checkpoint from the ledger, and checks it against the registry's id. */
const findBehind = Effect.fnUntraced(function*(
  sources: ChainSources,
  id: CheckpointId,
  { depth, number }: StoredCheckpoint
): Effect.fn.Return<Checkpoint, Failure> {
  const [found] = depth === 0
    ? yield* Effect.map(sources.ledger.genesis, ({ ref, stateRoot }) => [genesisCheckpoint(ref, stateRoot)])
    : (yield* fromLedger(sources, number - 1, number)).map(({ checkpoint }) => checkpoint)
  return found?.id === id ? found : yield* new CheckpointUnknown({ number })
})

/** Whether no checkpoint was registered since the last revert. Then the ledger may not have followed it. */
export const endsWithRevert = ({ generation, head }: ContractState): boolean => head.generation < generation

/** Finds the id of the oldest checkpoint that the last revert has removed, if the ledger still has it. */
const findReverted = Effect.fnUntraced(function*(sources: ChainSources, { tip }: ContractState) {
  const [next] = yield* fromLedger(sources, tip.number, tip.number + 1)
  if (next === undefined) return undefined
  const [record] = yield* sources.records([next.checkpoint.id])
  return record!.registeredAt === 0n ? undefined : next.checkpoint.id
})

/** Reconstructs the live checkpoints from recent logs and the ledger, and checks them against the registry's head. */
export const findLiveChain = Effect.fnUntraced(function*(
  sources: ChainSources,
  state: ContractState
): Effect.fn.Return<LiveChain, Failure> {
  const { tip } = state
  const known: Known = new Map(sources.logged.map((each) => [each.checkpoint.id, each]))
  const walk = Effect.suspend(() => {
    const found = walkBack(known, state)
    return Effect.map(sources.records([found.id]), ([record]) => ({ ...found, record: record! }))
  })
  let end = yield* walk
  if (end.record.number > tip.number) {
    for (const each of yield* fromLedger(sources, tip.number, end.record.number)) known.set(each.checkpoint.id, each)
    end = yield* walk
  }
  const { chain, id, record } = end
  if (record.number > tip.number) return yield* new CheckpointUnknown({ number: record.number })
  const records = yield* sources.records(chain.map(({ checkpoint }) => checkpoint.id))
  return {
    behind: known.get(id)?.checkpoint ?? (yield* findBehind(sources, id, record)),
    beyond: chain.map(({ certificate, checkpoint }, i) => ({
      checkpoint,
      certificate,
      registeredAt: records[i]!.registeredAt
    })),
    reverted: endsWithRevert(state) ? yield* findReverted(sources, state) : undefined
  }
})
