/**
 * A scenario: a devnet in which certain events happen, and the outcome that must follow on L1 and in the nodes.
 */
import { Context, Duration, Effect, Exit, Option, Schema, type Scope, Stream, SubscriptionRef } from "effect"
import { type BlockNumber, Wei } from "../../domain/Amount.ts"
import type { Header } from "../../domain/Block.ts"
import { ether } from "../../domain/Ether.ts"
import type { Address, TransactionHash } from "../../domain/Hash.ts"
import { defaultParameters, ProtocolParameters, scaleTime } from "../../domain/contracts/ProtocolParameters.ts"
import { splitPot, submissionCover } from "../../domain/contracts/Rewards.ts"
import type { PriceRule } from "../../domain/fees/ProverPrice.ts"
import type { DeploymentFailed } from "../../chains/l1/contracts/DeploymentFailed.ts"
import type { Credited, L1Event, StateUpdated } from "../../chains/l1/logs/Events.ts"
import { followL1 } from "../../chains/l1/view/Follower.ts"
import type { L1Unavailable } from "../../chains/l1/L1.ts"
import { DevnetLedgerConfig } from "../ledger/DevnetLedgerConfig.ts"
import { LedgerSource, type LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import { oneLine } from "../../platform/errors/Failure.ts"
import type { Show } from "../demo/Show.ts"
import type { RunningDevnet } from "../Devnet.ts"
import type { DevnetConfig } from "../DevnetConfig.ts"
import type { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import type { ScenarioReport, SeenStep } from "../Report.ts"
import type { ScenarioName } from "./summaries.ts"

/** The devnet did something that the scenario rules out. */
export class OutcomeContradicted
  extends Schema.TaggedError<OutcomeContradicted>()("OutcomeContradicted", { reason: Schema.String })
{
  override get message() {
    return this.reason
  }
}

/** Fails the current step unless a condition holds. */
export const mustHold = (holds: boolean, reason: string): Effect.Effect<void, OutcomeContradicted> =>
  holds ? Effect.void : Effect.fail(new OutcomeContradicted({ reason }))

export type ScenarioError = OutcomeContradicted | DeploymentFailed | L1StepFailed | L1Unavailable | LedgerUnavailable

/** An amount or a price in wei. People read it with a unit, and programs without one. */
export interface Amount {
  readonly wei: bigint
}

export const inWei = (wei: bigint): Amount => ({ wei })

/** Evidence by name: amounts, hashes, numbers, names of operators. */
export type Evidence = Readonly<Record<string, string | number | bigint | Amount>>

/** What a step has found. A step with a `sentence` of its own tells that itself. */
export type Seen<A> = readonly [found: A, evidence: Evidence, sentence?: string]

/** The tools that a scenario uses. */
export interface Stage {
  readonly devnet: RunningDevnet
  /** What the viewer sees and is told. */
  readonly show: Effect.Effect<Show, L1Unavailable>
  /** Waits for one step of the outcome and records its evidence. The step's name completes "it did not see …". */
  readonly see: <A, E, R = never>(step: string, watch: Effect.Effect<Seen<A>, E, R>) => Effect.Effect<A, E, R>
  /** All events of the contracts on L1's current chain, repeated after every L1 block. */
  readonly events: Stream.Stream<ReadonlyArray<L1Event>>
  /** Waits until `find` finds something in the events. */
  readonly onL1: <A>(find: (events: ReadonlyArray<L1Event>) => A | undefined) => Effect.Effect<A>
  /** The name of an account. */
  readonly nameOf: (account: Address) => string
  /** The header of the ledger's block with this number. Waits until it exists. */
  readonly block: (number: number) => Effect.Effect<Header, LedgerUnavailable>
}

export interface Scenario {
  readonly name: ScenarioName | "tour"
  /** Time limit for the whole outcome. */
  readonly within: Duration.Duration
  /** Changes the devnet's configuration: times, parameters, operators. */
  readonly configure: (config: DevnetConfig) => DevnetConfig
  /** Triggers the events and waits for the outcome. */
  readonly play: (stage: Stage) => Effect.Effect<void, ScenarioError, Scope.Scope>
}

export const seenStep = (step: string, evidence: Evidence, sentence?: string): SeenStep => {
  const facts = Object.entries(evidence)
  const forPeople = facts.map(([name, value]) => `${name} ${typeof value === "object" ? ether(value.wei) : value}`)
  return {
    step,
    evidence: Object.fromEntries(
      facts.map(([name, value]) => [name, String(typeof value === "object" ? value.wei : value)])
    ),
    text: sentence ?? `seen: ${step} (${forPeople.join(", ")})`
  }
}

/** Waits until `find` finds something in a stream of views. */
export const eventually = <A, B, E>(
  changes: Stream.Stream<A, E>,
  find: (view: A) => B | undefined
): Effect.Effect<B, E> =>
  changes.pipe(
    Stream.map(find),
    Stream.filter((found) => found !== undefined),
    Stream.runHead,
    // A node's stream of views never ends.
    Effect.flatMap((found) => Option.isSome(found) ? Effect.succeed(found.value as B) : Effect.never)
  )

/**
 * Parameters for a devnet that runs for some minutes. By default, no block gets old enough for a turn, a bonus or a
 * revert, even on a busy machine. Turns are long enough to build an update.
 */
export const scenarioParameters = (
  changes: Partial<ConstructorParameters<typeof ProtocolParameters>[0]>
): ProtocolParameters =>
  new ProtocolParameters({
    ...scaleTime(defaultParameters, 600),
    idleFallback: 300,
    turnLength: 15,
    targetLag: 300,
    bonusRamp: 60,
    proofDeadline: 600,
    ...changes
  })

/** Changes the ledger's block time, sets a checkpoint at every second block, and optionally replaces the price rule. */
export const paced = (
  { ledger }: DevnetConfig,
  blockTime: Duration.Duration,
  price: PriceRule = ledger.price
): DevnetLedgerConfig => new DevnetLedgerConfig({ ...ledger, blockTime, checkpointInterval: 2, price })

/** Makes a type guard for one kind of event. */
export const isA =
  <Tag extends L1Event["_tag"]>(tag: Tag) => (event: L1Event): event is Extract<L1Event, { readonly _tag: Tag }> =>
    event._tag === tag

/** The amount that a transaction credited to an account for one kind of work, in wei. */
export const creditedIn =
  (events: ReadonlyArray<L1Event>, transaction: TransactionHash) =>
  (account: Address, kind: Credited["kind"]): bigint =>
    events.filter(isA("Credited"))
      .filter((credit) => credit.at.transaction === transaction && credit.account === account && credit.kind === kind)
      .reduce((sum, { amount }) => sum + amount, 0n)

/** How the vault divides the pot of an update's block without a bonus (RW-2, RW-10). */
export const splitOf = (
  { shares, submissionGas }: ProtocolParameters,
  { baseFee }: StateUpdated,
  { proverFees }: Header
) => splitPot(proverFees, shares, false, Wei.make(0n), submissionCover(submissionGas, baseFee, proverFees))

/**
 * Plays a scenario on a devnet that was configured for it. Never fails: the report says which step was not seen, and
 * why.
 */
export const playScenario = Effect.fnUntraced(function*(
  scenario: Scenario,
  devnet: RunningDevnet,
  show: Stage["show"]
): Effect.fn.Return<ScenarioReport, never, Scope.Scope> {
  const history = yield* SubscriptionRef.make<ReadonlyArray<L1Event>>([])
  yield* followL1<ReadonlyArray<L1Event>>({
    initial: [],
    step: (events, event) => [...events, event],
    publish: (events) => SubscriptionRef.set(history, events)
  }).pipe(Effect.provideContext(devnet.rollup), Effect.forkScoped)

  const seen: Array<SeenStep> = []
  let waitedFor = "its first step"
  const ledger = Context.get(devnet.rollup, LedgerSource)
  const stage: Stage = {
    devnet,
    show,
    see: (step, watch) =>
      Effect.suspend(() => {
        waitedFor = step
        return watch
      }).pipe(
        Effect.tap(([, evidence, sentence]) => {
          seen.push(seenStep(step, evidence, sentence))
          return sentence === undefined ? Effect.logInfo(seen.at(-1)!.text) : Effect.void
        }),
        Effect.map(([found]) => found)
      ),
    events: SubscriptionRef.changes(history),
    onL1: (find) => eventually(SubscriptionRef.changes(history), find),
    nameOf: (account) => devnet.operators.find((operator) => operator.account === account)?.name ?? account,
    block: (number) =>
      eventually(ledger.blocks(number as BlockNumber), (block) => (block.number === number ? block : undefined))
  }
  const exit = yield* Effect.exit(Effect.timeoutOption(Effect.scoped(scenario.play(stage)), scenario.within))
  const missing = Exit.isFailure(exit)
    ? `${waitedFor}: ${oneLine(exit.cause)}`
    : Option.isNone(exit.value)
    ? `${waitedFor}, within ${Duration.format(scenario.within)}`
    : null
  return { name: scenario.name, seen, missing }
})
