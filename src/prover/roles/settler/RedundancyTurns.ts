/**
 * Uses this node's redundancy turns (RW-4): makes a second proof of blocks that others were paid for. The node uses
 * another proof system than the update if it has one, so that a flaw in one system does not affect both proofs.
 *
 * The node starts only the proofs that it can finish and send at a profit (`TurnPlan.ts`), and sends nothing after the
 * window has closed.
 */
import { Duration, Effect, Option, Result, Stream } from "effect"
import { L1, type L1Unavailable, systemIdOf, systemNameOf } from "../../../chains/l1/L1.ts"
import type { RedundancyTurn } from "../../../chains/l1/RollupState.ts"
import { RollupView } from "../../../chains/l1/RollupView.ts"
import { findAny } from "../../../chains/ledger/Failover.ts"
import { isChainTo, type Ledger, LedgerSource, LedgerUnavailable } from "../../../chains/ledger/LedgerSource.ts"
import { BlockNumber } from "../../../domain/Amount.ts"
import type { ProtocolParameters } from "../../../domain/contracts/ProtocolParameters.ts"
import { redundantEarnings, Transition } from "../../../domain/contracts/Transition.ts"
import { shortAmount } from "../../../domain/Ether.ts"
import { expectedRedundantGas, type WeighedProof } from "../../../domain/fees/CallGas.ts"
import { Leaf, type Proof, type ProofSystemId } from "../../../domain/Proof.ts"
import { OutboxBusy } from "../../../domain/outbox/OutboxActivity.ts"
import { reserveAssemblyCost, redundantCost } from "../../../domain/planning/pay/Buying.ts"
import * as Redundant from "../../../domain/settling/RedundantProof.ts"
import { blocksThatFit, planTurn, timeForBlocks, type TurnPlan } from "../../../domain/settling/TurnPlan.ts"
import { runLoops } from "../../../platform/process/RoleFibers.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { Wakeup } from "../../../platform/time/Wakeup.ts"
import { allSystems, type ProofSystem } from "../../../proofs/ProofSystem.ts"
import { Purchases } from "../../store/Purchases.ts"
import { Store } from "../../store/Store.ts"
import { FeeOptions } from "../fees/FeeOptions.ts"
import { makeCatchAsObstacle } from "../outbox/OrObstacle.ts"
import { Outbox } from "../outbox/Outbox.ts"
import { PlannerOptions } from "../planner/PlannerOptions.ts"
import { ProverPool } from "../pool/ProverPool.ts"
import { currentBlockNoun } from "../../../platform/telemetry/Speaker.ts"
import { TurnProofs } from "./TurnProofs.ts"

/**
 * Timeout for reading an update's headers. L1 has settled these blocks, so the ledger has them at once, unless it lags.
 */
const ledgerTimeout = Duration.seconds(10)

/** How often a running turn is checked for profit. */
const reviewEvery = Duration.seconds(15)

/** Receives the state of the newest turn (ND-5) and the L1 time at which that turn closes, or `null` without one. */
export type ShowTurn = (turn: { activity: Redundant.TurnActivity; closesAt: bigint } | null) => Effect.Effect<void>

/** An open turn, and what this node remembers about it. */
interface OpenTurn extends RedundancyTurn {
  readonly blocks: Redundant.TurnBlocks
  /** The update's blocks and the maximum that a redundant proof of them can earn, once the ledger has returned them. */
  prize?: { readonly transition: Transition; readonly most: bigint }
  /** The stored proofs in each usable system, kept so that they are not read at every price check. */
  stored?: ReadonlyArray<TurnProofs> | undefined
  /** The gas of the finished proof, once L1 has estimated it. The node then proves no further block. */
  weighed?: { readonly system: ProofSystemId; readonly gas: bigint }
  /** Whether the work has begun. A node that buys proofs has counted the merges and the final proof by then. */
  hasBegun?: boolean
  isOver?: boolean
}

