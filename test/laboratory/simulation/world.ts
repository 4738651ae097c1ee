/** What the tests of whole nodes share. */
import { assert } from "@effect/vitest"
import { type Context, Duration, Effect, type Layer, Stream } from "effect"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import type { Address } from "../../../src/domain/Hash.ts"
import type { L1Event } from "../../../src/chains/l1/logs/Events.ts"
import type { Roles } from "../../../src/prover/node/ProverNode.ts"
import { RewardAuditor } from "../../../src/prover/roles/auditor/RewardAuditor.ts"
import { Settler } from "../../../src/prover/roles/settler/Settler.ts"
import { ModelChain, nonceIn } from "../../../src/laboratory/ModelChain.ts"
import { layer, type Operator, type SimulationOptions } from "../../../src/laboratory/Simulation.ts"
import { untilWith } from "../../support/until.ts"

export const minute = 60
export const hour = 3_600

/**
 * Four blocks, ten minutes apart, with a checkpoint for every two; L1 makes a block of a transaction within a second,
 * and an empty one every five minutes, so that hours without news cost little. All nodes see a pending transaction at
 * once. The rollup has a team's defaults.
 */
export const defaultWorldOf = (seed: string, options: Partial<SimulationOptions> = {}) =>
  layer({
    seed,
    ...options,
    ledger: { blockTime: Duration.minutes(10), checkpointInterval: 2, length: 4, ...options.ledger },
    chain: {
      slot: Duration.seconds(1),
      emptyBlocks: Duration.minutes(5),
      visibleAfter: Duration.zero,
      ...options.chain
    }
  })

/** The same with the design's own parameters, unless the test names others: the open race, without a fund. */
export const worldOf = (seed: string, options: Partial<SimulationOptions> = {}) =>
  defaultWorldOf(seed, { ...options, parameters: options.parameters ?? defaultParameters })

export type World = Layer.Success<ReturnType<typeof worldOf>>

/** What L1 said, and when in its seconds. */
export const history = Effect.flatMap(
  ModelChain,
  (chain) =>
    Effect.map(
      chain.blocks,
      (blocks) => blocks.flatMap(({ events, timestamp }) => events.map((event) => ({ at: Number(timestamp), event })))
    )
)

type Tagged<Tag extends L1Event["_tag"]> = Extract<L1Event, { readonly _tag: Tag }>

/** All events of a kind with their L1 times. */
export const said = <Tag extends L1Event["_tag"]>(tag: Tag) =>
  Effect.map(
    history,
    (all) => all.flatMap(({ at, event }) => event._tag === tag ? [{ ...event as Tagged<Tag>, time: at }] : [])
  )

/** All credits of an account, by kind. */
export const creditsOf = (account: Address) =>
  Effect.map(
    said("Credited"),
    (all) =>
      all.filter((credit) => credit.account === account).reduce<Partial<Record<Tagged<"Credited">["kind"], bigint>>>(
        (sums, { amount, kind }) => ({ ...sums, [kind]: (sums[kind] ?? 0n) + amount }),
        {}
      )
  )

/** Every transaction of an account that L1 has, as one word each, with how it ended where it failed. */
export const deedsOf = (account: Address) =>
  Effect.flatMap(
    ModelChain,
    (chain) =>
      Effect.map(
        chain.blocks,
        (blocks) =>
          blocks.flatMap(({ transactions }) =>
            transactions.flatMap(({ error, transaction: { call, sender } }) => {
              if (sender !== account) return []
              const to = call.kind === "update"
                ? call.update.statement.to
                : call.kind === "redundant"
                ? call.redundant.transition.to
                : undefined
              const about = to === undefined ? "" : ` to ${to.number}`
              const name = call.kind === "flag" && call.petition ? "petition" : call.kind
              return [`${name}${about}${error === undefined ? "" : `: ${error}`}`]
            })
          )
      )
  )

const first = <A, E>(stream: Stream.Stream<A, E>) =>
  Effect.orDie(Effect.flatMap(Stream.runHead(stream), Effect.fromOption))

/** A role of an operator, as a client. */
const of = ({ roles }: Operator) => <A, E>(effect: Effect.Effect<A, E, Roles>) =>
  Effect.provideContext(effect, roles as Context.Context<Roles>)

const settlerOf = (operator: Operator) => of(operator)(Effect.flatMap(Settler, (settler) => first(settler.changes())))
export const activityOf = (operator: Operator) => Effect.map(settlerOf(operator), ({ activity }) => activity)
export const redundancyOf = (operator: Operator) =>
  Effect.map(settlerOf(operator), ({ redundancy }) => redundancy?.activity)
export const auditOf = (operator: Operator) =>
  of(operator)(Effect.flatMap(RewardAuditor, (auditor) => first(auditor.changes())))

/** Waits, at most for two days of virtual time. */
export const until = untilWith({ every: "1 second", within: "2 days" })

/** The books hold (RW-5), every nonce was used once (ND-3), and no role had to be restarted. */
export const assertSound = Effect.fnUntraced(function*(operator: Operator, restarts = 0) {
  const audit = yield* auditOf(operator)
  assert.deepStrictEqual([audit.compared, audit.differences], [true, []])
  const head = yield* (yield* ModelChain).head
  assert.strictEqual((yield* deedsOf(operator.account)).length, nonceIn(head, operator.account))
  const supervisor = yield* Effect.flatMap(operator.supervisor, Effect.fromOption)
  assert.strictEqual((yield* supervisor.status).reduce((sum, role) => sum + role.restarts, 0), restarts)
})
