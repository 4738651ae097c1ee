/**
 * Tells the code that writes a log line, an error or an alarm which program it is part of.
 */
import { Context, Effect } from "effect"
import { type Unit, unitOf } from "../../domain/BatchWords.ts"
import type { Speaker } from "../../domain/conditions/Words.ts"

export const CurrentSpeaker = Context.Reference<Speaker>("lignum/CurrentSpeaker", { defaultValue: () => ({}) })

/** The noun for the ledger's unit in messages: "batch" for a rollup with a source, else "block". */
export const currentBlockNoun: Effect.Effect<Unit> = Effect.map(CurrentSpeaker, ({ hasSource }) => unitOf(hasSource))
