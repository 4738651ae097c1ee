/**
 * Gathers the facts of `GET /about`. It never asks L1.
 */
import { Effect, Fiber, Schema, type Scope } from "effect"
import { fingerprintOf, matchFingerprint } from "../../chains/link/Fields.ts"
import { readCurrentDigest } from "../link/PublishedKeys.ts"
import type { Source } from "../sources/Source.ts"
import type { WatchOptions } from "../watch/Watcher.ts"
import type { About } from "./About.ts"

/**
 * Asks the L2 node for its chain id. Returns null if the source is no EVM chain, or the request fails or takes over 2
 * seconds.
 */
const fetchChainId = (source: Source | undefined): Effect.Effect<number | null> =>
  source?.evm === undefined ? Effect.succeed(null) : source.evm(Schema.String, "eth_chainId", [], { once: true }).pipe(
    Effect.map(Number),
    Effect.timeout("2 seconds"),
    Effect.orElseSucceed(() => null)
  )

/** Returns a function from the fingerprint in a visitor's link to the answer. */
export const makeAbout = Effect.fnUntraced(function*(
  { join: first, joinPath, own, running }: WatchOptions
): Effect.fn.Return<(fingerprint: string | undefined) => Effect.Effect<About>, never, Scope.Scope> {
  const scope = yield* Effect.scope
  const cached = yield* Effect.cachedWithTTL(fetchChainId(own?.source), "1 minute")
  const l2ChainId = Effect.flatMap(Effect.forkIn(cached, scope), Fiber.join)
  return Effect.fnUntraced(function*(given: string | undefined): Effect.fn.Return<About> {
    const join = running?.stated ?? first
    const { bond, leaveDelay } = join.rollup.parameters
    const digest = joinPath && readCurrentDigest(joinPath)
    return {
      l2: join.source
        ? { kind: join.source.kind, chainId: yield* l2ChainId, startBlock: join.source.start.height }
        : null,
      bond: `${bond}`,
      leaveDelay: 1_000 * leaveDelay,
      fingerprint: fingerprintOf(join),
      ...digest && { digest },
      isFingerprintValid: given ? matchFingerprint(join, given.toLowerCase().split("-")[0]!) !== undefined : null,
      locates: own === undefined ? null : own.source.findBlock ? "hashes" : "numbers"
    }
  })
})
