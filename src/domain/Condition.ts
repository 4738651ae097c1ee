/**
 * The table of conditions that an operator must know of. The node's start, its alarms, `lignum doctor`, `/readyz`, the
 * metrics, the alert rules and `docs/reference/conditions.md` take code, severity, wording and cure from here.
 */
import { type Duration, Record, Runtime, Schema } from "effect"
import { chainConditions } from "./conditions/ChainConditions.ts"
import { canBeOutage } from "./conditions/Dependencies.ts"
import { Flags, type Kind, type Severity } from "./conditions/Kind.ts"
import { postingConditions } from "./conditions/Posting.ts"
import { sendingConditions } from "./conditions/AccountConditions.ts"
import { setupConditions } from "./conditions/SetupConditions.ts"
import { validatingConditions } from "./conditions/Validating.ts"
import { watchingConditions } from "./conditions/Watching.ts"
import { workConditions } from "./conditions/Work.ts"
import { type Speaker, wordsOf } from "./conditions/Words.ts"
import { listenExitCode } from "./ListenFault.ts"

export { Severity } from "./conditions/Kind.ts"

/** The conditions by their codes. A code stays the same while the wording may change. */
export const conditions = {
  ...setupConditions,
  ...workConditions,
  ...chainConditions,
  ...sendingConditions,
  ...postingConditions,
  ...validatingConditions,
  ...watchingConditions
} as const

export type ConditionCode = keyof typeof conditions

type FactsByCode = { readonly [Code in ConditionCode]: (typeof conditions)[Code]["facts"] }

/** A condition with its facts. Its tag is its code. */
export const Condition = Schema.TaggedUnion(Record.map(conditions, ({ facts }) => facts) as FactsByCode)
export type Condition = typeof Condition.Type

/** All codes in the order of the table. */
export const conditionCodes = Object.keys(conditions) as ReadonlyArray<ConditionCode>

/** Looks up a condition's entry in the table, with its severity, message and remedy. */
const kindOf = ({ _tag }: Condition): Kind => conditions[_tag]

/** Returns a condition's severity. For some kinds, its facts decide between "blocking" and "warning". */
export const severityOf = (condition: Condition): Severity => {
  const { blocks, severity } = kindOf(condition)
  if (blocks === undefined) return severity
  return blocks(condition) ? "blocking" : "warning"
}

/** Returns the severities that an alarm can have. An outage of one host is a warning while others do its work. */
export const severitiesOf = (code: ConditionCode): ReadonlyArray<Severity> => {
  const { blocks, severity }: Kind = conditions[code]
  const varies = blocks !== undefined || (severity === "blocking" && canBeOutage(code))
  return varies ? ["warning", "blocking"] : [severity]
}

/**
 * Returns how long a condition must last and how many attempts must fail before it is an alarm, and how long a report
 * of it holds.
 */
export const timesOf = (condition: Condition): Record<"after" | "expires", Duration.Input> & { attempts: number } => {
  const { after = 0, attempts = 1, expires = Infinity } = kindOf(condition)
  return { after, attempts, expires }
}

/** Returns the value that tells apart alarms of one kind that are on at the same time, or "" if there is only one. */
export const subjectOf = (condition: Condition): string => {
  const { about } = kindOf(condition)
  return about === undefined ? "" : String((condition as unknown as Readonly<Record<string, unknown>>)[about])
}

/** Describes a condition in one sentence, without a full stop. */
export const explainCondition = (condition: Condition, speaker: Speaker = {}): string => {
  return kindOf(condition).message(condition, wordsOf(speaker))
}

/** Returns the instruction that tells the operator what to do about a condition. */
export const cureOf = (condition: Condition, speaker: Speaker = {}): string => {
  return kindOf(condition).cure(condition, wordsOf(speaker))
}

/** Returns a condition's remedy for the manual, with the names of its facts in capitals: "Send ether to ACCOUNT." */
export const usualCureOf = (code: ConditionCode): string => {
  const { cure, facts, usualCure }: Kind = conditions[code]
  return usualCure ??
    cure(Record.map(facts, (fact, name) => fact === Flags ? ["--config", "FILE"] : name.toUpperCase()), wordsOf({}))
}

/** The node cannot run, and its operator must act. Only an address to listen on may still come by itself. */
export class NodeUnfit extends Schema.TaggedError<NodeUnfit>()("NodeUnfit", { condition: Condition }) {
  override readonly [Runtime.errorExitCode]: number = this.condition._tag === "PortUnusable"
    ? listenExitCode(this.condition.reason)
    : 2

  /** Another program, a reorg or an outage causes these conditions, and not the configuration. */
  get isTransient(): boolean {
    const { _tag } = this.condition
    return _tag === "PortUnusable" || _tag === "ContractsMissing" || _tag === "L1Unavailable"
  }

  override get message() {
    return `${explainCondition(this.condition)}. ${cureOf(this.condition)}`
  }
}
