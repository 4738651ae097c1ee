/**
 * The result of a check that lacks its input. It must not count as passed.
 */
import { Schema } from "effect"

/** The check cannot be made. The reason says what it needs. */
export class Unchecked extends Schema.TaggedError<Unchecked>()("Unchecked", {
  reason: Schema.String,
  /** Set if users' money depends on the answer. The question that stays open, which begins with "whether". */
  unverified: Schema.optionalKey(Schema.String),
  /** What the part of the check that could be made has found. */
  caution: Schema.optional(Schema.Struct({ problem: Schema.String, cure: Schema.String }))
}) {}
