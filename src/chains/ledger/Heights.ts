/**
 * Asks validators which of the chain's blocks a batch has. L1 confirms the batch's hash, but no header states a height.
 * So heights are for people to read, and nothing may be paid or released by them.
 */
import { Duration, Effect, Schema } from "effect"
import type { HttpClient } from "effect/http"
import type { BlockRef } from "../../domain/Block.ts"
import { Batch } from "../../domain/source/Batch.ts"
import type { JoinFile } from "../JoinFile.ts"
import { urlsOf } from "../l1/Providers.ts"
import { askJson, layerHttp } from "./RemoteLedger.ts"
import { askHedged } from "./Hedging.ts"

type Asked<A> = Effect.Effect<A, { readonly reason: string }, HttpClient.HttpClient>

/** The batch that L1 has settled. */
export type Tip = Pick<BlockRef, "hash"> & { readonly number: number }

/** Fetches the L2 height of a batch's last block. Returns `null` if no server has the batch. */
export type HeightOf = (batch: Tip) => Effect.Effect<number | null>

const Page = Schema.Array(Batch)

/** Returns the URLs of the ledger's servers and then of the validators, without duplicates. */
export const serversOf = (
  { ledger, validators = [] }: Pick<JoinFile, "ledger" | "validators">
): ReadonlyArray<string> => {
  return [...new Set([...ledger === undefined ? [] : urlsOf(ledger.url), ...validators.map(({ url }) => url)])]
}

/** Fetches a page of batches from a number on. A server that has started late begins with its oldest. */
export const askBatches = (server: string, from: number): Asked<ReadonlyArray<Batch>> =>
  Effect.timeoutOrElse(askJson(server, `batches?from=${from}`, Page), {
    duration: "5 seconds",
    orElse: () => Effect.fail({ reason: "it does not answer" })
  })

/** Fetches a page of batches from the first server that answers. Each gets a moment before the next one is asked, too. */
export const askBatchesAtAny = (
  servers: ReadonlyArray<string>,
  from: number
): Asked<{ server: string; batches: ReadonlyArray<Batch> }> => {
  const ask = (server: string) => Effect.map(askBatches(server, from), (batches) => ({ server, batches }))
  return Effect.mapError(askHedged(servers, ask, Duration.seconds(1)), (all) => all[0]!)
}

/** Finds the first server that has a batch. Each gets a moment before the next one is asked, too. */
export const findServer = (servers: ReadonlyArray<string>, tip: Tip): Asked<{ server: string; batch: Batch }> => {
  const ask = Effect.fnUntraced(function*(server: string, index: number) {
    yield* Effect.sleep(1_000 * index / servers.length)
    const [batch] = yield* askBatches(server, tip.number)
    return batch?.header.hash === tip.hash
      ? { server, batch }
      : yield* Effect.fail({ reason: `it lacks batch ${tip.number}` })
  })
  return servers.length === 0 ? Effect.fail({ reason: "join.json lists no server" }) : Effect.raceAll(servers.map(ask))
}

/**
 * Fetches the L2 height of a batch's last block from the first server that has the batch. Returns null if none does.
 */
export const askHeight = (
  servers: ReadonlyArray<string>,
  tip: Tip
): Effect.Effect<number | null, never, HttpClient.HttpClient> =>
  Effect.match(findServer(servers, tip), { onSuccess: ({ batch }) => batch.height, onFailure: () => null })

/** Returns a function that fetches a batch's last L2 height from these servers, with its own HTTP client. */
export const heightsFrom = (servers: ReadonlyArray<string>): HeightOf => (tip) => {
  return Effect.provide(askHeight(servers, tip), layerHttp)
}
