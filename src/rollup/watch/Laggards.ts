/**
 * Asks the validators whether they are behind their chain. L1 shows that only once a third of them are.
 */
import { Effect, Schema } from "effect"
import type { HttpClient } from "effect/http"
import { askJson } from "../../chains/ledger/RemoteLedger.ts"
import type { Condition } from "../../domain/Condition.ts"

const Told = Schema.Struct({ alarms: Schema.Array(Schema.Struct({ code: Schema.String })), sourceLag: Schema.Finite })

/**
 * Fetches a validator's `/status`, and returns `ValidatorBehind` if it has `BatchesLate`. Times out after 5 seconds.
 */
const ask = Effect.fnUntraced(
  function*(url: string) {
    const { alarms, sourceLag: lag } = yield* askJson(url, "status", Told)
    const condition: Condition = { _tag: "ValidatorBehind", validator: new URL(url).host, lag }
    return alarms.some(({ code }) => code === "BatchesLate") ? [condition] : []
  },
  Effect.timeout("5 seconds")
)

/**
 * Returns a condition for each validator that is behind. An overloaded one may not answer in time. It then stays as it
 * was `before`, and `lignum post` reports its silence.
 */
export const findLaggards = (
  urls: ReadonlyArray<string>,
  before: ReadonlyArray<Condition> = []
): Effect.Effect<ReadonlyArray<Condition>, never, HttpClient.HttpClient> => {
  const known = (url: string) =>
    before.filter((each) => each._tag === "ValidatorBehind" && each.validator === new URL(url).host)
  const asking = urls.map((url) => Effect.orElseSucceed(ask(url), () => known(url).slice(0, 1)))
  return Effect.map(Effect.all(asking, { concurrency: "unbounded" }), (found) => found.flat())
}
