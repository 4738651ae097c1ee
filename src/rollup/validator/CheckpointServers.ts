/**
 * Where a validator's view of L1 fetches old checkpoints, so that it need not read all events.
 *
 * A prover waits for its ledger, because it has no work without one. A validator must not: all others may be gone or
 * empty. So a server that fails counts as one without checkpoints, and the view then reads them from L1's logs.
 */
import { Effect, type Scope, Stream } from "effect"
import type { HttpClient } from "effect/http"
import type { Ledger } from "../../chains/ledger/LedgerSource.ts"
import { followLedger } from "../../chains/ledger/MovingLedger.ts"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import type { RunningJoin } from "../../chains/RunningJoin.ts"
import { genesisBatch } from "../../domain/source/Batch.ts"

/**
 * Returns a ledger that reads checkpoints from all listed validators, and treats one that fails as empty. The rollup
 * must have `source` and `validators`.
 */
export const checkpointServers = (
  { changes, join }: RunningJoin
): Effect.Effect<Ledger, never, HttpClient.HttpClient | Scope.Scope> => {
  const { header } = genesisBatch(join.source!.start, join.rollup.price.floor)
  const lenient = (server: Ledger): Ledger => ({
    ...server,
    genesis: Effect.succeed(header),
    checkpoints: (after) => Stream.catch(server.checkpoints(after), () => Stream.empty)
  })
  const listed = Stream.map(changes, ({ validators = [] }) => validators.map(({ url }) => url).join())
  const urls = Stream.concat(
    Stream.succeed(join.validators!.map(({ url }) => url).join()),
    Stream.filter(listed, Boolean)
  )
  return followLedger(urls, (url) => RemoteLedger.make(url, lenient))
}
