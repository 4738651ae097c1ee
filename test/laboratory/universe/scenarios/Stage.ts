/**
 * What a scenario's script can do to a node's world, and what it can demand. Times are in seconds.
 */
import { Context, Duration, Effect, Option, Ref, type Scope } from "effect"
import type { SqlClient } from "effect/sql"
import type { L1 } from "../../../../src/chains/l1/L1.ts"
import type { Alarm } from "../../../../src/domain/Alarm.ts"
import type { Header } from "../../../../src/domain/Block.ts"
import type { ConditionCode } from "../../../../src/domain/Condition.ts"
import type { Spending } from "../../../../src/domain/outbox/Budget.ts"
import type { Roles } from "../../../../src/prover/node/ProverNode.ts"
import { Database } from "../../../../src/prover/store/Database.ts"
import type { ModelChain } from "../../../../src/laboratory/ModelChain.ts"
import type { ModelLedger } from "../../../../src/laboratory/ModelLedger.ts"
import type { Node, Run } from "../Node.ts"
import type { Signature } from "../Records.ts"
import { ownTransactions } from "../Truth.ts"
import type { World } from "../World.ts"
import { stubOf } from "../../../support/stub.ts"

export type Port = L1["Service"]

export type Scenario = (stage: Stage) => Effect.Effect<void, unknown, World | Scope.Scope>

type Condition = Effect.Effect<boolean, unknown> | (() => boolean)

type Cause<Code extends ConditionCode> = Extract<Alarm["cause"], { readonly _tag: Code }>

const evaluate = (condition: Condition): Effect.Effect<boolean> => {
  return Effect.isEffect(condition) ? Effect.orDie(condition) : Effect.sync(condition)
}

const show = (value: unknown): string => {
  return JSON.stringify(value, (_, each) => typeof each === "bigint" ? `${each}n` : each) ?? "undefined"
}

export const wait = (seconds: number): Effect.Effect<void> => Effect.sleep(Duration.seconds(seconds))

export class Stage {
  readonly run: Run
  readonly nodes: ReadonlyArray<Node>
  /** The node that the script is about. */
  readonly node: Node
  readonly chain: ModelChain["Service"]
  readonly ledger: ModelLedger["Service"]
  /** Makes answers that take the place of L1's. A script may change it at any time. */
  quirks: (honest: Port) => Partial<Port> = () => ({})
  readonly #explained: Array<ConditionCode> = []

  constructor(run: Run, nodes: ReadonlyArray<Node>, chain: ModelChain["Service"], ledger: ModelLedger["Service"]) {
    this.run = run
    this.nodes = nodes
    this.node = nodes[0]!
    this.chain = chain
    this.ledger = ledger
    this.node.script = {
      since: Infinity,
      explains: this.#explained,
      leaves: [],
      overlay: (port) => this.#overlay(port)
    }
  }

  get now(): number {
    return this.run.journal.now
  }

  get sql(): SqlClient.SqlClient {
    return Context.get(this.node.operator.ports, Database).sql
  }

  /** The node's transactions on L1. */
  get mined(): Effect.Effect<ReturnType<typeof ownTransactions>> {
    return Effect.map(this.chain.blocks, (blocks) => ownTransactions({ blocks, node: this.node }))
  }

  role<I extends Roles, S>(key: Context.Key<I, S>): S {
    return Context.getUnsafe(this.node.operator.roles, key)
  }

  /** Allows warnings from now on, and these alarms. */
  allow(...codes: ReadonlyArray<ConditionCode>): void {
    this.node.script = { ...this.node.script!, since: Math.min(this.node.script!.since, this.now) }
    this.#explained.push(...codes)
  }

  alarm<Code extends ConditionCode>(code: Code): Cause<Code> | undefined {
    return this.node.alarms.map(({ cause }) => cause).find((cause): cause is Cause<Code> => cause._tag === code)
  }

  /** Demands that the log has a line that matches, or gets one. */
  logs(pattern: RegExp, seconds: number = 5): Effect.Effect<void> {
    return this.within(seconds, `it logs ${pattern}`, () => this.run.journal.lines.some((line) => pattern.test(line)))
  }

  signed(kind: Signature["kind"]): ReadonlyArray<Signature> {
    return this.node.records.signatures.filter((signature) => signature.kind === kind)
  }

