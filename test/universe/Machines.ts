/**
 * A prover's proving machines, with the faults of a plan. They also check that no block is proven
 * twice: a proof that was made is never lost (ND-4).
 */
import { Duration } from "effect"
import type { BlockWitness } from "../../src/domain/BlockWitness.ts"
import { ProvingFailed } from "../../src/proofs/ProofSystem.ts"
import type { Run } from "./Node.ts"
import type { Records } from "./Records.ts"
import { endOf, faultsOf, hits, isActive, suffers } from "./Plan.ts"

const provingTime = Duration.seconds(16)

export class Machines {
  readonly #run: Run
  readonly #prover: number
  readonly #records: Records
  /** By block number, the hash of the last block whose proof was begun. */
  readonly #begun = new Map<number, string>()
  readonly #proven = new Set<string>()

  constructor(run: Run, prover: number, records: Records) {
    this.#records = records
    this.#run = run
    this.#prover = prover
  }

  /** Is called when a proof begins. Returns how long it takes. */
  readonly begin = ({ header: { hash, number } }: BlockWitness): Duration.Duration => {
    const { journal, plan } = this.#run
    // A proof that a full disk kept in memory is lost with its process.
    const mayBeLost = faultsOf(plan, "DiskFull").some((fault) => hits(fault, this.#prover))
    if (this.#proven.has(hash) && !mayBeLost) {
      journal.violate("once", `prover-${this.#prover} proves block ${number} twice`)
    }
    this.#begun.set(number, hash)
    this.#records.proofsBegun.push({ second: journal.now, block: number })
    const hang = faultsOf(plan, "ProverHangs").findLast((fault) => {
      return hits(fault, this.#prover) && isActive(fault, journal.now)
    })
    if (hang === undefined) return provingTime
    return hang.forEver ? Duration.days(365) : Duration.sum(provingTime, Duration.seconds(endOf(hang) - journal.now))
  }

  /** Is called when a proof ends. Returns its failure, if it has one. */
  readonly end = (number: number): ProvingFailed | undefined => {
    const { journal, plan, unprovable } = this.#run
    const subject = `block ${number}`
    if (unprovable.has(number)) return new ProvingFailed({ subject, reason: "it is invalid", retry: false })
    if (suffers(plan, "ProverFails", this.#prover, journal.now)) {
      return new ProvingFailed({ subject, reason: "the prover ran out of memory", retry: true })
    }
    this.#proven.add(this.#begun.get(number)!)
    return undefined
  }
}
