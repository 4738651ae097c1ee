/**
 * One host's routes to its dependencies, with the faults of a plan.
 *
 * The signer, the peers, the disk and the proving service are STAND-INS that only answer or fail. The waits, alarms and
 * retries around them are the product's.
 */
import { Effect, Stream } from "effect"
import { L1Unavailable, mapRequests, SignatureMissing } from "../../../../src/chains/l1/L1.ts"
import { LedgerUnavailable } from "../../../../src/chains/ledger/LedgerSource.ts"
import { WriteFailed } from "../../../../src/platform/files/HashedFile.ts"
import { ProvingFailed } from "../../../../src/proofs/ProofSystem.ts"
import { despiteOutages } from "../../../../src/prover/witnesses/LedgerFiles.ts"
import { endOf, isActive } from "../Plan.ts"

const reason = "its route is down"

const fails = ({ at, how, period = 60 }, second, isProbed) => {
  if (how === "flaps") return Math.floor((second - at) / period) % 2 === 0
  return how === "hidden" ? !isProbed : how !== "slow"
}

export class Routes {
  readonly #faults
  readonly #journal

  constructor({ journal, plan }, place: number) {
    this.#faults = plan.faults.filter(({ hosts }) => hosts.includes(place))
    this.#journal = journal
  }

  /** One request. `isProbed` says whether a probe makes such requests, too. */
  pass(dependency, error, isProbed = true) {
    return Effect.suspend(() => {
      const { now } = this.#journal
      const active = this.#faults.filter((fault) => fault.dependency === dependency && isActive(fault, now))
      if (active.length === 0) return Effect.void
      const delay = Math.max(...active.map(({ how }) => ({ hangs: 20_000, slow: 3_000 })[how] ?? 0))
      return Effect.delay(
        active.some((fault) => fails(fault, now, isProbed)) ? Effect.fail(error()) : Effect.void,
        delay
      )
    })
  }

  l1(model) {
    const port = mapRequests(model, (operation, request) => {
      return Effect.andThen(
        this.pass("L1", () => new L1Unavailable({ operation, reason }), operation !== "send"),
        request
      )
    })
    const signer = this.pass("the signer", () => new SignatureMissing({ reason, answered: false }), false)
    const remotely = (sign) => (...call) => Effect.andThen(signer, sign(...call))
    return { ...port, sign: remotely(model.sign), resign: remotely(model.resign), cancel: remotely(model.cancel) }
  }

  ledger(model) {
    const route = this.#toLedger(0, true)
    const breaks = Effect.gen({ self: this }, function*() {
      const faults = this.#faults.filter(({ dependency }) => dependency === "the ledger")
      while (faults.some((fault) => this.#journal.now < endOf(fault))) yield* Effect.delay(route, "5 seconds")
      return yield* Effect.never
    })
    const stream = (open) => (from) => Stream.unwrap(Effect.as(route, Stream.interruptWhen(open(from), breaks)))
    return {
      ...model,
      genesis: Effect.andThen(route, model.genesis),
      witness: (number) => Effect.andThen(route, model.witness(number)),
      blocks: stream(model.blocks),
      checkpoints: stream(model.checkpoints)
    }
  }

  readonly fetchFile = ({ number }) =>
    this.pass("its disk", () => new WriteFailed({ path: "data", reason: "its disk is full" }), false).pipe(
      Effect.andThen(this.#toLedger(number, false)),
      Effect.andThen(Effect.sleep("2 seconds")),
      despiteOutages(`witness file of block ${number}`),
      Effect.as(`witness-${number}`)
    )

  get service() {
    return this.pass(
      "the proving service",
      () => new ProvingFailed({ subject: "a proof", reason, retry: true, byService: true }),
      false
    )
  }

  get probes() {
    const probe = (dependency, condition) => Effect.catch(this.pass(dependency, () => condition), Effect.succeed)
    return {
      "the signer": probe("the signer", { _tag: "SignatureMissing", reason }),
      "its peers": probe("its peers", { _tag: "PeersUnreachable", peers: ["a rival"] })
    }
  }

  #toLedger(number, isProbed) {
    return this.pass("the ledger", () => new LedgerUnavailable({ number, reason }), isProbed)
  }
}
