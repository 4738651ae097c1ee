/**
 * A rollup for a program's own tests: real nodes over models of L1, the ledger and the network.
 */
import { Clock, Context, Effect, Layer, Record, Ref, Schema, Scope, Struct } from "effect"
import { inspect } from "node:util"
import type { L1Event } from "../../chains/l1/logs/Events.ts"
import { sumOf } from "../../domain/Amount.ts"
import type { Header } from "../../domain/Block.ts"
import { type CreditKind, creditKinds } from "../../domain/contracts/Rewards.ts"
import { turnAt } from "../../domain/contracts/Turns.ts"
import { Address, StateRoot, TransactionsRoot, zeroAddress } from "../../domain/Hash.ts"
import { ConfigurationUnusable, decodeConfiguration } from "../../platform/config/ConfigurationFile.ts"
import { ModelChain } from "../ModelChain.ts"
import { type BlockContent, ModelLedger } from "../ModelLedger.ts"
import { makeLockstep } from "./Lockstep.ts"
import { SystemOption } from "./Releases.ts"
import { faultsOf, type TestFaults } from "./TestFaults.ts"
import { startProver, type TestProver, type TestProverOptions } from "./TestProver.ts"
import { expecting, makeWorld, type TestRollupOptions } from "./TestWorld.ts"

/** A state update that L1 has accepted. It settled the blocks after `from` up to `to`. */
export interface Update {
  readonly from: number
  readonly to: number
  readonly submitter: Address
  /** The time of its L1 block, in the `Clock`'s milliseconds. */
  readonly at: number
}

/** A period in which L1 pays only one prover for submitting an update. */
export interface Turn {
  /** `null` if no prover is registered. */
  readonly holder: Address | null
  /** In the `Clock`'s milliseconds. */
  readonly endsAt: number
}

/**
 * All that L1 has ever credited to an account, in wei, whether it was claimed or not. `leaf` is for proofs of blocks,
 * `merge` for merges, and `submission` for updates. `redundancy` is for a second proof of settled blocks, which a
 * prover sends by default when L1 offers it that work. `bonus` is for overdue blocks, `bounty` for an update in the
 * account's turn, and `refund` for gas.
 */
export type Credit = Readonly<Record<CreditKind | "total", bigint>>

/** Options of the type `Parameters<typeof TestRollup.layer>[0]` name no error, although their `E` is `unknown`. */
type LayerError<E> = ConfigurationUnusable | (unknown extends E ? never : E)

interface Controls extends TestFaults {
  /** Starts a node with an account of its own. It exchanges proofs with the others, and stops with the rollup. */
  readonly startProver: <E = never>(
    name: string,
    options?: TestProverOptions<E>
  ) => Effect.Effect<TestProver, ConfigurationUnusable | E>
  /**
   * Makes blocks at once. By default, each is half full, which holds the price, and its roots are random. Only blocks
   * up to a checkpoint can be settled.
   */
  readonly makeBlocks: (count: number, content?: BlockContent) => Effect.Effect<void>
  /** Sets the wei per gas that L1 demands from now on, with the priority fee. At first, it is 1 gwei. */
  readonly setGasPrice: (wei: bigint) => Effect.Effect<void>
  /** The header of the rollup's newest block. Its `proverPrice` is what that block paid for each prover gas. */
  readonly head: Effect.Effect<Header>
  /** The number of the last block that is settled on L1. At first, it is 0. */
  readonly tip: Effect.Effect<number>
  /** The present turn, or `null` while settlement is an open race. */
  readonly turn: Effect.Effect<Turn | null>
  /** All state updates that L1 has accepted, oldest first. */
  readonly updates: Effect.Effect<ReadonlyArray<Update>>
  /** What L1 has credited to a prover, by the kind of work. */
  readonly creditOf: (prover: Pick<TestProver, "account">) => Effect.Effect<Credit>
}

/**
 * A rollup in virtual time. Nothing happens until the test adjusts the clock. L1 makes a block every 12 seconds, and
 * gets the checkpoints that are due. The rollup makes blocks only when the test says so.
 *
 * @example
 * ```ts
 * it.effect("a prover settles four blocks", () =>
 *   Effect.gen(function*() {
 *     const rollup = yield* TestRollup
 *     yield* rollup.startProver("alice")
 *     yield* rollup.makeBlocks(4)
 *     yield* TestClock.adjust("5 minutes")
 *     assert.strictEqual(yield* rollup.tip, 4)
 *   }).pipe(Effect.provide(TestRollup.layer())))
 * ```
 */
export class TestRollup extends Context.Service<TestRollup, Controls>()("lignum/TestRollup") {
  /** A new rollup, without blocks and provers. Give each test its own. */
  static readonly layer = <E = never>(options: TestRollupOptions<E> = {}): Layer.Layer<TestRollup, LayerError<E>> => {
    return Layer.effect(TestRollup, make(options)) as Layer.Layer<TestRollup, LayerError<E>>
  }
}

