/**
 * Asks the validators whether they are behind their chain. L1 shows that only once a third of them are.
 */
import { Effect, Schema } from "effect"
import type { HttpClient } from "effect/http"
import { askJson } from "../../chains/ledger/RemoteLedger.ts"
import type { Condition } from "../../domain/Condition.ts"

const Told = Schema.Struct({ alarms: Schema.Array(Schema.Struct({ code: Schema.String })), sourceLag: Schema.Finite })

const ask = Effect.fnUntraced(
  function*(url: string) {
    const { alarms, sourceLag: lag } = yield* askJson(url, "status", Told)
    const condition: Condition = { _tag: "ValidatorBehind", validator: new URL(url).host, lag }
    return alarms.some(({ code }) => code === "BatchesLate") ? [condition] : []
  },
  Effect.timeout("5 seconds"),
  Effect.orElseSucceed(() => [])
)

/** A validator that does not answer is for `lignum post` to report. */
export const findLaggards = (
  urls: ReadonlyArray<string>
): Effect.Effect<ReadonlyArray<Condition>, never, HttpClient.HttpClient> =>
  Effect.map(Effect.forEach(urls, (url) => ask(url), { concurrency: "unbounded" }), (found) => found.flat())
