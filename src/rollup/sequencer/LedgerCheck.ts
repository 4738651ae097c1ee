/**
 * Compares a sequencer's ledger with L1 before the sequencer makes a block.
 *
 * A ledger that lacks L1's blocks, or has others in their place, would make blocks that L1 could never settle.
 */
import { Effect, Schema } from "effect"
import { SqlClient, type SqlError } from "effect/sql"
import { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import type { RollupContracts } from "../../chains/l1/account/Registration.ts"
import { certificateDomainOf, type Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { readAt, readOne, registryGetters, stateUpdateGetters } from "../../chains/l1/contracts/Getters.ts"
import { type L1Client, readL1 } from "../../chains/l1/L1Client.ts"
import { firstBlockSince, openHistory } from "../../chains/l1/logs/Commands.ts"
import { checkpointsIn } from "../../chains/l1/logs/LogRetention.ts"
import { collectEvents, quickReader } from "../../chains/l1/logs/Pages.ts"
import type { BlockRef, Header } from "../../domain/Block.ts"
import { type CertificateDomain, CertifiedCheckpoint } from "../../domain/Checkpoint.ts"
import type { CheckpointId } from "../../domain/Hash.ts"
import { listCopies } from "../../platform/sql/backup/Copies.ts"
import { isRestoredCopy, removeCopyMark } from "../../platform/sql/backup/CopyMark.ts"
import { retry } from "../../platform/telemetry/Retry.ts"
import {
  damaged,
  type LedgerDamaged,
  type LedgerMismatch,
  type LedgerTables,
  openLedgerTables
} from "../ledger/LedgerTables.ts"

const runbook = "Runbook: docs/rollup/sequencer.md#restore-a-backup"

/** The ledger lacks blocks that L1 has a checkpoint or a proof of. */
export class LedgerBehindL1 extends Schema.TaggedError<LedgerBehindL1>()("LedgerBehindL1", {
  file: Schema.String,
  newest: Schema.Int,
  onL1: Schema.Int
}) {
  override get message(): string {
    return `the sequencer cannot start: ${this.file} ends at block ${this.newest}, but L1 has block ${this.onL1}. ` +
      `New blocks would fork the chain, so restore a newer copy. ${runbook}`
  }
}

/** L1 has a checkpoint or a proof of a block, and the ledger has another block with that number. */
export class LedgerForkedFromL1 extends Schema.TaggedError<LedgerForkedFromL1>()("LedgerForkedFromL1", {
  file: Schema.String,
  number: Schema.Int,
  own: Schema.String,
  onL1: Schema.String
}) {
  override get message(): string {
    return `the sequencer cannot start: block ${this.number} of ${this.file} is ${this.own}, but L1 has ${this.onL1}. ` +
      `The file is from before a revert or from another fork, so restore a copy that has L1's block. ${runbook}`
  }
}

type Refusal = LedgerBehindL1 | LedgerForkedFromL1 | LedgerDamaged
type Step<A> = Effect.fn.Return<A, Refusal | L1StepFailed | SqlError.SqlError, L1Client>

interface Subject {
  readonly deployment: Deployment
  readonly file: string
  readonly genesis: Header
  readonly tables: LedgerTables
}

interface RegistryState {
  readonly domain: CertificateDomain
  /** The newest live checkpoint. */
  readonly head: { readonly id: CheckpointId; readonly number: number }
  /** The number of reverts. */
  readonly generation: number
  /** The number of the settled block at the last revert. */
  readonly floor: number
  /** The newest settled block. */
  readonly tip: BlockRef
}

/** Reads the registry's head, revert count and certificate domain, and the last settled block, at L1's newest block. */
const readRegistry = (deployment: Deployment): Effect.Effect<RegistryState, L1StepFailed, L1Client> =>
  readL1("reading the newest checkpoint", async (client) => {
    const { epoch, floor, generation, headId, record, stateUpdate } = registryGetters(deployment)
    const block = await client.getBlockNumber()
    const state = await readAt(client, block, { epoch, floor, generation, headId, stateUpdate })
    const { head, tip } = await readAt(client, block, {
      head: record(state.headId),
      tip: stateUpdateGetters(state.stateUpdate).tip
    })
    const domain = { ...certificateDomainOf(deployment), epoch: state.epoch }
    return { ...state, domain, head: { id: state.headId, number: head.number }, tip }
  })

/** Reads the registry's record of a checkpoint at L1's latest block. */
const readRecord = (deployment: Deployment, id: CheckpointId) =>
  readL1("reading a checkpoint", (client) => readOne(client, "latest", registryGetters(deployment).record(id)))

/** Fetches a checkpoint from the logs of the time of its registration, because the registry stores only its id. */
const fetchCheckpoint = Effect.fnUntraced(
  function*(deployment: Deployment, id: CheckpointId) {
    const { registeredAt } = yield* readRecord(deployment, id)
    const history = yield* openHistory(deployment)
    const from = yield* firstBlockSince(history, registeredAt, deployment.block)
    // A development chain may give several blocks the same timestamp.
    const next = from === undefined ? undefined : yield* firstBlockSince(history, registeredAt + 1n, from)
    const events = from === undefined || next === undefined || next === from
      ? []
      : yield* collectEvents(quickReader(checkpointsIn(history.registry)), { from, to: next - 1 })
    const found = events.find(({ checkpoint }) => checkpoint.id === id)
    if (found !== undefined) return new CertifiedCheckpoint(found)
    return yield* Effect.fail({ reason: "the provider does not have it. Add a provider with older logs to `l1.url`" })
  },
  (fetching, _, id) =>
    Effect.mapError(fetching, ({ reason }) => new L1StepFailed({ step: `reading the log of checkpoint ${id}`, reason }))
)

/** Fails with `LedgerForkedFromL1` unless the ledger has this hash at this block number. */
const expectBlock = Effect.fnUntraced(function*({ file, tables }: Subject, { hash, number }: BlockRef): Step<void> {
  const own = (yield* tables.headerAt(number))?.hash ?? "missing"
  if (own !== hash) return yield* new LedgerForkedFromL1({ file, number, own, onL1: hash })
})

/**
 * Fails unless the ledger has the settled block that a revert has left beyond the newest live checkpoint.
 *
 * If that revert has ended the ledger's own next checkpoint, a differing block is false, and the ledger passes. The
 * recovery from a false block needs its new checkpoints (ST-11).
 */
const expectTip = Effect.fnUntraced(function*(subject: Subject, state: RegistryState): Step<void> {
  const [next] = yield* subject.tables.checkpointsFrom(state.domain, state.tip.number + 1, 1)
  const record = next && (yield* readRecord(subject.deployment, next.certified.checkpoint.id))
  const isOwnChain = record !== undefined && record.registeredAt > 0n && record.generation === state.generation - 1
  if (!isOwnChain) yield* expectBlock(subject, state.tip)
})

/**
 * Stores the checkpoints that L1 got after a backup was made, if they continue the ledger's newest checkpoint.
 *
 * The ledger might otherwise certify other blocks instead (CP-6), and no checkpoint of it would continue L1's head.
 */
const adoptCheckpoints = Effect.fnUntraced(function*(
  { deployment, genesis, tables }: Subject,
  domain: CertificateDomain,
  head: CertifiedCheckpoint
): Step<void> {
  const { newest = { id: deployment.genesis, number: genesis.number } } = yield* tables.newestCheckpoint(domain)
  const missing = [head]
  while (missing[0]!.checkpoint.parent !== newest.id) {
    const { number, parent } = missing[0]!.checkpoint
    if (number <= newest.number) return
    missing.unshift(yield* fetchCheckpoint(deployment, parent))
  }
  for (const certified of missing) yield* tables.putCheckpoint(domain, certified)
})

/**
 * Fails if the ledger is behind L1 or forked from it. Otherwise stores L1's checkpoints that continue the ledger's,
 * unless the ledger has yet to follow a revert.
 */
const compareWithL1 = Effect.fnUntraced(function*(subject: Subject, newest: number): Step<void> {
  const { deployment, file, tables } = subject
  const state = yield* readRegistry(deployment)
  const { domain, floor, generation, head, tip } = state
  const onL1 = Math.max(head.number, floor)
  if (onL1 > newest) return yield* new LedgerBehindL1({ file, newest, onL1 })

  const hasFollowedReverts = generation === ((yield* tables.lastRebuild(domain, generation))?.generation ?? 0)
  if (!hasFollowedReverts && tip.number > head.number) yield* expectTip(subject, state)

  const [own] = yield* tables.checkpointsFrom(domain, head.number, 1)
  if (head.id === deployment.genesis || head.id === own?.certified.checkpoint.id) return
  const certified = yield* fetchCheckpoint(deployment, head.id)
  yield* expectBlock(subject, certified.checkpoint.block)
  if (hasFollowedReverts) yield* adoptCheckpoints(subject, domain, certified)
})

/**
 * Fails unless the ledger has L1's newest block, by number and hash. Adds L1's checkpoints that the ledger lacks, so
 * call it before `openLedger`.
 *
 * If L1 is out of reach, a ledger waits for it if it was restored from a backup, or is empty beside backups of an
 * earlier one. Any other ledger goes on, so that an outage of L1 does not stop the rollup.
 */
export const expectLedgerCurrent = Effect.fnUntraced(
  function*(
    { deployment }: RollupContracts,
    file: string,
    genesis: Header
  ): Effect.fn.Return<
    void,
    Refusal | LedgerMismatch | L1StepFailed | SqlError.SqlError,
    L1Client | SqlClient.SqlClient
  > {
    const sql = yield* SqlClient.SqlClient
    const tables = yield* openLedgerTables(genesis)
    const newest = (yield* tables.chain).header.number
    const isRestored = yield* isRestoredCopy(sql)
    const mayBeLost = newest === genesis.number && (yield* Effect.promise(() => listCopies(file))).length > 0
    const comparing = compareWithL1({ deployment, file, genesis, tables }, newest)
    if (!isRestored && !mayBeLost) return yield* Effect.catchTag(comparing, "L1StepFailed", () => Effect.void)
    yield* retry(comparing, {
      what: "compare the ledger with L1",
      pause: "5 seconds",
      reportAfter: 0,
      while: ({ _tag }) => _tag === "L1StepFailed"
    })
    if (isRestored) yield* removeCopyMark(sql)
  },
  Effect.catchTags({ SqlError: (error) => Effect.fail(damaged(error)), L1StepFailed: Effect.die })
)
