// @module-tag realtime
/**
 * A view that starts from the real contracts' state, against one that has followed all their events, over random
 * histories.
 */
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Option, Result, Stream } from "effect"
import { buildContracts } from "../../../src/chains/l1/contracts/ContractBuild.ts"
import type { L1Event } from "../../../src/chains/l1/logs/Events.ts"
import { L1 } from "../../../src/chains/l1/L1.ts"
import { readSnapshot } from "../../../src/chains/l1/view/RollupSnapshot.ts"
import {
  afterEvent,
  assignmentOf,
  beforeDeployment,
  leaderCandidates,
  type RewardedTransaction,
  type RollupState
} from "../../../src/chains/l1/RollupState.ts"
import * as ViemL1 from "../../../src/chains/l1/ViemL1.ts"
import type { LedgerSource } from "../../../src/chains/ledger/LedgerSource.ts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { operatorAccount } from "../../../src/devnet/Chain.ts"
import { l1ChainId } from "../../../src/devnet/DevnetConfig.ts"
import { findingsOf, noFindings } from "../../../src/chains/l1/view/StateMismatches.ts"
import { booksWith } from "../../../src/domain/contracts/Audit.ts"
import type { ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { step } from "../../../src/domain/contracts/Settlement.ts"
import { epochOf, multiplierIn, quietSignal } from "../../../src/domain/fees/FeeSignal.ts"
import type { Address } from "../../../src/domain/Hash.ts"
import { compile, type Compiled } from "./Compile.ts"
import { accounts } from "./Draws.ts"
import { drawHistory } from "./History.ts"
import { paidFor } from "../../../src/chains/l1/view/ViewCheck.ts"
import { unspammableKinds } from "../../../src/chains/l1/logs/OversizedBlocks.ts"
import { parameterSets } from "./Parameters.ts"
import { connect } from "./Rpc.ts"
import { genesis, pairs } from "./Setting.ts"
import { deployWorlds, testContracts, type World } from "./World.ts"

const histories = Number(process.env["HISTORIES"] ?? 12)
const calls = 120

const portOf = Effect.fnUntraced(function*(url: string, { addresses }: World, prover: Address) {
  const system = (id: number) => ({ id })
  const options = Layer.succeed(ViemL1.ViemL1Options, {
    ...addresses,
    url,
    prover,
    chainId: l1ChainId,
    signer: operatorAccount(0).account,
    deployedAt: 1,
    stateUpdate: addresses.state,
    feeSignal: addresses.signal,
    proofSystems: { groth16: system(1), ultrahonk: system(2) }
  })
  return Context.get(yield* Layer.build(Layer.provide(ViemL1.layer, options)), L1) as Required<L1["Service"]>
})

/** Few random histories have these emissions. Each gets a history of its own, under the parameters at that index. */
const rare = [["CheckpointsReverted", histories], ["MultiplierRaised", 1]] as const

/** Draws histories until one has the emission. */
const drawWith = (emission: string, beginning) => {
  for (let attempt = 0;; attempt++) {
    const history = drawHistory({ ...beginning, seed: `${emission}/${attempt}` }, calls)
    let { state } = beginning
    for (const { event } of history) {
      const stepped = step(state, event)
      if (Result.isFailure(stepped)) continue
      if (stepped.success.effects.some(({ _tag }) => _tag === emission)) return history
      state = stepped.success.state
    }
  }
}

/** A stand-in for the ledger: it has the checkpoints that are live after some events. */
const ledgerAfter = (events: ReadonlyArray<L1Event>) => {
  let live: Array<Extract<L1Event, { _tag: "CheckpointRegistered" }>> = []
  for (const event of events) {
    if (event._tag === "CheckpointRegistered") live.push(event)
    if (event._tag === "CheckpointsReverted")
      live = live.filter(({ checkpoint }) => checkpoint.number <= event.headNumber)
  }
  return {
    genesis: Effect.succeed({ ref: genesis.block, stateRoot: genesis.stateRoot }),
    checkpoints: (after: number) => Stream.fromIterable(live.filter(({ checkpoint }) => checkpoint.number > after))
  } as unknown as LedgerSource["Service"]
}

const fold = (state: RollupState, events: ReadonlyArray<L1Event>, account: Address) =>
  events.reduce((before, event) => afterEvent(before, event, account), state)

/** All that roles, poster and sequencer decide by. */
const used = (state: RollupState, parameters: ProtocolParameters, time: bigint) => {
  const { behind, beyond, books, counts, own, raise } = state
  const signal = raise === null ? quietSignal : { ...quietSignal, ...raise, raised: true }
  return {
    tip: { ...state.tip },
    behind: behind?.id,
    beyond: beyond.map(({ checkpoint, registeredAt }) => [checkpoint.id, registeredAt]),
    validators: state.validators.at(-1),
    // Before the first update, the fold has the time of the registry's deployment, and L1 that of the state update.
    updatedAt: state.tip?.number === 0 && state.predecessors === 0 ? undefined : state.updatedAt,
    revertDueAt: state.revertDueAt,
    office: [state.successor, state.predecessors],
    // The fold misses a verifier that was switched off before its state update took office.
    switchedOff: state.predecessors === 0 ? state.switchedOff.toSorted() : undefined,
    reverts: [state.generation, counts.reverts],
    liveCheckpoints: counts.checkpoints - counts.dead,
    provers: state.provers,
    assignment: assignmentOf(state, parameters),
    leaders: parameters.market?.leadTime && leaderCandidates(state),
    bookings: state.bookings ?? [],
    multipliers: [0n, 1n, 2n, 5n].map((later) => multiplierIn(parameters, signal, epochOf(parameters, time) + later)),
    vault: [books.debts, books.credited - books.claimed],
    credit: own.credited - own.claimed
  }
}

/** What all accounts have paid for blocks. */
const paidForBlocks = (events: ReadonlyArray<L1Event>) =>
  events.reduce(
    (sum, event) =>
      event._tag === "Funded"
        ? sum + event.amount
        : event._tag === "Reserved" && event.lastBlock === 0
        ? sum - event.amount
        : sum,
    0n
  )

describe("a view that starts from the contracts' state", () => {
  it.live("equals one that has followed all events, at once and at the history's end", () =>
    Effect.gen(function*() {
      const built = (yield* buildContracts()).contracts as unknown as Readonly<Record<string, Compiled>>
      const contracts = { ...built, ...compile(...testContracts) }
      const met = new Set<string>()

      // Each history has its own chain, because anvil keeps few old states.
      const check = Effect.fnUntraced(function*(i: number, emission?: string) {
        const { url } = yield* Anvil.start({ port: 0, chainId: l1ChainId })
        const rpc = yield* Effect.acquireRelease(Effect.promise(() => connect(url)), ({ close }) => Effect.sync(close))
        const world =
          (yield* Effect.promise(() => deployWorlds(rpc, contracts, [parameterSets[i % parameterSets.length]!])))[0]!
        const begin = Number(yield* Effect.promise(() => rpc.call("eth_blockNumber")))
        const { parameters } = world.state
        const beginning = {
          seed: `snapshot/${i}`,
          state: world.state,
          genesis,
          at: world.at,
          pairs,
          candidates: world.candidates
        }
        const history = emission ? drawWith(emission, beginning) : drawHistory(beginning, calls)
        assert.isUndefined(yield* Effect.promise(() => world.run(history)))
        const account = accounts[i % accounts.length]!
        const l1 = yield* portOf(url, world, account)
        const end = yield* l1.latest
        const all = yield* l1.events(1, end.number)
        const last = fold(beforeDeployment, all, account)
        const findings = (state: RollupState, block) => {
          const head = (state.beyond.at(-1)?.checkpoint ?? state.behind)!.id
          const facts = l1.factsAt(block, {
            head,
            withEther: true,
            withValidatorKeys: true,
            provers: state.provers.length
          })
          return Effect.map(
            facts,
            (stored) => findingsOf({ ...state, books: booksWith(state.books, stored.vault) }, stored)
          )
        }

        const revertBlocks = all.flatMap(({ _tag, at }) => _tag === "CheckpointsReverted" ? [at.block] : [])
        for (let number = begin; number <= end.number; number++) {
          if ((number - begin) % 2 === 1 && !revertBlocks.includes(number)) continue
          const where = `history ${i}, L1 block ${number}`
          const block = Option.getOrThrow(yield* l1.block(number))
          const before = all.filter(({ at }) => at.block <= number)
          const after = all.filter(({ at }) => at.block > number)
          // Every second snapshot gets no event at all.
          const hasLogs = number % 4 < 2
          const events = () => Effect.succeed(hasLogs ? before : [])
          const snapshot = yield* readSnapshot(
            { l1: { ...l1, events }, ledger: ledgerAfter(before) },
            block,
            beforeDeployment
          )
          const followed = fold(beforeDeployment, before, account)
          assert.deepStrictEqual(
            used(snapshot, parameters, block.timestamp),
            used(followed, parameters, block.timestamp),
            where
          )
          // So does a view that has skipped all logs but the scarce ones.
          const read = { _tag: "StateRead", at: { block: number }, contracts: yield* l1.stateAt(block) }
          const restated = fold(
            beforeDeployment,
            [...before.filter(({ _tag }) => unspammableKinds.includes(_tag)), read],
            account
          )
          assert.deepStrictEqual(
            used(restated, parameters, block.timestamp),
            used(followed, parameters, block.timestamp),
            where
          )
          // The vault forgets what it lacked for a substitute's block, so a view counts that as paid (RW-13).
          const paid = paidFor(yield* l1.factsAt(block, {}))
          if (parameters.market?.assignedBlocks) assert.isTrue(paid >= paidForBlocks(before), where)
          else assert.strictEqual(paid, paidForBlocks(before), where)
          if (hasLogs)
            assert.deepStrictEqual(
              [snapshot.own.turns, snapshot.updates],
              [followed.own.turns, followed.updates],
              where
            )
          const news = ({ reverts }: RollupState) =>
            reverts.slice(-1).map(({ event, tip }) => [event.generation, event.head, event.tip, tip.hash])
          const isOpen =
            before.findLast(({ _tag }) => _tag === "CheckpointsReverted" || _tag === "CheckpointRegistered")!._tag ===
            "CheckpointsReverted"
          assert.deepStrictEqual(news(snapshot), isOpen ? news(followed) : [], where)

          const continued = fold(snapshot, after, account)
          assert.deepStrictEqual(
            used(continued, parameters, end.timestamp),
            used(last, parameters, end.timestamp),
            where
          )
          // A vault that assigns no blocks does not count the assignees. For the first update's time, see `used`.
          const audited = ({ update, ...deed }: RewardedTransaction) => {
            const assignment = parameters.market?.assignedBlocks ? update?.assignment : null
            return {
              ...deed,
              update: { ...update, assignment, updatedAt: update?.first === 1 ? null : update?.updatedAt }
            }
          }
          assert.deepStrictEqual(
            continued.own.deeds.map(audited),
            last.own.deeds.filter(({ at }) => at.block > number).map(audited),
            where
          )
          assert.deepStrictEqual(yield* findings(continued, end), noFindings, where)
          for (const state of [followed, snapshot, restated])
            assert.deepStrictEqual(yield* findings(state, block), noFindings, where)

          const cases = {
            "waiting checkpoints after a hand-over": snapshot.beyond.length > 0 && followed.validators.length > 1,
            "waiting checkpoints after a succession": snapshot.beyond.length > 0 && snapshot.predecessors > 0,
            "a named successor": snapshot.successor !== null,
            "a verifier that is off": snapshot.switchedOff.length > 0,
            "an announced revert": snapshot.revertDueAt !== null,
            "an open revert": isOpen,
            "a raised multiplier": snapshot.raise !== null,
            "debts": snapshot.books.debts > 0n,
            "a redundancy turn": snapshot.own.turns.length > 0,
            "later rewards": continued.own.deeds.length > 0
          }
          for (const [name, occurs] of Object.entries(cases)) if (occurs) met.add(name)
        }
      }, Effect.scoped)
      for (let i = 0; i < histories; i++) yield* check(i)
      for (const [emission, i] of rare) yield* check(i, emission)
      assert.strictEqual(met.size, 10, [...met].join(", "))
    }).pipe(Effect.scoped), 600_000)
})
