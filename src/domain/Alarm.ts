/**
 * An alarm: a condition that lasts.
 */
import { Schema } from "effect"
import { Condition, cureOf, explainCondition, type Severity, severityOf } from "./Condition.ts"
import { Speaker } from "./conditions/Words.ts"

/** An alarm that is on. */
export class Alarm extends Schema.Class<Alarm>("lignum/Alarm")({
  cause: Condition,
  /** When it began, in milliseconds since 1970. */
  since: Schema.Finite,
  ...Speaker.fields
}) {
  get severity(): Severity {
    return severityOf(this.cause)
  }

  get message(): string {
    return explainCondition(this.cause, this)
  }

  get cure(): string {
    return cureOf(this.cause, this)
  }
}
