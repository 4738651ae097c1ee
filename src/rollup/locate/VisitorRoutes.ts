/**
 * Serves what applications and visitors ask of a rollup's server: `/open-header`, `/locate` and `/about`.
 *
 * Anyone can ask, from any web site. So all visitors share one reading of L1 for each block tag, whether it succeeds or
 * fails, and they take turns at the validator's L2 node.
 */
import { Cache, Clock, Effect, Fiber, Layer, Schema, type Scope, Semaphore } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { serversOf } from "../../chains/ledger/Heights.ts"
import { blockTags, type HeaderUnavailable, newestOpenHeader } from "../../chains/OpenHeader.ts"
import { Header } from "../../domain/Block.ts"
import { encoderOf, refuse } from "../../platform/net/JsonAnswers.ts"
import { requestTurn } from "../../platform/net/UrgentFirst.ts"
import { redactionFor } from "../watch/PublicStatus.ts"
import type { Status } from "../watch/Status.ts"
import type { WatchOptions } from "../watch/Watcher.ts"
import { makeAbout } from "./DescribeRollup.ts"
import { CannotLocate, locate } from "./Location.ts"
import { parseSubject, subjectForms } from "./Subject.ts"

type BlockTag = typeof blockTags[number]
type OpenHeaders = (blockTag: BlockTag) => Effect.Effect<Header | undefined, HeaderUnavailable>
type Answer = Effect.Effect<HttpServerResponse.HttpServerResponse, never, HttpServerRequest.ParsedSearchParams>

/**
 * The maximum number of visitors whose questions the validator works on at once. Signing and witnesses need the same
 * node.
 */
const maxLocating = 4

const nodeDown = "the validator cannot read the L2 at the moment. Ask again later"

const isBlockTag = Schema.is(Schema.Literals(blockTags))
const encodeHeader = encoderOf(Header)

/** Returns a JSON response that must not be cached. */
const answerJson = (json: unknown): HttpServerResponse.HttpServerResponse =>
  HttpServerResponse.jsonUnsafe(json, { headers: { "cache-control": "no-store" } })

/**
 * Returns a function that reads the newest header that L1 can open at a block tag. All visitors share each reading for
 * `timeToLive` milliseconds. A reading of the latest block also ends when the status shows another settled batch.
 */
const shareOpenHeaders = Effect.fnUntraced(function*(
  { join, running, url }: WatchOptions,
  status: Effect.Effect<Status>,
  timeToLive: number
): Effect.fn.Return<OpenHeaders, never, Scope.Scope> {
  const { chainId, registry } = join
  const lookup = (blockTag: BlockTag): ReturnType<OpenHeaders> =>
    newestOpenHeader({ url, chainId, registry, ledger: serversOf(running?.join ?? join), blockTag })
  const readings = yield* Cache.make({ lookup, capacity: blockTags.length, timeToLive })
  const scope = yield* Effect.scope
  let knownTip: number | undefined
  return Effect.fnUntraced(function*(blockTag: BlockTag) {
    const tip = (yield* status).rollup?.settling.settledBlock
    if (tip !== knownTip) yield* Cache.invalidate(readings, "latest")
    knownTip = tip
    // A client that hangs up must not end the shared reading, or each of its requests would start another.
    return yield* Fiber.join(yield* Effect.forkIn(Cache.get(readings, blockTag), scope))
  })
})

/**
 * Answers `GET /open-header` with the newest header that L1 can open at `blockTag`, by default `finalized`. Answers 503
 * if the read fails.
 */
const answerOpenHeader = (options: WatchOptions, openHeader: OpenHeaders): Answer =>
  Effect.gen(function*() {
    const { blockTag = "finalized" } = yield* HttpServerRequest.ParsedSearchParams
    if (!isBlockTag(blockTag)) return refuse(400, "the parameter `blockTag` must be latest, safe or finalized")
    const header = yield* openHeader(blockTag)
    return answerJson({ blockTag, hash: header?.hash ?? null, header: header ? encodeHeader(header) : null })
  }).pipe(Effect.catch(({ message }) => Effect.succeed(refuse(503, redactionFor(options)(message)))))

/**
 * Answers `GET /locate` with a block's settlement stage, for at most four visitors at once and within 20 seconds. A
 * server that is not a validator always answers 404.
 */
const answerLocate = (options: WatchOptions, openHeader: OpenHeaders, status: Effect.Effect<Status>): Answer => {
  const { join, own } = options
  if (own === undefined) {
    return Effect.succeed(refuse(404, "only a validator can locate a block. Ask one of those in /join.json"))
  }
  const turns = Semaphore.makeUnsafe(maxLocating)
  const fetchBatches = (from: number) =>
    Effect.mapError(own.batchesFrom(from), () => new CannotLocate({ message: "the validator cannot read its batches" }))
  const busy = new CannotLocate({ message: "the validator is busy, or cannot read the L2. Ask again in a minute" })
  return Effect.gen(function*() {
    const { block } = yield* HttpServerRequest.ParsedSearchParams
    const subject = typeof block === "string" ? parseSubject(block) : undefined
    if (subject === undefined) return refuse(400, `the parameter \`block\` must be ${subjectForms}`)
    if ("hash" in subject && own.source.findBlock === undefined) {
      return refuse(400, "this L2 is no EVM chain, so the parameter `block` must be a block's number")
    }
    yield* requestTurn
    const { alarms, isStale, readAt, rollup: summary } = yield* status
    if (summary === null || isStale) return refuse(503, "the validator cannot read L1 at the moment. Ask again later")
    if (alarms.some(({ code }) => code === "SourceDown")) return refuse(503, nodeDown)
    const summaryAge = readAt ? Math.max((yield* Clock.currentTimeMillis) - readAt, 0) : 0
    const sources = { join, summary, summaryAge, alarms, fetchBatches, openHeader, source: own.source }
    return answerJson(yield* turns.withPermit(locate(subject, sources)))
  }).pipe(
    Effect.timeoutOrElse({ duration: "20 seconds", orElse: () => Effect.fail(busy) }),
    Effect.catch(({ isNodeDown, isNotFound, message }) => {
      return Effect.succeed(refuse(isNotFound ? 404 : 503, isNodeDown ? nodeDown : redactionFor(options)(message)))
    })
  )
}

export const visitorPaths: ReadonlyArray<string> = ["/open-header", "/locate", "/about"]

const allowEveryOrigin = Effect.map(HttpServerResponse.setHeader("access-control-allow-origin", "*"))

/**
 * Makes the public routes `/open-header`, `/locate` and `/about`.
 *
 * @param timeToLive for how many milliseconds a reading of L1 is cached
 */
export const makeVisitorRoutes = Effect.fnUntraced(function*(
  options: WatchOptions,
  status: Effect.Effect<Status>,
  timeToLive: number
): Effect.fn.Return<Layer.Layer<never, never, HttpRouter.HttpRouter>, never, Scope.Scope> {
  const openHeader = yield* shareOpenHeaders(options, status, timeToLive)
  const about = yield* makeAbout(options)
  const answerAbout = Effect.flatMap(HttpServerRequest.ParsedSearchParams, ({ fingerprint }) => {
    return Effect.map(about(fingerprint?.toString()), answerJson)
  })
  return Layer.mergeAll(
    HttpRouter.add("GET", "/open-header", allowEveryOrigin(answerOpenHeader(options, openHeader))),
    HttpRouter.add("GET", "/locate", allowEveryOrigin(answerLocate(options, openHeader, status))),
    HttpRouter.add("GET", "/about", allowEveryOrigin(answerAbout))
  )
})
