/**
 * L1 for the pure engine: the contracts' `step`, on a state that stays cheap to copy for months.
 */
import { Option, Result } from "effect"
import { BlockNumber } from "../../../domain/Amount.ts"
import { BlockRef } from "../../../domain/Block.ts"
import { Checkpoint, genesisCheckpoint, type ProverTotals, QuorumCertificate } from "../../../domain/Checkpoint.ts"
import type { Emission } from "../../../domain/contracts/Emission.ts"
import { emptyRota, type Lead, leadAt, type LeaderSchedule } from "../../../domain/contracts/Lead.ts"
import { rotaIn } from "../../../domain/contracts/LedRuns.ts"
import { hasFund, rulesOf } from "../../../domain/contracts/MarketRules.ts"
import type { CheckpointRecord } from "../../../domain/contracts/Registry.ts"
import { type Event, start, type State, step } from "../../../domain/contracts/Settlement.ts"
import { revertDueAt, turnAt } from "../../../domain/contracts/Turns.ts"
import { forkGas } from "../../../domain/fees/ForkGas.ts"
import { depositDue } from "../../../domain/fees/FundDeposit.ts"
import { usualMarket } from "../../../domain/fees/Liveness.ts"
import { depositRules } from "../../../domain/fees/RefundSizing.ts"
import type { GasMarket } from "../../../domain/outbox/GasPolicy.ts"
import {
  type Address,
  type BlockHash,
  type CheckpointId,
  StateRoot,
  toHex32,
  zeroAddress
} from "../../../domain/Hash.ts"
import { type Miss, missesAfter } from "../../../domain/settling/Booking.ts"
import type { UnsettledCheckpoint, RollupFacts } from "../../../domain/settling/Settling.ts"
import type { Books } from "../Books.ts"
import { firstAccounts, type Market } from "../Market.ts"
import { Credits } from "./Credits.ts"

/** Seconds from one L1 block to the next. */
export const slot = 12

/** L1's id of the only proof system. */
export const systemId = 1

/** A stand-in for a block's hash: its number. */
export const hashOf = (number: number): BlockHash => toHex32(BigInt(number)) as BlockHash

/** A checkpoint with a stand-in for its id: its number. To hash every checkpoint takes an eighth of a run's time. */
class NumberedCheckpoint extends Checkpoint {
  override get id(): CheckpointId {
    return this.blockHash as string as CheckpointId
  }
}

const stateRoot = StateRoot.make(toHex32(0n))
const certificate = new QuorumCertificate({ signature: "0x", signers: 1n })

/** The contracts read the time 0 as "never". */
const deployedAt = 1n

