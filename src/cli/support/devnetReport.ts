/**
 * Ends a devnet's run: prints its report, and fails if an invariant is broken or an outcome is missing.
 */
import { Console, Effect, Runtime, Schema } from "effect"
import { DevnetReport, isSound, type ScenarioReport } from "../../devnet/Report.ts"
import { printLines } from "./output.ts"

/** An invariant is broken. The report names it. */
class InvariantBroken
  extends Schema.TaggedError<InvariantBroken>()("InvariantBroken", { names: Schema.Array(Schema.String) })
{
  override readonly [Runtime.errorExitCode] = 1
  override get message() {
    return `broken invariants: ${
      this.names.join(", ")
    }. This is a defect in lignum: please report it with the data folder.`
  }
}

/** The scenario's outcome was not seen in full. The report lists what was seen. */
class ScenarioFailed
  extends Schema.TaggedError<ScenarioFailed>()("ScenarioFailed", { name: Schema.String, missing: Schema.String })
{
  override readonly [Runtime.errorExitCode] = 1
  override get message() {
    return `${this.name === "tour" ? "the tour" : `scenario ${this.name}`} failed: it did not see ${this.missing}`
  }
}

/** Fails with `ScenarioFailed` if the report lists an expected outcome that was not seen. */
export const requireOutcome = ({ missing, name }: ScenarioReport): Effect.Effect<void, ScenarioFailed> => {
  return missing === null ? Effect.void : Effect.fail(new ScenarioFailed({ name, missing }))
}

/**
 * Prints the report, and fails if an invariant is broken or the scenario is incomplete.
 *
 * @param lines the report as text. Undefined prints it as JSON.
 */
export const printReport = Effect.fnUntraced(function*(
  report: DevnetReport,
  lines: ReadonlyArray<string> | undefined
): Effect.fn.Return<void, InvariantBroken | ScenarioFailed | Schema.SchemaError> {
  if (lines !== undefined) yield* printLines(lines)
  else yield* Console.log(yield* Schema.encodeEffect(Schema.fromJsonString(Schema.toCodecJson(DevnetReport)))(report))
  const broken = Object.entries(report.invariants).flatMap(([name, holds]) => (holds ? [] : [name]))
  if (!isSound(report)) return yield* new InvariantBroken({ names: broken })
  if (report.scenario !== undefined) yield* requireOutcome(report.scenario)
})
