import { Effect, Option, Stream } from "effect"
import type { Outbox } from "../../../src/prover/roles/outbox/Outbox.ts"

/** What an outbox has published last. */
export const stateOf = (outbox: Outbox["Service"]) => Effect.map(Stream.runHead(outbox.changes), Option.getOrThrow)

/** What an outbox does about its pending transaction, if it has one. */
export const activityOf = (outbox: Outbox["Service"]) => Effect.map(stateOf(outbox), ({ pending }) => pending?.activity)
