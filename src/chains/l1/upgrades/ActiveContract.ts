/**
 * Tracks the active `StateUpdate` contract. The validators can replace it (ST-10), and the node follows without a new
 * configuration.
 */
import { Duration, Effect } from "effect"
import type { PublicClient } from "viem"
import { type Address, zeroAddress } from "../../../domain/Hash.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import type { L1Event } from "../logs/Events.ts"
import type { L1Unavailable } from "../L1.ts"
import { findUnansweredCause } from "../Providers.ts"
import { SecondProviderMissing } from "../providers/Provider.ts"
import { activeStateUpdate, predecessorsOf } from "../contracts/Getters.ts"
import { LogsUnusable } from "../viem/Clients.ts"

/** How long the active contract's address is cached. An event of an upgrade invalidates it earlier. */
const addressCacheTtl = Duration.toMillis("10 minutes")

/**
 * Creates a cache of the active `StateUpdate` contract's address, and of its predecessors.
 *
 * @param client compares the answers of all providers, so that a single one cannot choose where this node sends money
 * @param first the contract that the rollup was deployed with
 */
export const makeActiveContractTracker = <E>(
  client: PublicClient,
  { registry, stateUpdate: first }: { readonly registry: Address; readonly stateUpdate: Address },
  ask: <A>(operation: string, request: () => Promise<A>) => Effect.Effect<A, E>
) => {
  /** All contracts that are or were active. Their events are one history. */
  const known = new Set([first])
  let current = first
  let askedAt = Number.NEGATIVE_INFINITY

  /** Whether the last request failed only because no second provider answers. */
  let lacksSecond = false

  const askOf = (one: PublicClient) => activeStateUpdate(one, { registry })

  const find = ask("CheckpointRegistry.stateUpdate", async () => {
    lacksSecond = false
    const found = await askOf(client).catch((error) => {
      lacksSecond = findUnansweredCause(error) instanceof SecondProviderMissing
      throw error
    })
    if (known.has(found) || found === zeroAddress) return found
    for (const each of [found, ...await predecessorsOf(client, { registry, stateUpdate: first }, found)])
      known.add(each)
    return found
  })

  /** The active contract's address, from the cache or from the registry. */
  const present = Effect.gen(function*() {
    const now = yield* uptime
    if (now - askedAt >= addressCacheTtl) {
      current = yield* find
      askedAt = now
    }
    return current
  })

  /**
   * Checks that events are read from the active contract. While a second provider is missing, a single one may confirm
   * the cached address, but cannot change it. Its response is not cached, so no transaction depends on it.
   */
  const checkForReading = (single: PublicClient): Effect.Effect<void, E> =>
    Effect.catch(Effect.asVoid(present), (error) => {
      if (!lacksSecond) return Effect.fail(error)
      const asked = ask("CheckpointRegistry.stateUpdate", () => askOf(single))
      return Effect.flatMap(asked, (found) => found === current ? Effect.void : Effect.fail(error))
    })

  /** The contracts up to the active one, oldest first. */
  let line: ReadonlyArray<Address> = [first]

  /** Finds the contract with the given number of predecessors. */
  const after = Effect.fnUntraced(function*(predecessors: number): Effect.fn.Return<Address, E> {
    if (predecessors === 0) return first
    if (predecessors >= line.length) askedAt = Number.NEGATIVE_INFINITY
    const newest = yield* present
    return yield* ask("CheckpointRegistry.predecessorOf", async () => {
      if (line.at(-1) !== newest) {
        line = [newest, ...await predecessorsOf(client, { registry, stateUpdate: first }, newest)].toReversed()
      }
      return line[predecessors] ??
        Promise.reject(new LogsUnusable("the logs show an upgrade that the registry does not show yet"))
    })
  })

  return {
    present,
    after,
    checkForReading,
    /** Returns the cached address, without a request. */
    last: (): Address => current,
    known: known as ReadonlySet<Address>,
    /** Invalidates the cached address. */
    forget: () => {
      askedAt = Number.NEGATIVE_INFINITY
    },
    /**
     * Reads the active contract again if the events include an upgrade. Returns whether there are new contracts, whose
     * events have not been read. Fails while the providers do not return the successor yet.
     */
    learn: Effect.fnUntraced(function*(events: ReadonlyArray<L1Event>) {
      const named = events.flatMap((event) =>
        event._tag === "SuccessorInstalled" ? [event.predecessor, event.successor] : []
      )
      if (named.length === 0) return false
      const before = known.size
      askedAt = Number.NEGATIVE_INFINITY
      yield* present
      if (!named.every((each) => known.has(each))) {
        const unknown = new LogsUnusable("the logs show a StateUpdate contract that is not active yet")
        return yield* ask("CheckpointRegistry.stateUpdate", () => Promise.reject(unknown))
      }
      return known.size > before
    })
  }
}

export type Office = ReturnType<typeof makeActiveContractTracker<L1Unavailable>>
