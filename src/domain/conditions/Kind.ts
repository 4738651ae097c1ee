/**
 * The form of a row in the table of conditions.
 */
import { type Duration, Schema } from "effect"
import type { Words } from "./Words.ts"

/**
 * What a condition does to the node:
 * - `fatal`: waiting cannot cure it, so the node does not start
 * - `blocking`: the node cannot prove or cannot settle
 * - `warning`: the node works, but the operator should act
 */
export const Severity = Schema.Literals(["fatal", "blocking", "warning"])
export type Severity = typeof Severity.Type

type Span = `${number} ${Duration.Unit}`

/** A row of the table. */
export interface Kind<Facts extends Schema.Struct.Fields = Schema.Struct.Fields> {
  readonly severity: Severity
  /** The condition in general, as a sentence for the documents. */
  readonly meaning: string
  /** How long a source must see the condition before it is an alarm. Default: it is an alarm at once. */
  readonly after?: Span
  /** How many attempts must fail meanwhile, if the source sees the condition by attempts. */
  readonly attempts?: number
  /** How long a report holds unless its source repeats it. Default: until the source reports otherwise. */
  readonly expires?: Span
  readonly facts: Facts
  /** The fact that tells apart alarms of this kind that are on at the same time. Without it, there is one at a time. */
  readonly about?: string
  /** Whether the facts stop or endanger settlement, if that varies. `severity` is then only the usual one. */
  blocks?(facts: Schema.Struct.Type<Facts>): boolean
  /** Says in one sentence, without a full stop, what is the matter now. */
  message(facts: Schema.Struct.Type<Facts>, words: Words): string
  /** Tells the operator what to do. Commands are in backticks. */
  cure(facts: Schema.Struct.Type<Facts>, words: Words): string
  /** The cure for the documents, if it depends on the facts. */
  readonly usualCure?: string
}

/** Declares a row of the table of conditions. It only infers the type of the facts. */
export const kind = <const Facts extends Schema.Struct.Fields>(
  row: Kind<Facts> & { readonly about?: keyof Facts }
): Kind<Facts> => row

/** The flags that name the node's configuration, for the command in a cure. */
export const Flags = Schema.Array(Schema.String)
