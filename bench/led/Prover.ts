/**
 * A prover that consists of the node's own planner and settling rules. Its proofs are models, which only take time.
 * It stands in for a whole node, at a thirtieth of the CPU time: it has no store, no budget and no redundant proofs.
 * Times are in milliseconds.
 */
import { Duration } from "effect"
import { BlockNumber, ProverPrice } from "../../src/domain/Amount.ts"
import { BlockRef } from "../../src/domain/Block.ts"
import { type Address, toHex32 } from "../../src/domain/Hash.ts"
import { type Atom, atomKey, type AtomKey } from "../../src/domain/planning/Atom.ts"
import { defaultHintRules, type Hint } from "../../src/domain/planning/peers/Hint.ts"
import type { PlannedWork, PlanTerms } from "../../src/domain/planning/LedgerPlan.ts"
import { LedgerPlanner } from "../../src/domain/planning/LedgerPlanner.ts"
import { sharingOf } from "../../src/domain/planning/sharing/Sharing.ts"
import { Leaf, Proof, Statement } from "../../src/domain/Proof.ts"
import * as Settling from "../../src/domain/settling/Settling.ts"
import type { UpdatePlan } from "../../src/domain/settling/UpdatePlan.ts"
import type { Group, Market } from "../../src/laboratory/market/Market.ts"
import { hashOf } from "../../src/laboratory/market/pure/PureChain.ts"
import type { Ledger } from "../../src/laboratory/market/pure/Ledger.ts"

export const refOf = (number: number): BlockRef =>
  new BlockRef({ number: BlockNumber.make(number), hash: hashOf(number) })

interface Job {
  readonly atom: Atom
  readonly work: PlannedWork
  readonly endsAt: number
}

/** The final proof of an update from a tip. */
interface FinalProof {
  readonly tip: number
  readonly plan: UpdatePlan
  readonly since: number
  readonly endsAt: number
}

const terms: PlanTerms = {
  reservationPrice: ProverPrice.make(0n),
  priceAhead: undefined,
  lossAllowance: undefined,
  prices: undefined,
  skew: 0
}

const plansEvery = 2_000
const hintsEvery = 10_000

export class Prover {
  readonly address: Address
  readonly planner: LedgerPlanner
  /** Whether the planner has facts that its last plan lacks. */
  hasNews = true
  readonly #group: Group
  readonly #market: Market
  readonly #ledger: Ledger
  readonly #policy: Settling.SettlingPolicy
  readonly #jobs = new Map<AtomKey, Job>()
  #memory: Settling.SettlingMemory = { provenAtStart: undefined }
  #final: FinalProof | undefined
  #hintedAt = -Infinity

  constructor(group: Group, market: Market, ledger: Ledger) {
    const { checkpointInterval, leaderProofTime, parameters } = market.rollup
    const { blocksPerUpdate } = group.settling
    const patience = Duration.toMillis(group.settling.patience)
    const me = this.address = group.accounts[0]!.address
    this.#group = group
    this.#market = market
    this.#ledger = ledger
    this.planner = new LedgerPlanner({
      me,
      strategy: "rendezvous",
      peers: [],
      rules: defaultHintRules,
      pay: { shares: parameters.shares, bonus: parameters, mergeWork: true },
      maxLeaves: blocksPerUpdate,
      mergeUpTo: blocksPerUpdate,
      maxAppended: 0,
      mergersOf: () => [],
      sharing: sharingOf(parameters, true),
      updates: { blocksPerUpdate, patience },
      leaderProofTime: leaderProofTime && Duration.toMillis(leaderProofTime)
    }, 0)
    this.planner.startOver(refOf(0), [])
    this.planner.resize({ capacity: group.workers })
    const size = { blocksPerUpdate, maxBlocks: blocksPerUpdate, checkpointInterval }
    const racing = { headStart: undefined, scalesHeadStart: true, races: true, revertsUnproven: false }
    this.#policy = { me, parameters, patience, ...size, ...racing }
  }

  /** Ends and begins proofs, and returns what the node tells its peers. */
  work(now: number): ReadonlyArray<Hint | Proof> {
    const made = [...this.#jobs.values()].filter(({ endsAt }) => endsAt <= now).map((job) => this.#finish(job, now))
    const isDue = this.hasNews || made.length > 0 || now % plansEvery === 0
    const hasChanged = (isDue && this.#plan(now)) || made.length > 0
    if (!hasChanged && now < this.#hintedAt + hintsEvery) return made
    this.#hintedAt = now
    const atoms = [...this.#jobs.values()].map(({ atom }) => ({
      from: refOf(atom.from).number,
      to: refOf(atom.to).number
    }))
    const expiresAt = now + defaultHintRules.lifetime
    return [...made, { prover: this.address, capacity: this.#group.workers, atoms, issuedAt: now, expiresAt }]
  }

  /** Returns the update that the node sends now, if any. */
  settle(rollup: Settling.RollupFacts, now: number): UpdatePlan | undefined {
    if (this.#final !== undefined && this.#final.tip !== rollup.tip.number) {
      const { endsAt, since } = this.#final
      const assembly = { since, until: Math.min(now, endsAt), wasOvertaken: now < endsAt }
      this.#memory = Settling.recordAssemblyTime(this.#memory, assembly)
      this.#final = undefined
    }
    if (rollup.open.length === 0 || now < (this.#final?.endsAt ?? 0)) return undefined
    const { completeTo, heaviest } = this.planner.look(now).view
    const { memory, step } = Settling.decideSettling(this.#memory, { now, rollup, heaviest, completeTo }, this.#policy)
    this.#memory = memory
    if (step._tag !== "Submit") return undefined
    if (this.#final !== undefined) return step.waits === undefined ? this.#final.plan : undefined
    const { encodeTime = 0, mergeTime } = this.#market
    const endsAt = now + this.#timeFor(encodeTime + (step.plan.pieces.length - 1) * mergeTime)
    this.#final = { tip: rollup.tip.number, plan: step.plan, since: now, endsAt }
    return undefined
  }

  #timeFor(seconds: number): number {
    return 1_000 * seconds / this.#group.speed
  }

  /** Returns whether the node's work has changed. */
  #plan(now: number): boolean {
    const { mergeTime, provingTime } = this.#market
    const { start, stop } = this.planner.decide(now, terms)
    this.hasNews = false
    for (const { atom } of stop) this.#jobs.delete(atomKey(atom))
    for (const { atom, work } of start) {
      const seconds = work.kind === "merge" ? mergeTime : provingTime(atom.to, this.#ledger.block(atom.to).proverGas)
      this.#jobs.set(atomKey(atom), { atom, work, endsAt: now + this.#timeFor(seconds) })
    }
    return start.length + stop.length > 0
  }

  #finish({ atom, work }: Job, now: number): Proof {
    const { hash: blockHash, proverFees, proverGas } = this.#ledger.block(atom.to)
    const [first, ...rest] = work.kind === "merge"
      ? work.parts.flatMap(({ statement }) => statement.leaves)
      : [new Leaf({ blockHash, prover: this.address, proverFees, proverGas })]
    const statement = new Statement({ from: refOf(atom.from), leaves: [first!, ...rest] })
    const proof = new Proof({ statement, system: this.#market.system.id, bytes: toHex32(BigInt(this.address)) })
    this.planner.add(proof, now, true)
    this.planner.ended(atom)
    this.#jobs.delete(atomKey(atom))
    return proof
  }
}
