import { Effect, Stream } from "effect"
import { accountPages } from "../../../../src/chains/l1/accounting/AccountPages.ts"
import { withL1Client } from "../../../../src/chains/l1/L1Client.ts"
import { firstBlockSince, openHistory } from "../../../../src/chains/l1/logs/Commands.ts"

/** An account's credits of the last seconds as `lignum rewards` reads them, with the notes of skipped blocks. */
export const readCredits = Effect.fnUntraced(function*(contracts, account, seconds) {
  const history = yield* withL1Client(openHistory(contracts.deployment), contracts)
  const from = yield* firstBlockSince(history, history.latest.timestamp - BigInt(seconds), contracts.deployment.block)
  const pages = yield* Stream.runCollect(accountPages(history, account, { from, to: history.latest.number }))
  return pages.flatMap(({ events }) => events).filter(({ _tag }) => _tag === "Credited" || _tag === "LogsSkipped")
})
