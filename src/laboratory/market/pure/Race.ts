/**
 * The race for state updates in the pure engine. The node's own functions decide what each prover sends.
 */
import { Duration, Option, Result } from "effect"
import { BlockNumber } from "../../../domain/Amount.ts"
import type { Emission } from "../../../domain/contracts/Emission.ts"
import { type CreditLine, earningsOf, updateCredits } from "../../../domain/contracts/UpdateRewards.ts"
import { gasOfLostRace, gasOfUpdate, shapeOf, type UpdateShape } from "../../../domain/fees/ReceiptGas.ts"
import { type Address, zeroAddress } from "../../../domain/Hash.ts"
import type { Bid } from "../../../domain/outbox/Bid.ts"
import { afterRace, startsYielded } from "../../../domain/settling/LostRaces.ts"
import { headStartsBehind, heldBack, leastHeadStart, released } from "../../../domain/settling/RaceOrder.ts"
import { decideSettling, type RollupFacts, type SettlingMemory, type SettlingPolicy, type SettlingStep } from "../../../domain/settling/Settling.ts"
import { chooseUpdate, type Estimate } from "../../../domain/settling/UpdateChoice.ts"
import type { UpdatePlan } from "../../../domain/settling/UpdatePlan.ts"
import type { Weight } from "../../../domain/outbox/NextStep.ts"
import type { Books } from "../Books.ts"
import { type Draws, drawsOf } from "../Draws.ts"
import type { Market } from "../Market.ts"
import { type Chain, slot, systemId } from "./Chain.ts"
import { multiplierNow } from "./Flagging.ts"
import type { BlockProof, Network } from "./Network.ts"
import type { Prover } from "./Prover.ts"

/** Provers with the same settings and the same proofs. They decide alike, except for the holder of a turn. */
export interface Team {
  readonly provers: ReadonlyArray<Prover>
  readonly network: Network
}

interface Settler extends Team {
  readonly policy: SettlingPolicy
  memory: SettlingMemory
  /** After its nodes have held an overdue update back, they look again at this time. */
  restsUntil: number
}

/** An update that some provers want to send. */
interface Proposal {
  readonly settler: Settler
  readonly provers: ReadonlyArray<Prover>
  readonly step: Extract<SettlingStep, { readonly _tag: "Submit" }>
  readonly atAnyPrice: boolean
  readonly proofs: ReadonlyArray<BlockProof>
  readonly mergers: ReadonlyArray<Address>
  /** With the zero address as the submitter. */
  readonly credits: ReadonlyArray<CreditLine>
}

interface Racer {
  readonly prover: Prover
  readonly proposal: Proposal
  readonly sendsAt: number
}

/** The update that a racer sends. */
interface Offer {
  readonly proposal: Proposal
  readonly transaction: Weight
  readonly bid: Bid
}

/** Seconds until a node has seen an L1 block, on average. */
const noticeTime = 1

/** Nodes without a head start still differ by at most so many seconds. */
const moment = 0.01

/** Seconds between looks at an update that a node holds back. A real node looks every second. */
const restTime = 60

const shapeIn = ({ proofs, step: { plan } }: Proposal): UpdateShape => {
  return shapeOf(proofs.length, plan.end.number, plan.checkpoints)
}

const settlerOf = (team: Team, { maxHeaders, rollup: { parameters } }: Market): Settler => {
  const { blocksPerUpdate, maxBlocks, patience, when } = team.provers[0]!.group.settling
  const policy: SettlingPolicy = {
    me: zeroAddress,
    parameters,
    blocksPerUpdate,
    maxBlocks,
    maxHeaders,
    // A node's patience runs from its look at the L1 block before.
    patience: Duration.toMillis(patience) - 1_000 * (slot - noticeTime),
    headStart: 0,
    races: when === "race",
    revertsUnproven: false
  }
  return { ...team, policy, memory: { provenAtStart: undefined }, restsUntil: 0 }
}

export class Race {
  readonly #market: Market
  readonly #chain: Chain
  readonly #books: Books
  readonly #settlers: ReadonlyArray<Settler>
  readonly #places: ReadonlyMap<Prover, number>
  readonly #maxBlocks: number
  readonly #draws: Draws

