/**
 * Provers that share their work and their proofs. This stands in for planners and gossip: blocks go to the workers
 * in turn, no block is proven twice, and all provers have a proof as soon as it is made.
 */
import { ProverPrice } from "../../../domain/Amount.ts"
import type { Leaf, Proof } from "../../../domain/Proof.ts"
import { passesOver } from "../../../domain/planning/ReservationPrice.ts"
import type { Group, Market } from "../Market.ts"
import { type Chain, hashOf, slot } from "./Chain.ts"
import type { Block, Ledger } from "./Ledger.ts"
import type { Prover } from "./Prover.ts"

export interface BlockProof {
  readonly prover: Prover
  readonly doneAt: number
  readonly leaf: Leaf
  readonly piece: Proof
}

interface Worker {
  readonly prover: Prover
  readonly index: number
}

/** How many of the oldest skipped blocks are looked at again in each L1 block. */
const lookedAtAgain = 64

/** A stand-in for a proof, with all that `decideSettling` reads of it. */
const pieceOf = ({ hash, number }: Block): Proof => {
  const from = { number: number - 1, hash: hashOf(number - 1) }
  return { statement: { from, to: { number, hash } } } as Proof
}

export class Network {
  readonly #market: Market
  readonly #chain: Chain
  readonly #ledger: Ledger
  readonly #groups: ReadonlyArray<Group>
  /** The first workers of all provers, then their second ones, and so on. */
  readonly #workers: ReadonlyArray<Worker>
  readonly #proofs = new Map<number, BlockProof>()
  /** Blocks that no prover wanted so far, oldest first. */
  readonly #skipped = new Set<number>()
  #nextBlock = 1
  #nextWorker = 0

  constructor(provers: ReadonlyArray<Prover>, market: Market, chain: Chain, ledger: Ledger) {
    this.#market = market
    this.#chain = chain
    this.#ledger = ledger
    this.#groups = [...new Set(provers.map(({ group }) => group))]
    this.#workers = provers.flatMap((prover) => prover.workers.map((_, index) => ({ prover, index })))
      .toSorted((a, b) => a.index - b.index)
  }

  proofOf(number: number): BlockProof | undefined {
    return this.#proofs.get(number)
  }

  /** The finished proofs that continue the tip, at most so many. */
  provenFromTip(most: number): ReadonlyArray<BlockProof> {
    const { second, state: { tip } } = this.#chain
    const proven: Array<BlockProof> = []
    while (proven.length < most) {
      const proof = this.#proofs.get(tip.number + 1 + proven.length)
      if (proof === undefined || proof.doneAt > second) break
      proven.push(proof)
    }
    return proven
  }

  /** Starts the proofs that workers can begin before this L1 block, the oldest blocks first. */
  work(): void {
    const present = this.#groups.filter(({ isAway }) => !isAway(this.#chain.second))
    if (present.length === 0) return
    let left = lookedAtAgain
    for (const number of this.#skipped) {
      const started = this.#start(number, present)
      if (started === "busy") return
      if (started === "started") this.#skipped.delete(number)
      if (--left === 0) break
    }
    for (; this.#nextBlock <= this.#ledger.head; this.#nextBlock++) {
      const started = this.#start(this.#nextBlock, present)
      if (started === "busy") return
      if (started === "unwanted") this.#skipped.add(this.#nextBlock)
    }
  }

  /** Drops a settled block. */
  forget(number: number): void {
    this.#proofs.delete(number)
    this.#skipped.delete(number)
    this.#nextBlock = Math.max(this.#nextBlock, number + 1)
  }

  #start(number: number, present: ReadonlyArray<Group>): "started" | "busy" | "unwanted" {
    const block = this.#ledger.block(number)
    const willing = present.filter((group) => this.#wants(group, block))
    if (willing.length === 0) return "unwanted"
    const from = Math.max(block.second, this.#chain.second - slot)
    const worker = this.#choose(willing, from)
    if (worker === undefined) return "busy"
    const { index, prover } = worker
    const { hash: blockHash, proverFees, proverGas } = block
    const doneAt = prover.prove(this.#market.provingTime(number, proverGas), from, index)
    const leaf = { blockHash, prover: prover.address, proverFees, proverGas }
    this.#proofs.set(number, { prover, doneAt, leaf, piece: pieceOf(block) })
    return "started"
  }

  #wants(group: Group, block: Block): boolean {
    const { at, second, state: { parameters, tip, vault } } = this.#chain
    const reservationPrice = group.reservationPrice(second)
    if (reservationPrice === 0n) return true
    const registeredAt = this.#chain.checkpointOf(block.number)?.registeredAt
    return passesOver(block, registeredAt === undefined ? undefined : at - registeredAt, {
      reservationPrice: ProverPrice.make(reservationPrice),
      shares: parameters.shares,
      mergeWork: this.#market.system.merges,
      bonus: parameters,
      reserve: { amount: vault.protocolReserve, tip: tip.number }
    }) === undefined
  }

  /** The next worker in turn that is free at a time, or else the first one that becomes free before this L1 block. */
  #choose(willing: ReadonlyArray<Group>, from: number): Worker | undefined {
    let best: { readonly place: number; readonly freeAt: number } | undefined
    for (let passed = 0; passed < this.#workers.length; passed++) {
      const place = (this.#nextWorker + passed) % this.#workers.length
      const { index, prover } = this.#workers[place]!
      const freeAt = prover.workers[index]!
      if (freeAt > this.#chain.second || !willing.includes(prover.group)) continue
      if (best === undefined || freeAt < best.freeAt) best = { place, freeAt }
      if (freeAt <= from) break
    }
    if (best === undefined) return undefined
    this.#nextWorker = best.place + 1
    return this.#workers[best.place]
  }
}