/** Rebuilds the update's transition from its events and this node's ledger. */
const readTransition = Effect.fnUntraced(function*({ from, opened, system, to }: RedundancyTurn, window: number) {
  const late = new LedgerUnavailable({ number: to.number, reason: "the ledger does not have this block yet" })
  const headersAt = (server: Ledger) =>
    Stream.runCollect(Stream.take(server.blocks(BlockNumber.make(from.number + 1)), to.number - from.number)).pipe(
      Effect.timeoutOrElse({ duration: ledgerTimeout, orElse: () => Effect.fail(late) })
    )
  const headers = yield* findAny(yield* LedgerSource, headersAt, (found) => isChainTo(found, to.hash))
  const [first, ...rest] = headers.map(({ hash: blockHash, proverFees, proverGasUsed: proverGas }, i) =>
    new Leaf({ blockHash, prover: opened.provers[i]!, proverFees, proverGas })
  )
  const { holder, shares } = opened
  const settledAt = opened.closesAt - BigInt(window)
  return new Transition({ from, system, leaves: [first!, ...rest], shares, holder, settledAt })
})

/** The operator's cost of proving, in wei per prover gas, as far as the configuration states it. */
const provingCost = Effect.gen(function*() {
  const fees = Option.getOrUndefined(yield* Effect.serviceOption(FeeOptions))
  return fees?.flagging?.costPerGas ?? (yield* (yield* PlannerOptions).reservationPrice)
})

/**
 * Returns a turn's reward minus the cost of its bought proofs (OC-8). Returns 0 if that cost is unknown, or exceeds the
 * reward or the remaining budget.
 */
const afterPurchases = Effect.fnUntraced(
  function*({ leaves }: Transition, { prove, worth: prize }: TurnPlan, { mergeWork }: ProofSystem["Service"]) {
    const purchases = yield* Purchases
    if (purchases === undefined) return prize
    const prices = yield* purchases.prices
    const gases = prove.map((i) => leaves[i]!.proverGas)
    const cost = redundantCost(prices, gases, mergeWork ? leaves.length - 1 : 0) ?? prize
    return cost < prize && cost <= reserveAssemblyCost(prices).left ? prize - cost : 0n
  }
)

/**
 * Completes when the time for blocks is up, or when the turn no longer pays, because the node is slower or busier than
 * planned. Running proofs count as a further round, and the gas price stays that of the start.
 */
