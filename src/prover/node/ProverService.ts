/**
 * What a program sees of a node that runs in its own process.
 */
import { Effect, Option, Predicate, Stream } from "effect"
import type { Condition } from "../../domain/Condition.ts"
import type { Address } from "../../domain/Hash.ts"
import { nodeChanges } from "../api/nodeChanges.ts"
import type { ActiveAlarm as AlarmSchema, EarningsSection, StateChange } from "../api/NodeState.ts"
import { type ProverStatus, sections, statusOf, type Views } from "../api/sections.ts"
import type { KeptViews } from "./KeptViews.ts"

/** The codes of `docs/reference/conditions.md`. */
export type AlarmCode = Condition["_tag"]

/** A condition that needs the operator. A host of a newer version may report a code that this version lacks. */
export type ActiveAlarm = Omit<typeof AlarmSchema.Type, "code"> & { readonly code: AlarmCode | (string & {}) }

export type Earnings = typeof EarningsSection.Type

/**
 * A running node. Amounts are wei, and times are milliseconds since 1970. After the node has stopped, `status`,
 * `alarms` and `earnings` keep their last values. If there is none, they end as `failure` does.
 */
export interface ProverService<E> {
  /** The L1 account that is registered and paid. */
  readonly account: Address
  /** What the node knows and does now, as in `lignum status`. A section is `null` until its roles have answered. */
  readonly status: Effect.Effect<ProverStatus, E>
  /** The conditions that need the operator, oldest first. `docs/reference/conditions.md` explains each code. */
  readonly alarms: Effect.Effect<ReadonlyArray<ActiveAlarm>, E>
  /** The node's money on L1. After the start, it waits until the node has read L1, however long that takes. */
  readonly earnings: Effect.Effect<Earnings, E>
  /**
   * The events of the HTTP API. The first is `state`, with the whole status. Each later one is named after the section
   * that it replaces, except for `forest`, which has the new blocks, proofs and updates. A section changes at most four
   * times a second. The stream ends when the node's scope closes, and fails if the node stops by itself.
   */
  readonly events: Stream.Stream<StateChange, E>
  /**
   * Fails if the node stops by itself, because it has found what waiting cannot fix, such as an L1 provider of another
   * chain. All other faults become alarms, and the node continues. It never succeeds.
   */
  readonly failure: Effect.Effect<never, E>
}

/** The service as a node makes it. Only `failure` fails, and the other members stop answering when the scope closes. */
export interface StartedNode<E> extends Omit<ProverService<never>, "failure">, Pick<ProverService<E>, "failure"> {}

/** Builds a running node's status, alarms, earnings and events from its roles' views. Each getter waits for a value. */
export const proverService = <E>(
  account: Address,
  views: KeptViews,
  failure: Effect.Effect<never, E>
): StartedNode<E> => {
  /** Waits until the views allow an answer. Is interrupted if the node stops before. */
  const first = Effect.fnUntraced(function*<A>(answerOf: (views: Views) => A | undefined): Effect.fn.Return<A> {
    const present = answerOf(yield* views.present)
    if (present !== undefined) return present
    const answers = views.changes.pipe(Stream.map(answerOf), Stream.filter(Predicate.isNotUndefined))
    const answer = yield* Stream.runHead(Stream.interruptWhen(answers, views.closed))
    return Option.isSome(answer) ? answer.value : yield* Effect.interrupt
  })
  const events = Effect.map(views.clients, (clients) => Stream.provideContext(nodeChanges, clients))
  return {
    account,
    status: first(statusOf),
    alarms: first((views) => sections.node(views)?.alarms),
    earnings: first(sections.earnings),
    events: Stream.interruptWhen(Stream.unwrap(events), views.closed),
    failure
  }
}