  constructor(teams: ReadonlyArray<Team>, market: Market, chain: Chain, books: Books) {
    this.#market = market
    this.#chain = chain
    this.#books = books
    this.#settlers = teams.map((team) => settlerOf(team, market))
    this.#places = new Map(teams.flatMap(({ provers }) => provers).map((prover, place) => [prover, place]))
    this.#maxBlocks = Math.max(...this.#settlers.map(({ policy }) => policy.maxBlocks))
    this.#draws = drawsOf(market.seed, "race")
  }

  /** Includes the first update that a node sends for this L1 block. Returns its proofs and the contracts' events. */
  run(): { readonly proofs: ReadonlyArray<BlockProof>; readonly effects: ReadonlyArray<Emission> } | undefined {
    const facts = this.#chain.facts(this.#maxBlocks)
    const proposals = this.#settlers.flatMap((settler) => this.#proposalsOf(settler, facts))
    if (proposals.length === 0) return undefined
    const racers = proposals.flatMap((proposal) => this.#racersOf(proposal)).sort((a, b) => a.sendsAt - b.sendsAt)

    let winner: Racer | undefined
    for (const racer of racers) {
      if (racer.sendsAt > this.#chain.second + moment || (winner !== undefined && this.#market.seesPending)) break
      if (!racer.prover.canSend || racer.prover.ready!.isHeld) continue
      const offered = this.#offerOf(racer)
      if (offered === undefined) {
        racer.prover.ready = heldBack(racer.prover.ready!)
        continue
      }
      const lost = winner && gasOfLostRace(this.#market.gas, shapeIn(offered.proposal))
      racer.prover.payFor(this.#market.mergeTime)
      racer.prover.send(offered.transaction, offered.bid, lost)
      if (winner !== undefined) this.#books.counts.lostRaces++
      racer.prover.lostRaces = afterRace(racer.prover.lostRaces, winner === undefined, 1_000 * this.#chain.second)
      winner ??= { ...racer, proposal: offered.proposal }
    }
    if (winner !== undefined) return { proofs: winner.proposal.proofs, effects: this.#submit(winner) }
    if (racers.at(-1)!.sendsAt > this.#chain.second + moment) return undefined
    for (const { atAnyPrice, provers, settler } of proposals) {
      if (atAnyPrice && provers.every(({ canSend }) => canSend))
        settler.restsUntil = this.#chain.second + restTime
    }
    return undefined
  }

  #proposalsOf(settler: Settler, rollup: RollupFacts): ReadonlyArray<Proposal> {
    const { network, policy, provers } = settler
    const { second } = this.#chain
    if (second < settler.restsUntil || provers[0]!.group.isAway(second)) return []
    const proven = network.provenFromTip(policy.maxBlocks)
    const wantsRaiseOf = provers.every(({ wantsRaise }) => wantsRaise) ? multiplierNow(this.#chain) : undefined
    const facts = { now: 1_000 * second, rollup, heaviest: proven.map(({ piece }) => piece), wantsRaiseOf }
    const decide = (deciding: ReadonlyArray<Prover>): ReadonlyArray<Proposal> => {
      if (deciding[0] === undefined) return []
      const { atAnyPrice, memory, step } = decideSettling(settler.memory, facts, {
        ...policy,
        me: deciding[0].address
      })
      settler.memory = memory
      if (step._tag !== "Submit") return []
      const proofs = proven.slice(0, step.plan.pieces.length)
      // The prover of a block merges it with the blocks before.
      const mergers = this.#market.system.merges ? proofs.slice(1).map(({ leaf }) => leaf.prover) : []
      return [{
        settler,
        provers: deciding,
        step,
        atAnyPrice,
        proofs,
        mergers,
        credits: this.#creditsOf(step, proofs, mergers)
      }]
    }
    const holder = Option.getOrUndefined(rollup.turn.holder)
    if (holder === undefined) return decide(provers)
    return [
      ...decide(provers.filter(({ address }) => address === holder)),
      ...decide(provers.filter(({ address }) => address !== holder))
    ]
  }

  #creditsOf(
    { open, terms }: Proposal["step"],
    proofs: ReadonlyArray<BlockProof>,
    mergers: ReadonlyArray<Address>
  ) {
    const { at, gasMarket, state: { parameters, provers, tip, vault } } = this.#chain
    return updateCredits(parameters, {
      submitter: zeroAddress,
      terms,
      blocks: proofs.map(({ leaf }, i) => ({ ...leaf, number: BlockNumber.make(tip.number + 1 + i) })),
      mergers,
      settledAt: at,
      baseFee: gasMarket.baseFee,
      checkpoints: open.map(({ checkpoint: { number }, registeredAt }) => ({ number, registeredAt })),
      unallocated: vault.unallocated,
      protocolReserve: vault.protocolReserve,
      settlementFund: vault.settlementFund,
      updatedAt: tip.updatedAt,
      assignment: { order: provers.order.map(({ prover }) => prover), among: vault.assignees }
    })
  }

  /** When each prover would send the update. The order of the race begins at a place that is drawn for each tip. */
  #racersOf(proposal: Proposal): ReadonlyArray<Racer> {
    const { atAnyPrice, proofs, provers } = proposal
    const { second, state: { parameters, tip } } = this.#chain
    const earliest = Math.max(second - slot + noticeTime, ...proofs.map(({ doneAt }) => doneAt))
    const { headStart: given } = provers[0]!.group.settling
    const headStart = leastHeadStart(parameters, given && Duration.toMillis(given), atAnyPrice) / 1_000
    const all = this.#places.size
    const first = Math.floor(this.#draws(tip.number) * all)
    return provers.map((prover) => {
      const before = (this.#places.get(prover)! + first) % all
      // A prover that has switched its head start off outbids the others.
      const tie = given !== undefined && Duration.isZero(given) ? before / all / 2 : (1 + before / all) / 2
      const ready = prover.ready?.of === tip.hash ? prover.ready : { of: tip.hash, at: earliest }
      prover.ready = ready.isHeld && this.#offerOf({ prover, proposal }) ? released(ready, earliest) : ready
      const starts = headStartsBehind(before) + startsYielded(parameters, prover.lostRaces, all, 1_000 * second)
      const sendsAt = Math.max(earliest, prover.ready.at + starts * headStart) + moment * tie
      return { prover, proposal, sendsAt }
    })
  }

  #estimate(proposal: Proposal, { address }: Prover): Estimate {
    const [{ credits }, gas] = [proposal, gasOfUpdate(this.#market.gas, shapeIn(proposal))]
    return { gas, worth: earningsOf(credits, address) + earningsOf(credits, zeroAddress) }
  }

  /** The part of a proposal that a plan covers. */
  #cut(proposal: Proposal, plan: UpdatePlan): Proposal {
    if (plan === proposal.step.plan) return proposal
    const step = { ...proposal.step, plan }
    const proofs = proposal.proofs.slice(0, plan.pieces.length)
    const mergers = proposal.mergers.slice(0, proofs.length - 1)
    return { ...proposal, step, proofs, mergers, credits: this.#creditsOf(step, proofs, mergers) }
  }

  #offerOf({ proposal, prover }: Omit<Racer, "sendsAt">): Offer | undefined {
    if (!prover.canSend) return undefined
    const { atAnyPrice, settler, step } = proposal
    const { bid, plan, weight } = chooseUpdate(
      step.plan,
      { ...settler.policy, bidFor: (transaction) => prover.weigh(transaction, atAnyPrice) },
      (part) => this.#estimate(this.#cut(proposal, part), prover)
    )
    if (Result.isFailure(bid)) return undefined
    return { proposal: this.#cut(proposal, plan), transaction: weight, bid: bid.success }
  }

  #submit(
    { proposal: { mergers, proofs, step }, prover: { address: submitter } }: Racer
  ): ReadonlyArray<Emission> {
    const { at, gasMarket: { baseFee }, second, state: { tip } } = this.#chain
    for (const { prover } of proofs.slice(1)) prover.payFor(this.#market.mergeTime)
    const leaves = proofs.map(({ leaf }) => leaf)
    const update = {
      system: systemId,
      submitter,
      tooFew: 0,
      from: tip.hash,
      leaves,
      mergers,
      checkpoints: step.plan.checkpoints
    }
    this.#books.update(second, step.plan.end.number)
    return this.#chain.call({ _tag: "SubmitUpdate", sender: submitter, at, update, proofHolds: true, baseFee })
  }
}
