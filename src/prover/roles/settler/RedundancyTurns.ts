/**
 * Uses this node's redundancy turns (RW-4): makes a second proof of blocks that others were paid for. The node uses
 * another proof system than the update if it has one, so that a flaw in one system does not affect both proofs.
 *
 * The node never sends a proof that costs more than it earns, and sends nothing after the window has closed.
 */
import { Duration, Effect, Option, Result, Stream } from "effect"
import { L1, systemIdOf, systemNameOf } from "../../../chains/l1/L1.ts"
import type { RedundancyTurn } from "../../../chains/l1/RollupState.ts"
import { RollupView } from "../../../chains/l1/RollupView.ts"
import { findAny } from "../../../chains/ledger/Failover.ts"
import { type Ledger, LedgerSource, LedgerUnavailable } from "../../../chains/ledger/LedgerSource.ts"
import { BlockNumber } from "../../../domain/Amount.ts"
import { BlockRef } from "../../../domain/Block.ts"
import type { ProtocolParameters } from "../../../domain/contracts/ProtocolParameters.ts"
import { redundantEarnings, Transition } from "../../../domain/contracts/Transition.ts"
import { shortAmount } from "../../../domain/Ether.ts"
import { expectedRedundantGas, type WeighedProof } from "../../../domain/fees/CallGas.ts"
import { Leaf, type Proof, type ProofSystemId } from "../../../domain/Proof.ts"
import { OutboxBusy } from "../../../domain/outbox/Activity.ts"
import { redundantCost } from "../../../domain/planning/Buying.ts"
import * as Redundant from "../../../domain/settling/RedundantProof.ts"
import { RoleFibers } from "../../../platform/process/RoleFibers.ts"
import { Wakeup } from "../../../platform/time/Wakeup.ts"
import { allSystems, type ProofSystem } from "../../../proofs/ProofSystem.ts"
import { Purchases } from "../../store/Purchases.ts"
import { Store } from "../../store/Store.ts"
import { FeeOptions } from "../fees/FeeController.ts"
import { makeOrObstacle } from "../outbox/OrObstacle.ts"
import { Outbox } from "../outbox/Outbox.ts"
import { PlannerOptions, TreePlanner } from "../planner/TreePlanner.ts"
import { ProverPool } from "../pool/ProverPool.ts"
import { ledgerUnit } from "../../../platform/telemetry/Speaker.ts"

/** L1 has settled these blocks, so the ledger has them at once, unless it lags behind. */
const ledgerTimeout = Duration.seconds(10)

/** The part of the remaining time in which proofs must be ready. The rest is for L1. */
const provingShare = 0.9

/** Receives the state of the newest turn (ND-5) and the L1 time at which that turn closes, or `null` without one. */
export type ShowTurn = (turn: { activity: Redundant.TurnActivity; closesAt: bigint } | null) => Effect.Effect<void>

/** An open turn, and what this node remembers about it. */
interface OpenTurn extends RedundancyTurn {
  readonly blocks: Redundant.TurnBlocks
  /** The update's blocks and the most that a second proof of them can earn, once the ledger has returned them. */
  prize?: { readonly transition: Transition; readonly most: bigint }
  /** Gas and earnings of the finished proof, kept so that it is not built again at every price check. */
  weighed?: { readonly gas: bigint; readonly worth: bigint }
  isOver?: boolean
}

/** Rebuilds the update's transition from its events and this node's ledger. */
const transitionOf = Effect.fnUntraced(function*({ from, opened, system, to }: RedundancyTurn, window: number) {
  const late = new LedgerUnavailable({ number: to.number, reason: "the ledger does not have this block yet" })
  const headersAt = (server: Ledger) =>
    Stream.runCollect(Stream.take(server.blocks(BlockNumber.make(from.number + 1)), to.number - from.number)).pipe(
      Effect.timeoutOrElse({ duration: ledgerTimeout, orElse: () => Effect.fail(late) })
    )
  const headers = yield* findAny(yield* LedgerSource, headersAt, (found) => found.at(-1)?.hash === to.hash)
  const [first, ...rest] = headers.map(({ hash: blockHash, proverFees, proverGasUsed: proverGas }, i) =>
    new Leaf({ blockHash, prover: opened.provers[i]!, proverFees, proverGas })
  )
  const [{ holder, shares }, settledAt] = [opened, opened.closesAt - BigInt(window)]
  return new Transition({ from, system, leaves: [first!, ...rest], shares, holder, settledAt })
})

