/**
 * Finds the final blocks that a wind-down would strand: no block settles after it, so no bridge could open them.
 */
import { Effect, Option, Stream } from "effect"
import type { HttpClient } from "effect/http"
import type { JoinFile } from "../../chains/JoinFile.ts"
import type { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import { readOne, registryGetters, stateUpdateGetters } from "../../chains/l1/contracts/Getters.ts"
import { type L1Client, readL1 } from "../../chains/l1/L1Client.ts"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import { BlockNumber } from "../../domain/Amount.ts"
import { unitOf } from "../../domain/BatchWords.ts"
import type { Address } from "../../domain/Hash.ts"
import { askBatch } from "../posting/BatchCheck.ts"
import { askOffers } from "../validator/PeerOffers.ts"

/** Words that say what is not settled. `null` if no server tells, and undefined if all is settled. */
type Finding = string | null | undefined
type Asking = Effect.fn.Return<Finding, never, HttpClient.HttpClient>

/** Asks the validators whether they have final blocks or batches after the last settled one. */
const askValidators = Effect.fnUntraced(function*(urls: ReadonlyArray<string>, tip: number): Asking {
  const offers = yield* askOffers(urls)
  const batches = yield* Effect.forEach(urls, (url) => askBatch(url, tip), { concurrency: "unbounded" })
  const settled = batches.find((batch) => batch !== undefined)?.height
  const final = Math.max(...offers.flatMap(({ finalHeight }) => finalHeight ?? []))
  if (settled !== undefined && final > settled)
    return `the chain's final blocks ${settled + 1} to ${final} are not settled`
  if (offers.some(({ newest = 0 }) => newest > tip)) return `the batches after ${tip} are not settled`
  return settled === undefined || final < settled ? null : undefined
})

/**
 * Asks a ledger whether it has blocks after the last settled one. Its stream begins with that block, and stays open.
 */
const askLedger = Effect.fnUntraced(function*(url: string, tip: number): Asking {
  const ledger = yield* RemoteLedger.make(url)
  const headers = yield* ledger.blocks(BlockNumber.make(tip)).pipe(
    Stream.take(2),
    Stream.interruptWhen(Effect.sleep("5 seconds")),
    Stream.runCollect,
    Effect.option
  )
  const count = Option.getOrElse(headers, () => []).length
  return count === 0 ? null : count === 1 ? undefined : `the ledger's blocks after ${tip} are not settled`
})

/**
 * Returns a warning if final blocks are not settled, or if no server shows whether they are. Undefined if all are
 * settled.
 */
export const unsettledBlocks = Effect.fnUntraced(function*(
  join: JoinFile,
  stateUpdate: Address
): Effect.fn.Return<string | undefined, L1StepFailed, HttpClient.HttpClient | L1Client> {
  const { head, tip } = yield* readL1("reading the last settled block", async (client) => {
    const registry = registryGetters(join)
    const head = await readOne(client, "latest", registry.record(await readOne(client, "latest", registry.headId)))
    return {
      head: Number(head.number),
      tip: (await readOne(client, "latest", stateUpdateGetters(stateUpdate).tip)).number
    }
  })
  const told = join.source !== undefined
    ? yield* askValidators((join.validators ?? []).map(({ url }) => url), tip)
    : join.ledger === undefined
    ? null
    : yield* askLedger(join.ledger.url, tip)
  const { one } = unitOf(join.source !== undefined)
  const found = told ?? (head > tip ? `L1 has a checkpoint of ${one} ${head}, and has settled only up to ${tip}` : told)
  if (found === undefined) return undefined
  return `${found ?? "no server of the rollup answers, so it is unknown whether its last blocks are settled"}. ` +
    "No block settles after the wind-down, so users can never withdraw what later blocks give them. " +
    "Stop the chain, and keep the rollup's programs and a prover running until the last block is settled"
})
