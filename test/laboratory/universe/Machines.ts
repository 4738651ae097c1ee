/**
 * One host's prover and verifier, with the faults of a plan. They also check that no block is proven
 * twice: a proof that was made is never lost (ND-4).
 */
import { Duration, Effect } from "effect"
import type { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import type { Proof } from "../../../src/domain/Proof.ts"
import { isProvenWith, modelVerifyingKeys } from "../../../src/laboratory/ModelProofs.ts"
import { type ProofSystem, ProvingFailed, type SystemPart } from "../../../src/proofs/ProofSystem.ts"
import { chargeFor, isCostly } from "./Economy.ts"
import type { Run } from "./Node.ts"
import { endOf, faultsOf, hadWrongVerifier, hits, isActive, type ProverFault, suffers } from "./Plan.ts"
import type { Records } from "./Records.ts"
import { aroundWork, order, refusal } from "./Service.ts"
import { keysAfter } from "./Upgrade.ts"
import { blockTime, firstSystemOf } from "./World.ts"

type System = ProofSystem["Service"]

export const provingTime = Duration.seconds(16)
export const mergeTime = Duration.seconds(6)

/** The faults that give a program other keys than it claims to have. */
const wrongKeys: Readonly<Record<SystemPart, ReadonlyArray<ProverFault>>> = {
  prover: ["wrongBuild", "wrongProofs"],
  verifier: ["wrongBuild", "wrongVerifier"]
}

export class Machines {
  /** The second at which its last valid proof ended. */
  provedAt = -Infinity
  readonly #run: Run
  readonly #prover: number
  readonly #records: Records
  /** By block number, the witness of the last proof that was begun. */
  readonly #begun = new Map<number, BlockWitness>()
  /** The second at which each program last started. */
  readonly #started = { prover: 0, verifier: 0 }
  #installedKeys = ""

  constructor(run: Run, prover: number, records: Records) {
    this.#records = records
    this.#run = run
    this.#prover = prover
  }

  /** Is called when the host's process starts. It reads the keys that its operator has installed. */
  boot(): void {
    const { journal: { now }, plan } = this.#run
    this.#started.prover = this.#started.verifier = now
    const upgrade = faultsOf(plan, "KeyUpgrade").findLast((fault) => endOf(fault) <= now)
    this.#installedKeys = upgrade === undefined ? "" : keysAfter(upgrade)
  }

  /** The seconds for which the alarm about a failed merge or final proof outlasts the proofs of blocks. */
  get otherKindLingers(): number {
    return this.#run.plan.proofs === "joined" ? 0 : 11 * 60
  }

  readonly keysOf = (part: SystemPart): string => {
    if (this.#isWrong(part, ["wrongBuild"])) return `${this.#installedKeys} of a wrong build`
    return this.#installedKeys + (this.#isWrong(part, wrongKeys[part]) ? ` of a wrong ${part}` : "")
  }

  /** Is called when a proof begins. Returns how long it takes. */
  readonly begin = (witness: BlockWitness): Duration.Duration => {
    const { journal, plan } = this.#run
    const { hash, number } = witness.header
    // A proof that a full disk kept in memory is lost with its process, and a wrong verifier condemns a valid one.
    const hadFullDisk = faultsOf(plan, "DiskFull").some((fault) => hits(fault, this.#prover))
    const mayBeLost = hadFullDisk || hadWrongVerifier(plan, this.#prover)
    if (this.#records.proven.has(hash + this.#installedKeys) && !mayBeLost) {
      journal.violate("once", `prover-${this.#prover} proves block ${number} twice`)
    }
    this.#begun.set(number, witness)
    this.#records.proofsBegun.push({ second: journal.now, block: number })
    const hang = faultsOf(plan, "ProverHangs").findLast((fault) => {
      return hits(fault, this.#prover) && isActive(fault, journal.now)
    })
    const slowness = Math.max(plan.provers[this.#prover]!.slowness ?? 1, isCostly(plan, number) ? 4 : 1)
    if (hang === undefined) return Duration.times(provingTime, slowness)
    return hang.forEver ? Duration.days(365) : Duration.sum(provingTime, Duration.seconds(endOf(hang) - journal.now))
  }

  /** Is called when a proof ends. Returns its failure, if it has one. */
  readonly end = (number: number): ProvingFailed | undefined => {
    const { journal, plan, unprovable } = this.#run
    const failure = (reason: string, retry: boolean) => new ProvingFailed({ subject: `block ${number}`, reason, retry })
    if (unprovable.has(number)) return failure("it is invalid", false)
    if (suffers(plan, "ProverFails", this.#prover, journal.now)) return failure("the prover ran out of memory", true)
    const witness = this.#begun.get(number)!
    const refusal = this.#refusalOf(witness)
    if (refusal !== undefined) return failure(...refusal)
    if (this.keysOf("prover") !== this.#installedKeys) return undefined
    this.#records.proven.add(witness.header.hash + this.#installedKeys)
    this.provedAt = journal.now
    return undefined
  }

  /** Gives the model's proof system what real programs have: installed keys, a restart, and checks of their inputs. */
  readonly programs = (plain: System): System => {
    const model = aroundWork(plain, (kind, header, proving) => this.#attempt(kind, header, proving))
    const id = firstSystemOf(this.#run.plan)
    const verifyingKeys = () => modelVerifyingKeys(id, this.#installedKeys)
    const check = (parts: ReadonlyArray<Proof>, witnesses: ReadonlyArray<BlockWitness>) =>
      Effect.suspend(() => {
        const keys = this.keysOf(model.mergeWork ? "prover" : "verifier")
        const [reason, retry] = parts.every((part) => isProvenWith(part, id, keys))
          ? witnesses.map((witness) => this.#refusalOf(witness)).find((found) => found !== undefined) ?? []
          : ["a part is not valid", false] as const
        return reason === undefined ? Effect.void : new ProvingFailed({ subject: "a merge", reason, retry: retry! })
      })
    const { append } = model
    return {
      ...model,
      get verifyingKeys() {
        return verifyingKeys()
      },
      merge: (left, right, ...rest) => Effect.andThen(check([left, right], []), model.merge(left, right, ...rest)),
      ...append && {
        append: {
          ...append,
          prove: (before, blocks, ...rest) =>
            Effect.andThen(check([before], blocks.map(({ witness }) => witness)), append.prove(before, blocks, ...rest))
        }
      },
      restart: (part) => Effect.sync(() => void (this.#started[part] = this.#run.journal.now))
    }
  }

  readonly #attempt = Effect.fnUntraced(function*(this: Machines, kind, header, proving) {
    const { journal: { now }, plan } = this.#run
    const { buys = false } = plan.provers[this.#prover]!
    const fails = faultsOf(plan, "WorkFails").some((fault) =>
      hits(fault, this.#prover) && isActive(fault, now) && fault.work === kind &&
      (kind !== "block" || header.number === 1 + Math.floor(fault.at / blockTime))
    )
    if (fails || (buys && suffers(plan, "ServiceDown", this.#prover, now))) return yield* refusal(kind, buys)
    if (buys) yield* order(kind, header && chargeFor(plan, header.number))
    if (header?.number > this.#records.settled) this.#records.paidFor.set(header.hash, header)
    if (buys && header) this.#records.bought.add(header.hash)
    if (header) this.#records.abandoned.delete(header.hash)
    const proof = yield* Effect.onError(
      proving,
      () => Effect.sync(() => header && this.#records.abandoned.add(header.hash))
    )
    if (header) this.#records.finished.add(header.hash)
    return proof
  })

  /** Why the prover makes no proof of a witness, and whether it asks for another attempt. */
  #refusalOf({ data }: BlockWitness): readonly [reason: string, retry: boolean] | undefined {
    if (data === "crashingData" || this.#isWrong("prover", ["crashes"])) return ["the prover panicked", true]
    if (data !== null || this.#isWrong("prover", ["refusesWitnesses"])) return ["the witness is invalid", false]
    return undefined
  }

  #isWrong(part: SystemPart, kinds: ReadonlyArray<ProverFault>): boolean {
    const { journal: { now }, plan } = this.#run
    return faultsOf(plan, "ProverWrong").some((fault) =>
      hits(fault, this.#prover) && kinds.includes(fault.how) && fault.at <= now &&
      (fault.resident ? this.#started[part] : now) < endOf(fault)
    )
  }
}
