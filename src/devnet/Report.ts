/**
 * The report on a devnet, read from L1 and the nodes, with its invariants.
 */
import { Context, Effect, Option, Schema, Stream } from "effect"
import { BaseError, createPublicClient, http } from "viem"
import { Address, BlockHash, CheckpointId, TransactionHash } from "../domain/Hash.ts"
import { BlockNumber } from "../domain/Amount.ts"
import { ProofSystemId } from "../domain/Proof.ts"
import { decodeUpdateWork } from "../chains/l1/Calls.ts"
import { readEvents } from "../chains/l1/logs/Pages.ts"
import type { L1Event } from "../chains/l1/logs/Events.ts"
import { L1, L1Unavailable, systemNameOf } from "../chains/l1/L1.ts"
import type { SeenUpdate } from "../chains/l1/RollupState.ts"
import { CheckpointWatcher } from "../prover/roles/watcher/CheckpointWatcher.ts"
import { RewardAuditor } from "../prover/roles/auditor/RewardAuditor.ts"
import { RollupView } from "../chains/l1/RollupView.ts"
import { NodeService } from "../prover/node/NodeService.ts"
import type { RunningDevnet } from "./Devnet.ts"

const WeiSum = Schema.BigIntFromString

/** A state update on L1. */
export const SettledUpdate = Schema.Struct({
  /** Number of the block before the first one of the update. */
  from: BlockNumber,
  /** Number of its END. */
  to: BlockNumber,
  fromHash: BlockHash,
  toHash: BlockHash,
  blocks: Schema.Int,
  system: ProofSystemId,
  /** Gas of the whole transaction. */
  gasUsed: Schema.Int,
  txHash: TransactionHash,
  /** Number of the checkpoint that continues END (ST-2). */
  continuedBy: BlockNumber,
  checkpointId: CheckpointId,
  /** Whether END is that checkpoint's own block. If not, the update includes an ancestry proof. */
  endIsCheckpoint: Schema.Boolean,
  /** The account that submitted it. */
  submitter: Address,
  /** The account that was paid for each block's leaf, oldest first. */
  provers: Schema.Array(Address),
  /** The account that was paid for each merge. Empty if the proof system does not merge. */
  mergers: Schema.Array(Address)
})
export type SettledUpdate = typeof SettledUpdate.Type

/** Conditions that must always hold. */
export const Invariants = Schema.Struct({
  /**
   * Credits, reserves and the unallocated balance add up to the payments, both on L1 and in its events, according to
   * every operator (RW-5, RW-7).
   */
  moneyIsConserved: Schema.Boolean,
  /** Every update starts where the previous one ended. */
  updatesFormOneChain: Schema.Boolean,
  /** No block was settled twice. */
  noDoubleUpdate: Schema.Boolean,
  /** No operator completed a job twice, even if processes were killed. */
  noDoubleProof: Schema.Boolean,
  /** Every operator finds all registered certificates valid (CP-2). */
  certificatesHold: Schema.Boolean
})
export type Invariants = typeof Invariants.Type

/** One step of a scenario's outcome, with the evidence from L1 or from a node. */
export const SeenStep = Schema.Struct({
  step: Schema.String,
  /** Transaction hashes, amounts in wei and block numbers, by name. */
  evidence: Schema.Record(Schema.String, Schema.String),
  /** The step and its evidence for people. */
  text: Schema.optionalKey(Schema.String)
})
export type SeenStep = typeof SeenStep.Type

/** The result of a scenario. */
export const ScenarioReport = Schema.Struct({
  name: Schema.String,
  /** The steps that were seen, in order. */
  seen: Schema.Array(SeenStep),
  /** The first step that was not seen in time, and the reason. `null` if all were seen. */
  missing: Schema.NullOr(Schema.String)
})
export type ScenarioReport = typeof ScenarioReport.Type

export class DevnetReport extends Schema.Class<DevnetReport>("lignum/DevnetReport")({
  updates: Schema.Array(SettledUpdate),
  /** Checkpoints on L1, without genesis and reverted ones. */
  checkpoints: Schema.Int,
  /** Number of reverts of unsettled checkpoints (CP-4). */
  reverts: Schema.Int,
  /** Blocks that the operators have proven, settled or not. A block that two operators proved counts twice. */
  blocksProven: Schema.Int,
  /**
   * Proofs that L1 verified for updates: one if proofs are merged, or else one per settled block, and the ancestry
   * proofs.
   */
  proofsVerified: Schema.Int,
  operators: Schema.Array(Schema.Struct({
    name: Schema.String,
    account: Address,
    blocksProven: Schema.Int,
    /** Blocks for whose leaves L1 paid it. */
    leaves: Schema.Int,
    /** Updates that it submitted. */
    updates: Schema.Int,
    /** Its total credit, and the part that it has claimed, in wei. */
    credited: WeiSum,
    claimed: WeiSum
  })),
  /** The vault's credits by account, in wei. */
  credits: Schema.Array(Schema.Struct({
    account: Address,
    /** The account's operator, or `null`. */
    operator: Schema.NullOr(Schema.String),
    credited: WeiSum,
    claimed: WeiSum
  })),
  invariants: Invariants,
  /** Present only after a scenario. */
  scenario: Schema.optionalKey(ScenarioReport)
}) {}

/** Whether every invariant holds. */
export const isSound = ({ invariants }: DevnetReport): boolean => Object.values(invariants).every((holds) => holds)

/** The call data of a transaction. */
const inputOf = (url: string, hash: TransactionHash) =>
  Effect.tryPromise({
    try: async () => (await createPublicClient({ transport: http(url) }).getTransaction({ hash })).input,
    catch: (error) =>
      new L1Unavailable({
        operation: "eth_getTransactionByHash",
        reason: error instanceof BaseError ? error.shortMessage : String(error)
      })
  })

