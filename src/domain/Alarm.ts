/**
 * An alarm: a condition that lasts.
 */
import { Schema } from "effect"
import { Condition, cureOf, explainCondition, type Severity, severityOf } from "./Condition.ts"
import { withRunbook } from "./conditions/Runbooks.ts"
import { Speaker } from "./conditions/Words.ts"

/** The maximum number of hosts that an alarm's text lists. */
const maxListedHosts = 3

/** Formats host names, like "host a" or "hosts a, b, c and 2 more". It lists at most three. */
const hostsText = (hosts: ReadonlyArray<string>): string => {
  const others = hosts.length > maxListedHosts ? ` and ${hosts.length - maxListedHosts} more` : ""
  return `${hosts.length === 1 ? "host" : "hosts"} ${hosts.slice(0, maxListedHosts).join(", ")}${others}`
}

/** An alarm that is on. */
export class Alarm extends Schema.Class<Alarm>("lignum/Alarm")({
  cause: Condition,
  /** When it began, in milliseconds since 1970. */
  since: Schema.Finite,
  /** In a cluster, the hosts that see it. */
  hosts: Schema.optionalKey(Schema.Array(Schema.String)),
  /** Set if those hosts lack a dependency, and others do all the work that needs it. */
  isCovered: Schema.optionalKey(Schema.Boolean),
  /** Set if the probe of one of those hosts fails, too. */
  isProbed: Schema.optionalKey(Schema.Boolean),
  ...Speaker.fields
}) {
  /** The condition's severity, or "warning" if other hosts do the work of the affected ones. */
  get severity(): Severity {
    return this.isCovered === true ? "warning" : severityOf(this.cause)
  }

  /** Describes the alarm's condition, and in a cluster names the hosts that report it. */
  get message(): string {
    const text = explainCondition(this.cause, this)
    if (this.hosts === undefined) return text
    return `${text} (reported by ${hostsText(this.hosts)}${this.isCovered === true ? "; other hosts do the work" : ""})`
  }

  /**
   * The remedy for the operator, with a pointer to any runbook. If other hosts do the work, it first names the faulty
   * ones.
   */
  get cure(): string {
    const cure = withRunbook(this.cause._tag, cureOf(this.cause, this))
    return this.isCovered === true ? `Look for the fault on the ${hostsText(this.hosts ?? [])} first. ${cure}` : cure
  }
}