/** A proof of one block: this node's existing one, a new one if it earns something, or else the winner's. */
const proofOf = Effect.fnUntraced(function*(update: Transition, i: number, system: ProofSystemId, patience: number, worth: bigint) {
  const [{ from, holder, leaves, shares }, store, pool] = [update, yield* Store, yield* ProverPool]
  const { blockHash, prover } = leaves[i]!
  const own = yield* store.blockProof(blockHash, holder, system)
  if (Option.isSome(own)) return own
  const winners = store.blockProof(blockHash, prover, system)
  if ((prover === holder || shares[i] === 0n) && Option.isSome(yield* winners)) return yield* winners
  const block = new BlockRef({ number: BlockNumber.make(from.number + 1 + i), hash: blockHash })
  const giveUp = pool.cancel({ blocks: [block], merges: [], reason: "its redundancy turn has ended" })
  return yield* Effect.asSome((yield* TreePlanner).proveAgain({ block, system, worth })).pipe(
    Effect.timeoutOrElse({ duration: patience, orElse: () => Effect.andThen(giveUp, winners) }),
    Effect.catch(({ message }) => Effect.andThen(Effect.logWarning(message), winners))
  )
})

/** The operator's cost of proving, in wei per prover gas, as far as the configuration names it. */
const provingCost = Effect.gen(function*() {
  const fees = Option.getOrUndefined(yield* Effect.serviceOption(FeeOptions))
  return fees?.flagging?.costPerGas ?? (yield* (yield* PlannerOptions).reservationPrice)
})

/** What is left of a prize when the node has bought a turn's proofs (OC-8). */
const afterPurchases = Effect.fnUntraced(function*({ holder, leaves }: Transition, prize: bigint, { mergeWork }: ProofSystem["Service"]) {
  const purchases = yield* Purchases
  if (purchases === undefined) return prize
  const prices = yield* purchases.prices
  const gases = leaves.flatMap(({ prover, proverGas }) => prover === holder ? [] : [proverGas])
  const cost = redundantCost(prices, gases, mergeWork ? leaves.length - 1 : 0) ?? prize
  return cost < prize && cost <= prices.left ? prize - cost : 0n
})

/** Fails while another transaction is pending. An offer would fail, too, but only after L1 has estimated its gas. */
const expectFreeOutbox = Effect.fnUntraced(function*(subject: string) {
  const pending = Option.getOrUndefined(yield* Effect.orElseSucceed((yield* Store).inFlight, Option.none))
  if (pending === undefined) return
  return yield* new OutboxBusy({ subject, hold: { _tag: "AnotherFirst", subject: pending.subject } })
})

export class RedundancyTurns {
  readonly #parameters: ProtocolParameters
  readonly #show: ShowTurn
  /** By the last block and the L1 block that opened the turn. An update that L1 includes again opens a new turn. */
  #turns: ReadonlyMap<string, OpenTurn> = new Map()
  /** The last proof of each system whose gas L1 has told. */
  readonly #lastWeighed = new Map<ProofSystemId, WeighedProof>()

  constructor(parameters: ProtocolParameters, show: ShowTurn) {
    this.#parameters = parameters
    this.#show = show
  }

