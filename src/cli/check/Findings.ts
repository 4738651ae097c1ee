/**
 * Runs checks in order, and prints what each one finds, with the sentence of the documents that requires it or with the cure.
 */
import { Console, Effect, Schema } from "effect"
import { type Condition, cureOf, explainCondition, Severity, severityOf } from "../../domain/Condition.ts"
import type { Caution } from "../../prover/checks/Check.ts"

/** What helps to correct a finding. */
const Advice = Schema.Struct({
  /** The sentence of the documents that requires it. */
  rule: Schema.optionalKey(Schema.String),
  /** The code and the severity of a node's condition. */
  code: Schema.optionalKey(Schema.String),
  severity: Schema.optionalKey(Severity),
  /** What to do. */
  cure: Schema.optionalKey(Schema.String)
})

/** Something is missing or wrong. */
export class Finding extends Schema.TaggedError<Finding>()("Finding", {
  problem: Schema.String,
  advice: Advice
}) {
  override get message() {
    return this.problem
  }
}

/** A node's condition as a finding. */
export const findingOf = (condition: Condition) =>
  new Finding({ problem: explainCondition(condition), advice: { code: condition._tag, severity: severityOf(condition), cure: cureOf(condition) } })

/** The check cannot be made. The reason says what it needs. */
export class Unchecked extends Schema.TaggedError<Unchecked>()("Unchecked", { reason: Schema.String }) {}

export interface Check<R = never> {
  /** What is checked, in a few words. */
  readonly subject: string
  /** The subject of an earlier check without which this one makes no sense. */
  readonly needs?: string
  readonly look: Effect.Effect<void, Finding | Unchecked, R>
  /** What the user should know although the check passes. */
  readonly remark?: Effect.Effect<string | undefined> | undefined
  /** What the user should change although the check passes. */
  readonly caution?: Effect.Effect<Caution | undefined> | undefined
}

const Result = Schema.Struct({
  subject: Schema.String,
  result: Schema.Literals(["ok", "missing", "unchecked"]),
  /** What is missing, why it was not checked, or a remark. */
  reason: Schema.optionalKey(Schema.String),
  ...Advice.fields
})
export type Result = typeof Result.Type

const Report = Schema.fromJsonString(Schema.Struct({
  /** The document with the rules. */
  document: Schema.String,
  checks: Schema.Array(Result)
}))

/** At least one check found something. The findings were printed before. */
export class ChecksFailed extends Schema.TaggedError<ChecksFailed>()("ChecksFailed", {
  failed: Schema.Int,
  document: Schema.String,
  /** What to do first. */
  cure: Schema.UndefinedOr(Schema.String)
}) {
  override get message() {
    return `${this.failed === 1 ? "1 check" : `${this.failed} checks`} failed: correct the first one, and check again. The rules are in ${this.document}.` +
      (this.cure === undefined ? "" : `\nFirst: ${this.cure}`)
  }
}

const marks = { ok: "✓", missing: "✗", unchecked: "–" }

const lineOf = ({ cure, reason, result, rule, severity, subject }: Result): string => {
  const mark = result === "ok" && severity === "warning" ? "▲" : marks[result]
  const advice = rule === undefined ? cure : `“${rule}”`
  return `${mark} ${subject}${reason === undefined ? "" : `: ${result === "unchecked" ? "not checked, because " : ""}${reason}`}${
    advice === undefined ? "" : `\n    ${advice}`
  }`
}

const passing = (subject: string, remark: string | undefined, caution: Caution | undefined): Result => {
  if (caution === undefined) return { subject, result: "ok", ...(remark === undefined ? {} : { reason: remark }) }
  const reason = remark === undefined ? caution.problem : `${caution.problem}: ${remark}`
  return { subject, result: "ok", reason, severity: "warning", cure: caution.cure }
}

const examine = <R>(
  { caution = Effect.undefined, look, needs, remark = Effect.undefined, subject }: Check<R>,
  passed: ReadonlySet<string>
): Effect.Effect<Result, never, R> =>
  needs !== undefined && !passed.has(needs)
    ? Effect.succeed({ subject, result: "unchecked", reason: `it needs a correct answer for: ${needs}` })
    : Effect.match(Effect.andThen(look, Effect.all([remark, caution])), {
      onSuccess: (found) => passing(subject, ...found),
      onFailure: (error) =>
        error._tag === "Finding"
          ? { subject, result: "missing", reason: error.problem, ...error.advice }
          : { subject, result: "unchecked", reason: error.reason }
    })

/** Makes the checks one after the other, and returns their results. */
export const examineAll = Effect.fnUntraced(
  function*<R>(checks: ReadonlyArray<Check<R>>, onResult: (result: Result) => Effect.Effect<unknown, never, R> = () => Effect.void) {
    const results: Array<Result> = []
    for (const check of checks) {
      const result = yield* examine(
        check,
        new Set(results.flatMap(({ result, severity, subject }) => result === "ok" || severity === "warning" ? [subject] : []))
      )
      results.push(result)
      yield* onResult(result)
    }
    return results
  }
)

/**
 * Makes the checks and prints each result at once, or all of them as one JSON object. Fails if something is missing.
 *
 * @param document with the rules
 */
export const report = Effect.fnUntraced(function*<R>(document: string, checks: ReadonlyArray<Check<R>>, json: boolean) {
  const results = yield* examineAll(checks, json ? undefined : (result) => Console.log(lineOf(result)))
  if (json) yield* Console.log(yield* Effect.orDie(Schema.encodeEffect(Report)({ document, checks: results })))
  const failed = results.filter(({ result }) => result === "missing")
  if (failed.length > 0) return yield* new ChecksFailed({ failed: failed.length, document, cure: failed[0]!.cure })
})
