/**
 * The checks of `lignum check deployment` that ask whom a rollup's bridges trust.
 */
import { Effect } from "effect"
import { deploymentRules } from "../../chains/l1/contracts/DeploymentCheck.ts"
import type { Address } from "../../domain/Hash.ts"
import { type Doubt, doubtsOf } from "../../rollup/trust/Doubts.ts"
import { type LineageOptions, readLineage } from "../../rollup/trust/Lineage.ts"
import { type Check, Finding, Unchecked } from "./Findings.ts"

const cure = "Audit that contract before you trust the rollup. " +
  "An upgrade with --resume-at disowns all earlier contracts."

/** The worst doubt decides the result, and the text has all of them. */
const checkOf = (subject: string, about: Doubt["about"], all: Effect.Effect<ReadonlyArray<Doubt>, Error>): Check => {
  const textIf = (worst: Doubt["level"]): Effect.Effect<string | undefined, Error> =>
    Effect.map(all, (doubts) => {
      const own = doubts.filter((doubt) => doubt.about === about)
      return own[0]?.level === worst ? own.map(({ text }) => text).join("; ") : undefined
    })
  const look = Effect.gen(function*() {
    // A contract can make the reading fail, so that must not pass.
    const problem = yield* Effect.catch(textIf("fault"), ({ message }) => Effect.succeed(message))
    if (problem !== undefined) return yield* new Finding({ problem, advice: { rule: deploymentRules[about] } })
    const reason = yield* Effect.orDie(textIf("unchecked"))
    if (reason !== undefined) return yield* new Unchecked({ reason })
  })
  const caution = Effect.orDie(Effect.zipWith(textIf("warning"), all, (problem, doubts) => {
    return problem === undefined ? undefined : { problem, cure: doubts.find((doubt) => doubt.about === about)?.cure ?? cure }
  }))
  return { subject, needs: "their code", look, caution, remark: Effect.orDie(textIf("remark")) }
}

/** @param office the state update that the file describes */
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
