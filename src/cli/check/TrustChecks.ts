/**
 * The checks of `lignum check deployment` that find out which contracts a rollup's bridges trust.
 */
import { Effect, Schema } from "effect"
import { deploymentRules } from "../../chains/l1/contracts/DeploymentCheck.ts"
import type { Address } from "../../domain/Hash.ts"
import type { Caution } from "../../prover/checks/Check.ts"
import { type Doubt, doubtsOf } from "../../rollup/trust/Doubts.ts"
import { type LineageOptions, readLineage } from "../../rollup/trust/Lineage.ts"
import { type Check, Finding, type Result, Unchecked } from "./Findings.ts"
import { transienceOf } from "../../platform/errors/Transient.ts"

const cure = "Audit that contract before you trust the rollup. " +
  "`lignum propose upgrade --resume-at` disowns all earlier contracts."

const unverified: Readonly<Record<Doubt["about"], string>> = {
  creation: "whether a contract was created with an invented block or a hidden verifier",
  line: "whether bridges trust a foreign contract",
  verifierCode: "whether a verifier accepts false proofs"
}

/**
 * Returns the check for one kind of doubt, whose text lists all doubts of that kind. A warning does not hide a skipped
 * check, because the checked party can cause both.
 */
const checkOf = (subject: string, about: Doubt["about"], all: Effect.Effect<ReadonlyArray<Doubt>, Error>): Check => {
  const own = Effect.map(all, (doubts) => doubts.filter((doubt) => doubt.about === about))
  const textIf = (worst: Doubt["level"], doubts: ReadonlyArray<Doubt>): string | undefined =>
    doubts[0]?.level === worst ? doubts.map(({ text }) => text).join("; ") : undefined
  const cautionOf = (doubts: ReadonlyArray<Doubt>): Caution | undefined => {
    const problem = textIf("warning", doubts.filter(({ level }) => level !== "unchecked"))
    return problem === undefined ? undefined : { problem, cure: doubts[0]!.cure ?? cure }
  }
  const finding = (problem: string, cause?: Error): Finding =>
    new Finding({ problem, advice: { rule: deploymentRules[about] }, ...transienceOf(cause) })
  const look = Effect.gen(function*() {
    // A contract can make the reading fail, so that must not pass.
    const doubts = yield* Effect.mapError(own, (error) => finding(error.message, error))
    const problem = textIf("fault", doubts)
    if (problem !== undefined) return yield* finding(problem)
    const caution = cautionOf(doubts)
    const reason = textIf("unchecked", caution ? doubts.filter(({ level }) => level === "unchecked") : doubts)
    if (reason !== undefined) return yield* new Unchecked({ reason, caution, unverified: unverified[about] })
  })
  const remark = Effect.map(Effect.orDie(own), (doubts) => textIf("remark", doubts))
  return { subject, needs: "their code", look, caution: Effect.map(Effect.orDie(own), cautionOf), remark }
}

/**
 * Returns the checks of the contracts' creation, their upgrades and their verifiers' code.
 *
 * @param office the state update contract that the file describes
 */
export const trustChecks = Effect.fnUntraced(function*(
  options: LineageOptions,
  office: Address = options.deployment.stateUpdate
): Effect.fn.Return<ReadonlyArray<Check>> {
  const claims = { deployment: options.deployment, office, systems: options.built.map(({ system }) => system) }
  const doubts = yield* Effect.cached(Effect.map(readLineage(options), (lineage) => doubtsOf(lineage, claims)))
  return [
    checkOf("their creation", "creation", doubts),
    checkOf("the upgrades", "line", doubts),
    checkOf("the verifiers' code", "verifierCode", doubts)
  ]
})

export class ContractsUnverified extends Schema.TaggedError<ContractsUnverified>()("ContractsUnverified", {
  question: Schema.String,
  reason: Schema.String
}) {
  override get message(): string {
    return `the rollup has not passed, because it remains unverified ${this.question}: ${this.reason}`
  }
}

/**
 * Fails if a skipped check has left a question `unverified`, because a script takes exit code 0 to mean that the rollup
 * is trustworthy.
 */
export const expectVerified = (results: ReadonlyArray<Result>): Effect.Effect<void, ContractsUnverified> => {
  const open = results.find(({ unverified }) => unverified !== undefined)
  return open === undefined
    ? Effect.void
    : Effect.fail(new ContractsUnverified({ question: open.unverified!, reason: open.reason! }))
}
