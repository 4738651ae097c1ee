/**
 * The result of a check that has nothing to look at. It must not count as passed.
 */
import { Schema } from "effect"

/** The check cannot be made. The reason says what it needs. */
export class Unchecked extends Schema.TaggedError<Unchecked>()("Unchecked", { reason: Schema.String }) {}
