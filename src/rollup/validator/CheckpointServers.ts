/**
 * Where a validator's view of L1 looks for old checkpoints, to spare itself the reading of all events.
 *
 * A prover waits for its ledger, because it has no work without one. A validator must not: all others may be gone or
 * empty. So a server that fails counts as one without checkpoints, and the view then reads them from L1's logs.
 */
import { Effect, Stream } from "effect"
import type { HttpClient } from "effect/http"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { failover } from "../../chains/ledger/Failover.ts"
import type { Ledger } from "../../chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import { genesisBatch } from "../../domain/source/Batch.ts"

/** @param join it must have `source` and `validators` */
export const checkpointServers = (join: JoinFile): Effect.Effect<Ledger, never, HttpClient.HttpClient> => {
  const { header } = genesisBatch(join.source!.start, join.rollup.price.floor)
  const lenient = (server: Ledger): Ledger => ({
    ...server,
    genesis: Effect.succeed(header),
    checkpoints: (after) => Stream.catch(server.checkpoints(after), () => Stream.empty)
  })
  const urls = new Set(join.validators!.map(({ url }) => url))
  return Effect.map(Effect.forEach(urls, (url) => Effect.map(RemoteLedger.make(url), lenient)), failover)
}
