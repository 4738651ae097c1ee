/**
 * Checks a deployed rollup for unsafe values. The team's check fails on one, because the team can fix it in one step. A
 * prover gets a warning, because it cannot fix the value and loses nothing by it.
 */
import { Effect, type FileSystem } from "effect"
import { type JoinFile, readJoinFile } from "../../chains/JoinFile.ts"
import { whyNotUltraHonk } from "../../domain/BuiltInSystems.ts"
import { batchCapOf } from "../../domain/source/BatchCap.ts"
import { firstRulesOf, type TermChange, termsAt } from "../../domain/source/Terms.ts"
import type { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { batchAboveCap } from "../../rollup/config/CapWords.ts"
import { incentiveRisks, type Risk, sequencerRisks } from "../../rollup/config/Incentives.ts"
import { readTermsIfAny, termsBeside } from "../../rollup/terms/TermsFile.ts"
import { type Check, Finding, Unchecked } from "./Findings.ts"

type Unsafe = Omit<Risk, "values">

/** Returns a check for an unsafe value, which fails if `mustCure` is set, and otherwise passes with a warning. */
export const riskCheck = ({ cure, problem, subject }: Unsafe, mustCure: boolean): Check =>
  mustCure
    ? { subject, look: new Finding({ problem, advice: { cure } }) }
    : { subject, look: Effect.void, caution: Effect.succeed({ problem, cure }) }

/**
 * Yields the unsafe values of a rollup that settles an existing chain: its incentives, and a batch size above the gas
 * cap.
 */
function* sourceRisks(join: JoinFile, terms: TermChange, maxBlockGas: number | undefined): Generator<Unsafe> {
  yield* incentiveRisks(join.rollup.parameters, terms)
  const cap = batchCapOf(join.source, maxBlockGas)
  if (terms.blockGas <= cap) return
  const { cure, text } = batchAboveCap(terms.blockGas, cap)
  yield { subject: "the size of batches", problem: text, cure }
}

/** Returns a risk for each of the rollup's proof systems that `whyNotUltraHonk` objects to on its chain. */
const systemRisks = ({ chainId, proofSystems }: JoinFile): ReadonlyArray<Unsafe> =>
  Object.keys(proofSystems).flatMap((system) => whyNotUltraHonk(system, chainId) ?? []).map((problem) => {
    const cure = "The team names another proving-key folder in `proofSystems`, and runs `lignum propose upgrade`."
    return { subject: "the proof system", problem, cure }
  })

export interface RiskOptions {
  readonly asProver: boolean
  /** The proving-key folder's cap on a batch's gas. */
  readonly maxBlockGas: number | undefined
}

/**
 * Returns a check for each unsafe value. It reads the newest terms and the parameters in `join.json`, because
 * `rollup.json` may be a draft.
 */
export const riskChecks = Effect.fnUntraced(
  function*(
    file: string,
    { asProver, maxBlockGas }: RiskOptions
  ): Effect.fn.Return<ReadonlyArray<Check>, ConfigurationUnusable, FileSystem.FileSystem> {
    const join = yield* Effect.orElseSucceed(readJoinFile(file), () => undefined)
    if (join === undefined) return []
    const { parameters, price } = join.rollup
    const changes = yield* readTermsIfAny(termsBeside(file), join)
    const terms = termsAt(firstRulesOf(join), changes, Infinity)
    // Provers need no terms.json, so they usually see the terms of the deployment.
    const hint = changes.length > 0 ? "" : " If the team has changed the terms, put its terms.json beside join.json."
    const ofTerms = join.source === undefined
      ? sequencerRisks(parameters, terms, price.backlogStep > 0n)
      : Array.from(sourceRisks(join, terms, maxBlockGas), (risk) => ({ ...risk, cure: risk.cure + hint }))
    return [...ofTerms, ...systemRisks(join)].map((risk) => riskCheck(risk, !asProver))
  },
  Effect.catch(({ message }) =>
    Effect.succeed([{ subject: "the incentives", look: new Unchecked({ reason: message }) }])
  )
)