/** Describes an update for the report. Its gas comes from its receipt, and its provers from its call data. */
export const describeUpdate = Effect.fnUntraced(
  function*(url: string, { continuedBy, event: update }: Omit<SeenUpdate, "provers">) {
    const l1 = yield* L1
    const { transaction } = update.at
    const receipt = yield* Effect.flatMap(l1.receipt(transaction), (found) =>
      Option.isSome(found)
        ? Effect.succeed(found.value)
        : Effect.fail(
          new L1Unavailable({ operation: "eth_getTransactionReceipt", reason: `no receipt of ${transaction}` })
        ))
    const blocks = update.to.number - update.from.number
    const work = decodeUpdateWork(yield* inputOf(url, transaction))
    return {
      from: update.from.number,
      to: update.to.number,
      fromHash: update.from.hash,
      toHash: update.to.hash,
      blocks,
      system: systemNameOf(l1, update.system),
      gasUsed: Number(receipt.gasUsed),
      txHash: transaction,
      continuedBy: continuedBy.number,
      checkpointId: update.continuedBy,
      endIsCheckpoint: continuedBy.blockHash === update.to.hash,
      submitter: update.submitter,
      // The call data also includes blocks that were already proven and not paid again (ST-1).
      provers: work?.provers.slice(-blocks) ?? [],
      mergers: work?.mergers ?? []
    } satisfies SettledUpdate
  }
)

/** Total credits and claims of each account, in wei. */
const creditsOf = (events: ReadonlyArray<L1Event>) =>
  [...Map.groupBy(
    events.filter((event) => event._tag === "Credited" || event._tag === "Claimed"),
    ({ account }) => account
  )].map(([account, moves]) => {
    const sum = (tag: "Credited" | "Claimed") =>
      moves.reduce((all, { _tag, amount }) => _tag === tag ? all + amount : all, 0n)
    return { account, credited: sum("Credited"), claimed: sum("Claimed") }
  })

/** Asks an operator's node for its view of the chain up to an L1 block, and for its record. */
const askOperator = Effect.fnUntraced(
  function*({ account, name, node }: RunningDevnet["operators"][number], l1Block: number) {
    const audit = yield* Context.get(node, RewardAuditor).changes().pipe(
      Stream.filter((report) => report.compared && report.l1Block >= l1Block),
      Stream.runHead,
      Effect.flatMap(Effect.fromOption),
      Effect.orDie
    )
    const seen = yield* Stream.runHead(Context.get(node, CheckpointWatcher).changes()).pipe(
      Effect.flatMap(Effect.fromOption),
      Effect.orDie
    )
    const { blocksProven, provedTwice } = yield* Context.get(node, NodeService).record()
    return { name, account, audit, seen, blocksProven, provedTwice }
  }
)

/** Builds the report as of now. */
export const makeReport = ({ operators, rollup, url }: RunningDevnet, scenario?: ScenarioReport) =>
  Effect.gen(function*() {
    const l1 = yield* L1
    const latest = yield* l1.latest
    const events = yield* readEvents(l1, l1.deployedAt, latest.number)
    const { counts } = yield* (yield* RollupView).present
    const checkpoints = new Map(
      events.flatMap((
        event
      ) => (event._tag === "CheckpointRegistered" ? [[event.checkpoint.id, event.checkpoint] as const] : []))
    )
    const updated = events.filter((event) => event._tag === "StateUpdated")
    const updates = yield* Effect.forEach(
      updated,
      (event) => describeUpdate(url, { event, continuedBy: checkpoints.get(event.continuedBy)! })
    )
    const answers = yield* Effect.forEach(operators, (operator) => askOperator(operator, latest.number), {
      concurrency: "unbounded"
    })
    const accounts = creditsOf(events)
    return new DevnetReport({
      updates,
      checkpoints: counts.checkpoints - counts.dead,
      reverts: counts.reverts,
      blocksProven: answers.reduce((sum, { blocksProven }) => sum + blocksProven, 0),
      proofsVerified: updates.reduce(
        (sum, { blocks, endIsCheckpoint, mergers }) =>
          sum + (mergers.length > 0 ? 1 : blocks + (endIsCheckpoint ? 0 : 1)),
        0
      ),
      operators: answers.map(({ account, blocksProven, name }) => {
        const { claimed, credited } = accounts.find((one) => one.account === account) ?? { claimed: 0n, credited: 0n }
        return {
          name,
          account,
          blocksProven,
          leaves: updates.flatMap(({ provers }) => provers).filter((prover) => prover === account).length,
          updates: updates.filter(({ submitter }) => submitter === account).length,
          credited,
          claimed
        }
      }),
      credits: accounts.map(({ account, claimed, credited }) => ({
        account,
        operator: answers.find((answer) => answer.account === account)?.name ?? null,
        credited,
        claimed
      })),
      invariants: {
        moneyIsConserved: answers.every(({ audit }) => audit.differences.length === 0),
        updatesFormOneChain: updates.every(({ fromHash }, i) => i === 0 || updates[i - 1]!.toHash === fromHash),
        noDoubleUpdate: new Set(updates.map(({ fromHash }) => fromHash)).size === updates.length,
        noDoubleProof: answers.every(({ provedTwice }) => !provedTwice),
        certificatesHold: answers.every(({ seen }) => seen.disbelieved === 0)
      },
      ...(scenario === undefined ? {} : { scenario })
    })
  }).pipe(Effect.provideContext(rollup))