  /** Demands that the node sends its L1 providers at most so many requests while something happens. */
  readonly asksAtMost = Effect.fnUntraced(
    function*<E, R>(this: Stage, most: number, meanwhile: Effect.Effect<unknown, E, R>) {
      const before = this.node.records.requests
      yield* meanwhile
      const requests = this.node.records.requests - before
      this.run.journal.write("SCENARIO", `${requests} L1 requests, of at most ${most}`)
      this.between("the number of its L1 requests", requests, 0, most)
    }
  )

  /** The number of the node's L1 providers. */
  get providers(): number {
    return this.run.plan.provers[0].providers
  }

  spending(nonce: number): Effect.Effect<Spending | undefined> {
    return Effect.map(this.node.operator.store.spendings(0), (all) => all.find((each) => each.nonce === nonce))
  }

  header(number: number): Effect.Effect<Header> {
    return Effect.map(this.ledger.rollup, ({ blocks }) => blocks[number]!.header)
  }

  /** Lets the ledger make some blocks. */
  readonly makeBlocks = Effect.fnUntraced(function*(this: Stage, count: number) {
    const height = Effect.map(this.ledger.rollup, ({ blocks }) => blocks.length)
    const goal = (yield* height) + count
    yield* Ref.set(this.ledger.halted, false)
    while ((yield* height) < goal) yield* wait(1)
    yield* Ref.set(this.ledger.halted, true)
  })

  /** Demands that L1's tip reaches a block, and that the node concludes its transaction. */
  readonly settles = Effect.fnUntraced(function*(this: Stage, block: number, seconds: number = 120) {
    const isSettled = Effect.map(this.chain.head, ({ state }) => state.tip.number >= block)
    yield* this.within(seconds, `it settles block ${block}`, isSettled)
    yield* this.within(180, "it concludes", Effect.map(this.node.operator.store.inFlight, Option.isNone))
  })

  /** Demands that something becomes true. */
  readonly within = Effect.fnUntraced(function*(this: Stage, seconds: number, what: string, condition: Condition) {
    const deadline = this.now + seconds
    while (!(yield* evaluate(condition))) {
      if (this.now >= deadline) return this.#violate(`not within ${seconds} s: ${what}`)
      yield* wait(1)
    }
  })

  /** Demands that something stays true. */
  readonly during = Effect.fnUntraced(function*(this: Stage, seconds: number, what: string, condition: Condition) {
    for (const end = this.now + seconds; this.now < end; yield* wait(1)) {
      if (!(yield* evaluate(condition))) return this.#violate(`not for ${seconds} s: ${what}`)
    }
  })

  /** Demands an alarm, but not too early. */
  readonly raises = Effect.fnUntraced(function*(this: Stage, code: ConditionCode, from: number, to: number) {
    this.allow(code)
    yield* this.during(from, `it has no alarm ${code} yet`, () => this.alarm(code) === undefined)
    yield* this.within(to - from, `it raises ${code}`, () => this.alarm(code) !== undefined)
  })

  ends(code: ConditionCode, seconds: number): Effect.Effect<void> {
    return this.within(seconds, `it ends ${code}`, () => this.alarm(code) === undefined)
  }

  same(what: string, found: unknown, due: unknown): void {
    if (show(found) !== show(due)) this.#violate(`${what} is ${show(found)}, and should be ${show(due)}`)
  }

  between(what: string, found: number, least: number, most: number): void {
    if (!(found >= least && found <= most)) this.#violate(`${what} is ${found}, and should be ${least} to ${most}`)
  }

  says(what: string, text: string | undefined, pattern: RegExp): void {
    if (!pattern.test(text ?? "")) this.#violate(`${what} is "${text}", and should match ${pattern}`)
  }

  #violate(detail: string): void {
    this.run.journal.violate("reaction", `${this.run.plan.scenario}: ${detail}`)
  }

  #overlay(honest: Port): Port {
    const present = (name: keyof Port): unknown => stubOf(honest, this.quirks(honest))[name] ?? honest[name]
    const switched = (name: keyof Port): unknown => {
      if (Effect.isEffect(honest[name])) return Effect.suspend(() => present(name) as Effect.Effect<unknown>)
      if (typeof honest[name] !== "function") return honest[name]
      return (...args: ReadonlyArray<unknown>) =>
        (present(name) as (...args: ReadonlyArray<unknown>) => unknown)(...args)
    }
    return Object.fromEntries(Object.keys(honest).map((name) => [name, switched(name as keyof Port)])) as Port
  }
}