const updatesIn = (events: ReadonlyArray<L1Event>): ReadonlyArray<Update> =>
  events.filter((event) => event._tag === "StateUpdated").map(({ at, from, submitter, to }) => {
    return { from: from.number, to: to.number, submitter, at: 1_000 * Number(at.timestamp) }
  })

const creditIn = (events: ReadonlyArray<L1Event>, account: Address): Credit => {
  const own = events.filter((event) => event._tag === "Credited").filter((credit) => credit.account === account)
  const sum = (credits: typeof own): bigint => sumOf(credits.map(({ amount }) => amount))
  const byKind = Record.fromIterableWith(creditKinds, (kind) => [kind, sum(own.filter((one) => one.kind === kind))])
  return { ...byKind as Record<CreditKind, bigint>, total: sum(own) }
}

/** Vitest checks no types. If a misspelt option were ignored, a test would pass without testing what it says. */
const Options = Schema.Struct({
  seed: Schema.optional(Schema.String),
  rollup: Schema.optional(Schema.Unknown),
  mergeTime: Schema.optional(Schema.Unknown),
  proofSystem: SystemOption
})

const Content = Schema.Struct({
  proverGas: Schema.optional(Schema.Unknown),
  stateRoot: Schema.optionalKey(StateRoot),
  transactionsRoot: Schema.optionalKey(TransactionsRoot),
  data: Schema.optional(Schema.Unknown.check(
    Schema.makeFilter((data) => Schema.is(Schema.Json)(data) || "JSON, with a text in the place of each bigint")
  ))
})

const Payee = Schema.Struct({ account: Address })

const make = Effect.fnUntraced(function*<E>(
  options: TestRollupOptions<E>
): Effect.fn.Return<TestRollup["Service"], ConfigurationUnusable | E, Scope.Scope> {
  const { seed = "lignum" } = yield* decodeConfiguration(Options, "the options of `TestRollup.layer`")(options)
  const inStep = yield* makeLockstep(seed)
  const world = yield* inStep(makeWorld(seed, options))
  const scope = yield* Effect.scope
  const chain = Context.get(world.models, ModelChain)
  const ledger = Context.get(world.models, ModelLedger)
  const events = Effect.map(chain.blocks, (blocks) => blocks.flatMap((block) => block.events))
  const names = new Set<string>()
  const started = new Map<Address, string>()

  return {
    ...faultsOf(world, inStep, started),
    startProver: Effect.fnUntraced(function*(name, given = {}) {
      yield* expecting(typeof name === "string" && name !== "", `give the prover a name, such as "alice"`)
      if (names.has(name)) {
        const reason = "the rollup has a prover of this name. Choose another name, or call that prover's `start`"
        return yield* new ConfigurationUnusable({ path: `the name ${name}`, reason })
      }
      names.add(name)
      const starting = Scope.provide(startProver(world, inStep, name, given), scope)
      const prover = yield* Effect.onError(starting, () => Effect.sync(() => names.delete(name)))
      started.set(prover.account, name)
      return prover
    }),
    makeBlocks: Effect.fnUntraced(function*(count, content = {}) {
      const checked = yield* Effect.orDie(decodeConfiguration(Content, "the content of a block")(content))
      const roots = Struct.pick(checked, ["stateRoot", "transactionsRoot"])
      const { proverGas = 0n } = content
      const { blockGas } = world.config
      const isCount = Number.isInteger(count) && count >= 0
      const fits = typeof proverGas === "bigint" && proverGas >= 0n && proverGas <= blockGas
      yield* expecting(isCount, `cannot make ${inspect(count)} blocks: give a whole number from 0 on, such as 4`)
      yield* expecting(fits, `\`proverGas\` must be a bigint from 0 to ${blockGas}`)
      yield* inStep(Effect.replicateEffect(ledger.addBlock({ ...content, ...roots }), count, { discard: true }))
    }),
    setGasPrice: Effect.fnUntraced(function*(wei) {
      yield* expecting(typeof wei === "bigint" && wei > 0n, `the gas price must be a bigint above 0, and is ${wei}`)
      yield* Ref.set(chain.gasPrice, wei)
    }),
    head: Effect.map(ledger.rollup, ({ blocks }) => blocks.at(-1)!.header),
    tip: Effect.map(chain.head, ({ state }) => state.tip.number),
    turn: Effect.zipWith(chain.head, Clock.currentTimeMillis, ({ state }, now) => {
      const { endsAt, holder, inFallback } = turnAt(state, BigInt(Math.floor(now / 1_000)))
      return inFallback ? { holder: holder === zeroAddress ? null : holder, endsAt: 1_000 * Number(endsAt) } : null
    }),
    updates: Effect.map(events, updatesIn),
    creditOf: Effect.fnUntraced(function*(prover) {
      yield* expecting(Schema.is(Payee)(prover), "`creditOf` takes a prover, as `startProver` returns it")
      return creditIn(yield* events, prover.account)
    })
  }
})