const untilHopeless = Effect.fnUntraced(
  function*(proofs: TurnProofs, window: number, cost: bigint, pays: (worth: bigint) => boolean) {
    const start = yield* uptime
    while (true) {
      const elapsed = (yield* uptime) - start
      const speed = yield* proofs.speed(window)
      const left = timeForBlocks(speed, window) - elapsed
      const running = speed.hosts.reduce((sum, { workers }) => sum + workers, 0)
      const plan = planTurn(proofs.blocksAt(cost), blocksThatFit(speed, window - elapsed) + running)
      // Hosts that restart resume their jobs.
      if (left <= 0 || (running > 0 && !pays(plan?.worth ?? 0n))) return
      yield* Effect.sleep(Duration.min(reviewEvery, Duration.millis(left)))
    }
  }
)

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
  /** The last proof of each system whose gas L1 has estimated. */
  readonly #lastWeighed = new Map<ProofSystemId, WeighedProof>()

  constructor(parameters: ProtocolParameters, show: ShowTurn) {
    this.#parameters = parameters
    this.#show = show
  }

  /** Works on open turns: once in each `tick` while one is unfinished, and otherwise at each new L1 block. */
  readonly run = Effect.fnUntraced(function*(this: RedundancyTurns, tick: Duration.Input) {
    const rollup = yield* RollupView
    const wakeup = new Wakeup()
    const orObstacle = makeCatchAsObstacle("make its redundant proof")
    let shown: OpenTurn | undefined
    yield* runLoops({ "follow L1 for redundant proofs": wakeup.follow(rollup.changes) })
    return yield* wakeup.loop(Effect.gen({ self: this }, function*() {
      const { block, own } = yield* rollup.present
      const turns = this.#follow(own.turns)
      // A used turn leaves the list, and expired ones stay in it.
      if (shown !== undefined && !turns.includes(shown)) {
        shown = undefined
        yield* this.#show(null)
      }
      const open = turns.filter(({ isOver }) => isOver !== true)
      for (const turn of open) {
        shown = turn
        const activity = yield* orObstacle(this.#use(turn, block.timestamp))
        turn.isOver = Redundant.isOver(activity)
        if (turn === open.at(-1)) yield* this.#show({ activity, closesAt: turn.opened.closesAt })
      }
      // Without an unfinished turn, no failure lasts.
      return turns.every(({ isOver }) => isOver) ? yield* Effect.as(orObstacle(Effect.void), Duration.infinity) : tick
    }))
  })

  /** Replaces the tracked turns with L1's list, keeps the progress of those already known, and returns them. */
  #follow(turns: ReadonlyArray<RedundancyTurn>): ReadonlyArray<OpenTurn> {
    this.#turns = new Map(turns.map((turn) => {
      const key = `${turn.to.hash} ${turn.opened.at.blockHash}`
      const blocks = { first: BlockNumber.make(turn.from.number + 1), last: turn.to.number }
      return [key, this.#turns.get(key) ?? { ...turn, blocks }]
    }))
    return [...this.#turns.values()]
  }

  /**
   * Makes one attempt to use a turn: plans its proofs, makes them and queues the transaction. Returns the turn's state.
   */
  readonly #use = Effect.fnUntraced(function*(this: RedundancyTurns, turn: OpenTurn, timestamp: bigint) {
    // 1. Is there anything left to do?
    const { blocks, opened: { closesAt }, to } = turn
    const l1 = yield* L1
    const systems = yield* allSystems
    if (timestamp >= closesAt) return { _tag: "WindowClosed", ...blocks } as const
    const isOther = ({ id }: ProofSystem["Service"]): boolean => systemIdOf(l1, id) !== turn.system
    const same = this.#parameters.crossSystemRedundancy ? [] : systems.filter((each) => !isOther(each))
    const usable = [...systems.filter(isOther).slice(0, 1), ...same]
    const used = systemNameOf(l1, turn.system)
    if (usable.length === 0) return { _tag: "OtherSystemNeeded", ...blocks, system: used } as const
    const sent = Option.getOrUndefined(yield* (yield* Store).outgoing("redundant", to.hash))
    if (sent !== undefined) return { _tag: "TurnUsed", ...blocks, confirmed: sent.state === "confirmed" } as const

    // 2. Which proofs fit into the window? Another system has no copies, so it needs time for all blocks.
    if (turn.prize === undefined) {
      const transition = yield* readTransition(turn, this.#parameters.redundancyWindow)
      const most = Redundant.maxEarningsOf(blocks, transition, yield* l1.redundancyClaim(to.hash))
      if (Result.isFailure(most)) return most.failure
      turn.prize = { transition, most: most.success }
    }
    const { most, transition } = turn.prize
    const { weighed } = turn
    const window = Number(closesAt - timestamp) * 1_000
    const cost = yield* provingCost
    const stored = turn.stored ??= yield* Effect.forEach(usable, (each) => TurnProofs.read(transition, each))
    const choices = yield* Effect.forEach(
      stored.filter(({ system }) => weighed === undefined || system.id === weighed.system),
      Effect.fnUntraced(function*(proofs) {
        const blocks = proofs.blocksAt(cost)
        const isComplete = weighed !== undefined && blocks.every(({ has }) => has !== "none")
        return { proofs, plan: planTurn(blocks, isComplete ? 0 : blocksThatFit(yield* proofs.speed(window), window)) }
      })
    )
    const { plan = { prove: [], worth: 0n }, proofs } = choices.find((each) => each.plan !== undefined) ??
      choices.at(-1)!

    // 3. Make them, if they earn their gas and their work.
    const { system } = proofs
    const outbox = yield* Outbox
    const subject = Redundant.redundantSubject(blocks, yield* currentBlockNoun)
    const gas = weighed?.gas ??
      expectedRedundantGas(system.id, transition.leaves.length, this.#lastWeighed.get(system.id))
    const weight = { kind: "redundant", subject, gas } as const
    const begin = (worth: bigint): Effect.Effect<void, OutboxBusy | L1Unavailable> =>
      Effect.andThen(outbox.checkFeeLimits({ ...weight, worth }), () => {
        turn.stored = undefined
        turn.hasBegun = true
        return this.#show({ activity: { _tag: "Gathering", ...blocks }, closesAt })
      })
    if (plan.prove.length > 0) {
      yield* begin(yield* afterPurchases(transition, plan, system))
      const bidFor = yield* outbox.bidding({ ...weight, worth: most })
      const pays = (worth: bigint): boolean => Result.isSuccess(bidFor({ ...weight, worth }))
      yield* proofs.prove(plan.prove, most, untilHopeless(proofs, window, cost, pays))
    }

    // 4. Merge and offer the finished ones, if those still earn their gas.
    const pieces = Redundant.piecesOf(blocks, transition, proofs.all)
    if (Result.isFailure(pieces)) return pieces.failure
    if (weighed !== undefined) yield* expectFreeOutbox(subject)
    const finished = planTurn(proofs.blocksAt(cost), 0)!
    yield* begin(turn.hasBegun ? finished.worth : yield* afterPurchases(transition, finished, system))
    yield* this.#offer(turn, transition, system, pieces.success)
    return { _tag: "TurnUsed", ...blocks, confirmed: false } as const
  })

  /** Merges a turn's proofs, makes the final proof, has L1 estimate its gas, and enqueues the transaction. */
  readonly #offer = Effect.fnUntraced(function*(
    this: RedundancyTurns,
    turn: OpenTurn,
    transition: Transition,
    system: ProofSystem["Service"],
    pieces: ReadonlyArray<Proof>
  ) {
    const { blocks, opened: { closesAt, holder }, to } = turn
    const l1 = yield* L1
    const pool = yield* ProverPool
    const proof = yield* pool.merge({ parts: [pieces[0]!, ...pieces.slice(1)], worth: turn.prize!.most })
    const provers = proof.statement.leaves.map(({ prover }) => prover)
    const about = { transition, system: systemIdOf(l1, system.id), provers, mergers: system.mergersOf(proof) }
    const call = {
      kind: "redundant",
      redundant: { ...about, proof: yield* pool.proveForL1({ proof, worth: turn.prize!.most }) }
    } as const
    const gas = yield* Effect.tapErrorTag(
      l1.dryRun(call),
      "CallRefused",
      ({ error }) => error.includes("ProofInvalid") ? pool.refused({ pieces, proof }) : Effect.void
    )
    const { shares, total: worth } = redundantEarnings(transition, provers)
    turn.weighed = { system: system.id, gas }
    this.#lastWeighed.set(system.id, { blocks: provers.length, gas })

    const subject = Redundant.redundantSubject(blocks, yield* currentBlockNoun)
    const credit = { account: holder, kind: "redundancy" } as const
    const expected = transition.shares
      .map((amount, i) => ({ ...credit, block: BlockNumber.make(blocks.first + i), amount }))
      .filter((_, i) => shares[i] !== 0n)
    const names = { key: to.hash, subject, block: to.number }
    yield* (yield* Outbox).enqueue({ ...names, call, gas, worth, expiresAt: closesAt, expected })
    yield* Effect.logInfo(`${subject} earns ${shortAmount(worth)} for ${gas} gas`)
  })
}