export class Chain {
  /** The time of the L1 block that is being made, and its prices. */
  second = 0
  gasMarket: GasMarket = usualMarket(0n)
  state: State
  /** All checkpoints after genesis, oldest first. */
  readonly checkpoints: Array<UnsettledCheckpoint> = []
  /** The registered provers and their bookings. It is another object only after a change. */
  rota: LeaderSchedule = emptyRota
  /** The missed runs, as nodes count them from L1's events. */
  misses: ReadonlyArray<Miss> = []
  readonly #market: Market
  readonly #books: Books
  readonly #credits = new Map<Address, Credits>()
  readonly #genesis = genesisCheckpoint(
    new BlockRef({ number: BlockNumber.make(0), hash: hashOf(0) }),
    stateRoot
  )
  readonly #records: Map<CheckpointId, CheckpointRecord>
  /** The tip as it would be if a revert had been announced as early as possible. */
  #announced: State["tip"] | undefined

  constructor(market: Market, books: Books) {
    this.#market = market
    this.#books = books
    const { parameters } = market.rollup
    const state = start({
      parameters,
      genesis: this.#genesis,
      validators: 1,
      systems: new Map([[systemId, { bindsMergers: market.system.merges }]]),
      stateUpdate: zeroAddress,
      registryAt: deployedAt,
      stateUpdateAt: deployedAt
    })
    this.#records = new Map(state.registry.records)
    this.state = state
    this.call({ _tag: "Endow", sender: zeroAddress, at: deployedAt, amount: market.reserve })
    if (hasFund(parameters)) this.#deposit(market.advance)
    for (const { address } of firstAccounts(market)) {
      this.call({ _tag: "RegisterProver", sender: address, at: deployedAt, value: parameters.bond })
    }
  }

  get at(): bigint {
    return BigInt(this.second)
  }

  /** The limits of the next update, if its run is led. */
  get lead(): Lead | undefined {
    const { at, rota, state: { parameters, tip: { number: tip, updatedAt } } } = this
    const since = this.checkpointOf(tip + 1)?.registeredAt
    if (since === undefined || !rulesOf(parameters).leadTime) return undefined
    const { inFallback } = turnAt(this.state, at)
    return leadAt(parameters, { ...rota, tip, updatedAt, since, inFallback }, at)
  }

  /** What a transaction of so much gas costs in this block. */
  costOf(gas: bigint): bigint {
    return gas * (this.gasMarket.baseFee + this.gasMarket.priorityFee)
  }

  /** Begins the next L1 block. */
  advance(): void {
    this.second += slot
    this.gasMarket = usualMarket(this.#market.baseFee(this.second), this.#market.tips?.suggested)
    this.#watchReverts()
  }

  /** Whether the contracts would take a call. */
  takes(event: Event): boolean {
    return Result.isSuccess(step(this.state, event))
  }

  /** Executes a call that the contracts must take, and books its credits. */
  call(event: Event): ReadonlyArray<Emission> {
    const { effects, state } = Result.getOrThrowWith(
      step(this.state, event),
      (refusal) => new Error(`the contracts refused ${event._tag} with ${refusal.error}`)
    )
    this.#follow(event, state)
    if (effects.some(({ _tag }) => _tag === "RefundShort")) this.#books.counts.shortRefunds++
    for (const effect of effects) {
      if (effect._tag === "Released" && effect.reserve === "settlement") this.#books.settlement(effect.amount)
      if (effect._tag !== "Credited") continue
      this.#books.post(effect.account, "earned", this.second, effect.amount)
      this.creditsOf(effect.account).add(effect.amount, 1_000 * this.second)
      if (effect.kind === "leaf") this.#books.leafPaid(effect.account, this.second)
    }
    return effects
  }

  creditsOf(account: Address): Credits {
    return this.#credits.getOrInsertComputed(account, () => new Credits())
  }

  /** Registers the checkpoint of a block, and pays the prover fees up to it into the vault. */
  register(number: number, totals: ProverTotals): void {
    const parent = this.checkpoints.at(-1)?.checkpoint ?? this.#genesis
    const checkpoint = new NumberedCheckpoint(
      {
        parent: parent.id,
        number: BlockNumber.make(number),
        blockHash: hashOf(number),
        stateRoot,
        totalProverFees: totals.fees,
        totalProverGas: totals.gas
      },
      { disableChecks: true }
    )
    const by = { sender: zeroAddress, at: this.at }
    // `step` copies the records that it gets, and a registration reads only the head's.
    this.#setRecords(new Map([[parent.id, this.#records.get(parent.id)!]]))
    this.call({ _tag: "RegisterCheckpoint", ...by, checkpoint, certificate, signatureHolds: true })
    for (const [id, record] of this.state.registry.records) this.#records.set(id, record)
    this.#setRecords(this.#records)
    // A vault that is full takes no more. It then owes the fees to the provers (RW-9).
    const funding: Event = { _tag: "Fund", ...by, amount: totals.fees - parent.totalProverFees }
    const funded = step(this.state, funding)
    if (Result.isSuccess(funded)) this.state = funded.success.state
    this.checkpoints.push({ checkpoint, registeredAt: this.at })
  }

  /** Drops the boundaries before a block. `step` copies all of them at each update. */
  forgetBefore(number: number): void {
    this.state = {
      ...this.state,
      boundaries: new Map([...this.state.boundaries].filter(([, each]) => each.number >= number))
    }
  }

  /** The first checkpoint at or after a block, if L1 has it. */
  checkpointOf(number: number): UnsettledCheckpoint | undefined {
    return this.checkpoints[Math.ceil(number / this.#market.rollup.checkpointInterval) - 1]
  }

  /** The rollup as a node's settler sees it, with the checkpoints that an update of so many blocks can pass. */
  facts(maxBlocks: number): RollupFacts {
    const { tip } = this.state
    const { checkpointInterval } = this.#market.rollup
    const passed = Math.floor(tip.number / checkpointInterval)
    const turn = turnAt(this.state, this.at)
    return {
      timestamp: this.at,
      tip,
      open: this.checkpoints.slice(passed, passed + Math.ceil(maxBlocks / checkpointInterval) + 1),
      settled: this.checkpoints[passed - 1]?.checkpoint ?? this.#genesis,
      // The engine orders the race itself, because each node's own draw takes a hash for every prover.
      provers: new Set(),
      turn: {
        ...turn,
        holder: turn.holder === zeroAddress ? Option.none() : Option.some(turn.holder),
        endsAt: turn.endsAt === 0n ? Option.none() : Option.some(turn.endsAt)
      },
      lead: this.lead,
      verifierOn: true,
      updatedAt: tip.updatedAt,
      revertDueAt: null
    }
  }

  /** Pays into the settlement fund what `lignum post` would before the checkpoint of a block, if anything. */
  refill(checkpointed: number): boolean {
    const { parameters, tip, vault } = this.state
    if (!hasFund(parameters)) return false
    const due = depositDue(depositRules(rulesOf(parameters), this.#market.rollup.checkpointInterval), {
      fund: vault.settlementFund,
      advance: this.#market.advance,
      waitingBlocks: checkpointed - tip.number,
      baseFee: this.gasMarket.baseFee
    })
    if (due === 0n) return false
    this.#deposit(due)
    this.#books.checkpoint(this.costOf(forkGas[this.#market.gas.fork].posting.deposit))
    return true
  }

  /** Takes the state after a call. */
  #follow(event: Event, state: State): void {
    const { office, provers, tip } = this.state
    this.state = state
    if (event._tag === "SubmitUpdate") {
      const { leaves, submitter } = event.update
      const toNumber = state.tip.number
      this.#books.settledBy(submitter, this.rota.bookings, toNumber, leaves.map(({ prover }) => prover))
      const waitingSince = this.checkpointOf(tip.number + 1)?.registeredAt
      this.misses = missesAfter(this.misses, this.rota.bookings, { submitter, toNumber, at: event.at, waitingSince })
    }
    if (provers !== state.provers || office.bookings !== state.office.bookings) this.rota = rotaIn(state)
  }

  /** A vault that is full takes no more. */
  #deposit(amount: bigint): void {
    const paid = step(this.state, { _tag: "FundSettlement", sender: zeroAddress, at: this.at, amount })
    if (Result.isSuccess(paid)) this.state = paid.success.state
    this.#books.fundHolds(this.state.vault.settlementFund)
  }

  #setRecords(records: ReadonlyMap<CheckpointId, CheckpointRecord>): void {
    this.state = { ...this.state, registry: { ...this.state.registry, records } }
  }

  /** Books when a revert becomes possible. The run goes on without it. */
  #watchReverts(): void {
    const { parameters, tip } = this.state
    if (this.#announced?.updatedAt === tip.updatedAt) {
      if (this.at > revertDueAt(this.#announced, parameters)) this.#books.revertPossible(this.second)
      return
    }
    // A refusal is an error with a stack, and too slow to make in every block.
    if (this.at - tip.updatedAt <= parameters.proofDeadline) return
    const announced = step(this.state, { _tag: "AnnounceRevert", sender: zeroAddress, at: this.at })
    if (Result.isSuccess(announced)) this.#announced = announced.success.state.tip
  }
}