  /** Looks once in each `tick` while a turn is unfinished, and otherwise with each new block of L1. */
  readonly run = Effect.fnUntraced(function*(this: RedundancyTurns, tick: Duration.Input) {
    const [rollup, wakeup, orObstacle] = [yield* RollupView, new Wakeup(), makeOrObstacle("use its redundancy turn")]
    let shown: OpenTurn | undefined
    yield* (yield* RoleFibers).fork(wakeup.follow(rollup.changes))
    return yield* wakeup.loop(Effect.gen({ self: this }, function*() {
      const { block, own } = yield* rollup.present
      const turns = this.#follow(own.turns)
      // A used turn leaves the list, and expired ones stay in it.
      if (shown !== undefined && !turns.includes(shown)) {
        shown = undefined
        yield* this.#show(null)
      }
      for (const turn of turns.filter(({ isOver }) => isOver !== true)) {
        shown = turn
        const activity = yield* orObstacle(this.#use(turn, block.timestamp))
        turn.isOver = Redundant.isOver(activity)
        yield* this.#show({ activity, closesAt: turn.opened.closesAt })
      }
      // Without an unfinished turn, no failure lasts.
      return turns.every(({ isOver }) => isOver) ? yield* Effect.as(orObstacle(Effect.void), Duration.infinity) : tick
    }))
  })

  #follow(turns: ReadonlyArray<RedundancyTurn>): ReadonlyArray<OpenTurn> {
    this.#turns = new Map(turns.map((turn) => {
      const key = `${turn.to.hash} ${turn.opened.at.blockHash}`
      const blocks = { first: BlockNumber.make(turn.from.number + 1), last: turn.to.number }
      return [key, this.#turns.get(key) ?? { ...turn, blocks }]
    }))
    return [...this.#turns.values()]
  }

  readonly #use = Effect.fnUntraced(function*(this: RedundancyTurns, turn: OpenTurn, timestamp: bigint) {
    // 1. Is there anything left to do?
    const [{ blocks, opened: { closesAt }, to }, l1, systems] = [turn, yield* L1, yield* allSystems]
    if (timestamp >= closesAt) return { _tag: "WindowClosed", ...blocks } as const
    const other = systems.find(({ id }) => systemIdOf(l1, id) !== turn.system)
    const system = other ?? (this.#parameters.crossSystemRedundancy ? undefined : systems[0])
    const used = systemNameOf(l1, turn.system)
    if (system === undefined) return { _tag: "OtherSystemNeeded", ...blocks, system: used } as const
    const sent = Option.getOrUndefined(yield* (yield* Store).outgoing("redundant", to.hash))
    if (sent !== undefined) return { _tag: "TurnUsed", ...blocks, confirmed: sent.state === "confirmed" } as const

    // 2. Can a proof earn its gas and its work? Checked before any proving.
    if (turn.prize === undefined) {
      const transition = yield* transitionOf(turn, this.#parameters.redundancyWindow)
      const most = Redundant.mostOf(blocks, transition, yield* l1.redundancyClaim(to.hash))
      if (Result.isFailure(most)) return most.failure
      turn.prize = { transition, most: most.success }
    }
    const { most, transition } = turn.prize
    const expected = turn.weighed ?? {
      worth: Redundant.worthBeforeProving(transition, yield* afterPurchases(transition, most, system), yield* provingCost),
      gas: expectedRedundantGas(system.id, transition.leaves.length, this.#lastWeighed.get(system.id))
    }
    const subject = Redundant.redundantSubject(blocks, yield* ledgerUnit)
    if (turn.weighed !== undefined) yield* expectFreeOutbox(subject)
    yield* (yield* Outbox).weigh({ kind: "redundant", subject, ...expected })

    // 3. Get the proofs, and offer them.
    yield* this.#show({ activity: { _tag: "Gathering", ...blocks }, closesAt })
    const left = Number(closesAt - timestamp) * 1_000 * provingShare
    // The merges and the proof for L1 follow. Their stated times may be those of a much slower machine.
    const { merge = 0, submission = 0 } = system.usualTimes ?? {}
    const patience = Math.max(left - merge * (transition.leaves.length - 1) - submission, left / 2)
    const proofs = transition.leaves.map((_, i) => proofOf(transition, i, system.id, patience, most))
    const pieces = Redundant.piecesOf(blocks, transition, yield* Effect.all(proofs, { concurrency: "unbounded" }))
    if (Result.isFailure(pieces)) return pieces.failure
    yield* this.#offer(turn, transition, system, pieces.success)
    return { _tag: "TurnUsed", ...blocks, confirmed: false } as const
  })

  readonly #offer = Effect.fnUntraced(function*(
    this: RedundancyTurns,
    turn: OpenTurn,
    transition: Transition,
    system: ProofSystem["Service"],
    pieces: ReadonlyArray<Proof>
  ) {
    const [{ blocks, opened: { closesAt, holder }, to }, l1, pool] = [turn, yield* L1, yield* ProverPool]
    const proof = yield* pool.merge({ parts: [pieces[0]!, ...pieces.slice(1)], worth: turn.prize!.most })
    const provers = proof.statement.leaves.map(({ prover }) => prover)
    const about = { transition, system: systemIdOf(l1, system.id), provers, mergers: system.mergersOf(proof) }
    const call = { kind: "redundant", redundant: { ...about, proof: yield* pool.proveForL1({ proof, worth: turn.prize!.most }) } } as const
    const gas = yield* Effect.tapErrorTag(
      l1.dryRun(call),
      "CallRefused",
      ({ error }) => error.includes("ProofInvalid") ? pool.refused({ pieces, proof }) : Effect.void
    )
    const { shares, total: worth } = redundantEarnings(transition, provers)
    turn.weighed = { gas, worth }
    this.#lastWeighed.set(system.id, { blocks: provers.length, gas })

    const subject = Redundant.redundantSubject(blocks, yield* ledgerUnit)
    const credit = { account: holder, kind: "redundancy" } as const
    const expected = transition.shares
      .map((amount, i) => ({ ...credit, block: BlockNumber.make(blocks.first + i), amount }))
      .filter((_, i) => shares[i] !== 0n)
    const names = { key: to.hash, subject, block: to.number }
    yield* (yield* Outbox).offer({ ...names, call, gas, worth, expiresAt: closesAt, expected })
    yield* Effect.logInfo(`${subject} earns ${shortAmount(worth)} for ${gas} gas`)
  })
}
