/**
 * Starts the server of `lignum rpc`: one loop for each tag reads L1, and clients get their answers from the L2 node.
 */
import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import { Deferred, Effect, Result, Schedule, type Scope } from "effect"
import { HttpRouter } from "effect/http"
import type { Address, ListenFailed } from "../../platform/net/SecureSocket.ts"
import { useLittleMemory } from "../../platform/process/Memory.ts"
import { retryForever } from "../../platform/telemetry/Retry.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { evmSource } from "../sources/Evm.ts"
import { NodeRelay } from "./NodeRelay.ts"
import type { OpenHeaderReading } from "./OpenHeaderFollower.ts"
import { monitorRoutes, type RpcState, type TagState } from "./RpcMonitor.ts"
import { type Outcome, outcomes, RpcProxy } from "./RpcProxy.ts"
import { listenRpc } from "./RpcServer.ts"
import { SettledTags } from "./SettledTags.ts"
import { type SettledTag, settledTags } from "./TaggedRequest.ts"

export interface RpcOptions {
  readonly nodeUrl: URL
  readonly readOpenHeader: (
    tag: SettledTag,
    previous: OpenHeaderReading | undefined
  ) => Effect.Effect<OpenHeaderReading, unknown>
  readonly listen: Address
  readonly hostNames: ReadonlyArray<string>
}

/** The interval at which L1 is polled: one L1 block. */
const pollInterval = "12 seconds"

/**
 * How long the start waits for L1. Without L1, the calls that have no tag still work. It exceeds the wait for silent
 * validators, after which a kept header serves.
 */
const firstReadingTimeout = "15 seconds"

/** Keeps one tag's reading current until the scope closes. Returns the tag's state for the probes and the metrics. */
const followTag = Effect.fnUntraced(function*(
  { readOpenHeader }: RpcOptions,
  tags: SettledTags,
  tag: SettledTag
): Effect.fn.Return<Effect.Effect<TagState>, never, Scope.Scope> {
  const hasRead = yield* Deferred.make<void>()
  let reading: OpenHeaderReading | undefined
  let readAt = yield* uptime
  let movedAt = readAt
  const poll = Effect.gen(function*() {
    const next = yield* readOpenHeader(tag, reading)
    if (next !== reading) movedAt = yield* uptime
    reading = next
    tags.onReading(tag, next)
    yield* Deferred.succeed(hasRead, undefined)
    // The tag stands still at a kept header, and the validators are asked again.
    if (next.unavailable !== undefined) return yield* next.unavailable
    readAt = yield* uptime
  })
  yield* Effect.sandbox(poll).pipe(
    retryForever({
      what: `read what L1's ${tag} block has settled`,
      pause: { first: "1 second", longest: pollInterval },
      reportAfter: "5 seconds"
    }),
    Effect.repeat(Schedule.spaced(pollInterval)),
    Effect.forkScoped
  )
  yield* Effect.timeoutOption(Deferred.await(hasRead), firstReadingTimeout)
  return Effect.gen(function*() {
    const height = Result.map(yield* Effect.promise(() => tags.resolve(tag)), (block) => block.height)
    const now = yield* uptime
    const l1Timestamp = tags.readingOf(tag)?.l1Block.timestamp
    return { tag, height, l1Timestamp, unreadFor: now - readAt, unmovedFor: now - movedAt }
  })
})

/** Serves until the scope closes. Returns the server's URL, and its state. */
export const startRpc = Effect.fnUntraced(function*(
  options: RpcOptions
): Effect.fn.Return<{ readonly url: string; readonly state: Effect.Effect<RpcState> }, ListenFailed, Scope.Scope> {
  yield* useLittleMemory
  const scope = yield* Effect.scope
  const node = new NodeRelay(options.nodeUrl)
  yield* Effect.addFinalizer(() => Effect.promise(() => node.close()))
  const tags = new SettledTags(evmSource(node.call, {}), yield* Effect.context<never>())
  const tagStates = yield* Effect.forEach(settledTags, (tag) => followTag(options, tags, tag), { concurrency: 2 })
  const requests = new Map<Outcome, number>(outcomes.map((outcome) => [outcome, 0]))
  const state = Effect.map(Effect.all(tagStates, { concurrency: 2 }), (states) => ({ tags: states, requests }))

  const proxy = new RpcProxy(node, tags)
  const monitor = yield* NodeHttpServer.makeHandler(yield* HttpRouter.toHttpEffect(monitorRoutes(state)), { scope })
  const onOutcome = (outcome: Outcome): void => void requests.set(outcome, requests.get(outcome)! + 1)
  const url = yield* listenRpc({ proxy, monitor, hostNames: options.hostNames, onOutcome }, options.listen)
  return { url, state }
})
