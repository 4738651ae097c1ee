/**
 * Makes the checks of `lignum check source` while a validator runs, and turns their faults into warnings.
 *
 * Provers need an old witness or a missing part only rarely. Without these checks, an operator would learn that the
 * node lacks them when settlement has stopped. An L2's operator may change its gas limit or rules and not know
 * of lignum, so those limits are alarms, too. Other rules than Ethereum's are none if the rollup has started with them.
 */
import { Effect } from "effect"
import type { Condition } from "../../domain/Condition.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { sourceWarnings } from "../deploy/SourceReview.ts"
import type { Source } from "../sources/Source.ts"
import { checkRules, examineSource, type Expectation, type SourceFinding } from "../sources/SourceCheck.ts"

/** The checks that raise no `SourceUnfit`, because the validator's own work has a more specific alarm for each. */
const coveredSubjects = new Set(["final block", "start", "client", "witnesses"])

/**
 * Converts findings into `SourceUnfit` conditions.
 *
 * @param atStart the remedy for the rules at the rollup's start. Two findings with one remedy are of the same kind.
 */
const conditionsIn = (findings: ReadonlyArray<SourceFinding>, atStart: string | undefined): ReadonlyArray<Condition> =>
  findings.flatMap((finding): ReadonlyArray<Condition> => {
    if (!("cure" in finding) || coveredSubjects.has(finding.subject)) return []
    const isNewRule = finding.subject === "rules" && atStart !== undefined && finding.cure !== atStart
    if (finding.result === "limit" && finding.subject !== "gas limit" && !isNewRule) return []
    return [{ _tag: "SourceUnfit", subject: finding.subject, reason: finding.text, remedy: finding.cure }]
  })

/**
 * Returns the remedy of the rules check at the rollup's first block, or "" if that passes. Undefined if no proof
 * depends on the rules, or the node fails. A node without that block is checked at its final one.
 */
const cureAtStart = Effect.fnUntraced(function*(source: Source, height: number) {
  if (source.evm === undefined || source.witness === undefined) return undefined
  const rulesAt = (at: number) => Effect.flatMap(source.block(at), (block) => checkRules(source.evm!, source, block))
  const rules = yield* Effect.catch(rulesAt(Math.max(height, 1)), () => Effect.flatMap(source.finalHeight, rulesAt))
  return "cure" in rules ? rules.cure : ""
}, Effect.orElseSucceed(() => undefined))

/**
 * Repeats the checks of the L2 node every five minutes, and keeps `SourceUnfit` in step with them. While the node is
 * down, it checks every 30 seconds, and leaves the alarm as it is.
 */
export const keepCheckingSource = Effect.fnUntraced(function*(
  source: Source,
  expected: Expectation,
  newestTerms: () => Pick<Expectation, "blockGas" | "schedule"> = () => ({})
): Effect.fn.Return<never, never, Alarms> {
  const alarms = yield* Alarms
  const examine = Effect.suspend(() => examineSource(source, { ...expected, ...newestTerms() }))
  const logged = new Set<string>()
  let atStart: string | undefined
  while (true) {
    atStart ??= yield* cureAtStart(source, expected.start?.height ?? 0)
    const first = yield* examine
    // One request that times out is no reason to sync a new node.
    const findings = conditionsIn(first, atStart).length === 0 ? first : yield* Effect.delay(examine, "5 seconds")
    // A node that is down has been neither repaired nor replaced.
    const isDown = findings[0]?.result === "fault"
    if (!isDown) yield* alarms.observe("the checks of the node", conditionsIn(findings, atStart))
    const limits = findings.filter(({ result, subject }) => result === "limit" && !logged.has(subject))
    yield* Effect.forEach(sourceWarnings(limits), (line) => Effect.logInfo(line))
    for (const { subject } of limits) logged.add(subject)
    yield* Effect.sleep(isDown ? "30 seconds" : "5 minutes")
  }
})
