/**
 * Finds the state update in office. The validators can replace it (ST-10), and the node follows without a new
 * configuration.
 */
import { Duration, Effect } from "effect"
import type { PublicClient } from "viem"
import { type Address, zeroAddress } from "../../../domain/Hash.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import type { L1Event } from "../logs/Events.ts"
import type { L1Unavailable } from "../L1.ts"
import { unansweredIn } from "../Providers.ts"
import { SecondProviderMissing } from "../providers/Provider.ts"
import { activeStateUpdate, predecessorsOf } from "../contracts/Getters.ts"
import { LogsUnusable } from "../viem/Clients.ts"

/** How long an answer is used. Events tell of a successor earlier. */
const lifetime = Duration.toMillis("10 minutes")

/**
 * @param client compares the answers of all providers: one that lies must not choose the contract that this node pays
 *   for
 * @param first the state update that the rollup was deployed with
 */
export const makeOffice = <E>(
  client: PublicClient,
  { registry, stateUpdate: first }: { readonly registry: Address; readonly stateUpdate: Address },
  ask: <A>(operation: string, request: () => Promise<A>) => Effect.Effect<A, E>
) => {
  /** All state updates that are or were in office. Their events are one history. */
  const known = new Set([first])
  let current = first
  let askedAt = Number.NEGATIVE_INFINITY

  /** Whether the last question failed only because no second provider answers. */
  let lacksSecond = false

  const askOf = (one: PublicClient) => activeStateUpdate(one, { registry })

  const find = ask("CheckpointRegistry.stateUpdate", async () => {
    lacksSecond = false
    const found = await askOf(client).catch((error) => {
      lacksSecond = unansweredIn(error) instanceof SecondProviderMissing
      throw error
    })
    if (known.has(found) || found === zeroAddress) return found
    for (const each of [found, ...await predecessorsOf(client, { registry, stateUpdate: first }, found)])
      known.add(each)
    return found
  })

  /** The state update in office. */
  const present = Effect.gen(function*() {
    const now = yield* uptime
    if (now - askedAt >= lifetime) {
      current = yield* find
      askedAt = now
    }
    return current
  })

  /**
   * Makes sure that events are read from the state update in office. While a second provider is missing, one may
   * confirm the last answer, but cannot name another contract. Its word is not kept, so no transaction follows it.
   */
  const checkForReading = (single: PublicClient): Effect.Effect<void, E> =>
    Effect.catch(Effect.asVoid(present), (error) => {
      if (!lacksSecond) return Effect.fail(error)
      const asked = ask("CheckpointRegistry.stateUpdate", () => askOf(single))
      return Effect.flatMap(asked, (found) => found === current ? Effect.void : Effect.fail(error))
    })

  /** The state updates up to the one in office, oldest first. */
  let line: ReadonlyArray<Address> = [first]

  /** The state update that had so many predecessors. */
  const after = Effect.fnUntraced(function*(predecessors: number): Effect.fn.Return<Address, E> {
    if (predecessors === 0) return first
    if (predecessors >= line.length) askedAt = Number.NEGATIVE_INFINITY
    const newest = yield* present
    return yield* ask("CheckpointRegistry.predecessorOf", async () => {
      if (line.at(-1) !== newest) {
        line = [newest, ...await predecessorsOf(client, { registry, stateUpdate: first }, newest)].toReversed()
      }
      return line[predecessors] ?? Promise.reject(new LogsUnusable("an upgrade that events tell of is not active yet"))
    })
  })

  return {
    present,
    after,
    checkForReading,
    /** The last answer. */
    last: (): Address => current,
    known: known as ReadonlySet<Address>,
    /** Makes the next question ask L1 again. */
    forget: () => {
      askedAt = Number.NEGATIVE_INFINITY
    },
    /**
     * Asks again if events tell of a succession. Returns whether there are new state updates, whose events were not
     * asked for. Fails while the providers do not know a successor yet.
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
        const unknown = new LogsUnusable("the contract StateUpdate that events name is not active yet")
        return yield* ask("CheckpointRegistry.stateUpdate", () => Promise.reject(unknown))
      }
      return known.size > before
    })
  }
}

export type Office = ReturnType<typeof makeOffice<L1Unavailable>>
