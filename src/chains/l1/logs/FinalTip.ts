/**
 * Finds the last settled L2 block as of an L1 block whose state the providers no longer keep.
 *
 * L1's finalized block is 64 to 95 blocks old, and a provider must keep only 64 states. So the tip is read from a newer
 * state, and the settlements since that block are undone. They must lead from the last older settlement to that tip.
 */
import { Effect, Stream } from "effect"
import type { PublicClient } from "viem"
import type { BlockRef } from "../../../domain/Block.ts"
import type { Address } from "../../../domain/Hash.ts"
import { activeStateUpdate, readOne, stateUpdateGetters } from "../contracts/Getters.ts"
import type { EventKind, L1Event } from "./Events.ts"
import type { L1Unavailable, ReadEvents } from "../L1.ts"
import { recentBlocks } from "../providers/Replies.ts"
import { ask, type Clients } from "../viem/Clients.ts"
import { filteredEvents, latestBlock } from "../viem/Reading.ts"
import { filtersOfKinds } from "./Filters.ts"
import { tipBefore } from "./ScanStart.ts"
import { verifiedPages, makePageSources } from "./VerifiedPages.ts"

/** The last settled L2 block as of an older L1 block, and the contract that had settled it. */
export interface FormerTip {
  readonly stateUpdate: Address
  readonly tip: BlockRef
  /** The L1 block whose state has confirmed it. */
  readonly confirmedAt: number
}

interface FormerTipQuery {
  readonly registry: Address
  /** Default: the contract that was active at that block. */
  readonly stateUpdate: Address | undefined
  readonly block: number
}

const wanted: ReadonlyArray<EventKind> = ["CheckpointRegistered", "SuccessorInstalled", "StateUpdated"]

/** Whether an event registers the genesis checkpoint, whose parent id is zero. */
const isGenesis = (event: L1Event): boolean => {
  return event._tag === "CheckpointRegistered" && BigInt(event.checkpoint.parent) === 0n
}

/**
 * Reconstructs the last settled L2 block as of L1 block `block`, from a newer state and the logs in between. Returns
 * undefined if the `StateUpdate` contract was not deployed or not active yet.
 */
export const formerTip = Effect.fnUntraced(function*(
  { each, reader }: Clients,
  { block, registry, stateUpdate: trusted }: FormerTipQuery
): Effect.fn.Return<FormerTip | undefined, L1Unavailable> {
  const confirmedAt = Math.max((yield* latestBlock(reader)).number - recentBlocks, block + 1)
  if (
    !(yield* ask(
      "eth_getCode",
      () => reader.getCode({ address: trusted ?? registry, blockNumber: BigInt(confirmedAt) })
    ))
  ) {
    return undefined
  }
  const filtered = filteredEvents(reader)

  const ofContract = Effect.fnUntraced(function*(
    stateUpdate: Address
  ): Effect.fn.Return<FormerTip | undefined, L1Unavailable> {
    const tip = yield* ask("StateUpdate.tip", () => readOne(reader, confirmedAt, stateUpdateGetters(stateUpdate).tip))
    const eventsIn = (source: PublicClient): ReadEvents => (from, to, kinds = wanted) =>
      filtered(source, filtersOfKinds([registry, stateUpdate], kinds), { from, to })
    const from = block + 1
    const pages = yield* Stream.runCollect(verifiedPages({
      witnesses: makePageSources(latestBlock(reader), [reader, ...each], eventsIn),
      provesSettlements: true,
      account: undefined,
      opening: (source) => Effect.map(tipBefore(eventsIn(source), 0, from), ({ tip }) => ({ from, tally: { tip } })),
      to: confirmedAt,
      storedAt: (number) => Effect.succeed(number === confirmedAt ? { tip } : {}),
      retries: 2
    }))
    const since = pages.flatMap(({ events }) => events)
    if (since.some(isGenesis)) return undefined
    const installed = since.filter((event) => event._tag === "SuccessorInstalled")
      .find(({ successor }) => successor === stateUpdate)
    if (installed !== undefined) return trusted === undefined ? yield* ofContract(installed.predecessor) : undefined
    return { stateUpdate, confirmedAt, tip: since.find((event) => event._tag === "StateUpdated")?.from ?? tip }
  })

  const readActive = ask("CheckpointRegistry.stateUpdate", () => activeStateUpdate(reader, { registry }, confirmedAt))
  return yield* ofContract(trusted ?? (yield* readActive))
})
