/**
 * Serves the probes and the metrics of `lignum rpc`.
 */
import { Duration, Effect, Layer, Result } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { spanText } from "../../domain/SpanText.ts"
import type { Health } from "../../platform/monitor/Health.ts"
import {
  counter,
  type Families,
  formatMetrics,
  gauge,
  metricsType,
  processFamilies
} from "../../platform/monitor/Metrics.ts"
import { probes } from "../../platform/monitor/Probes.ts"
import type { Outcome } from "./RpcProxy.ts"
import type { TagResult } from "./SettledTags.ts"
import type { SettledTag } from "./TaggedRequest.ts"

export interface TagState {
  readonly tag: SettledTag
  readonly height: TagResult<number>
  /** The time of the L1 block that the tag follows, in seconds since 1970. */
  readonly l1Timestamp: bigint | undefined
  /** The milliseconds since L1 and a validator last answered for this tag, and since L1's tag last moved. */
  readonly unreadFor: number
  readonly unmovedFor: number
}

export interface RpcState {
  readonly tags: ReadonlyArray<TagState>
  readonly requests: ReadonlyMap<Outcome, number>
}

const maxUnread = Duration.toMillis("1 minute")

/** How long L1's tag may stand still before it counts as stale. Ethereum's tags move every 6.4 minutes. */
const maxUnmoved = Duration.toMillis("30 minutes")

/** Says why a tag is unknown or may be old. Undefined if it is current. */
const problemOf = ({ height, tag, unmovedFor, unreadFor }: TagState): string | undefined => {
  if (Result.isFailure(height)) return height.failure
  if (unreadFor > maxUnread) {
    return `the tag ${tag} stands still, because L1's providers or the validators have not answered for ` +
      `${spanText(unreadFor)}. See the log of \`lignum rpc\``
  }
  if (unmovedFor <= maxUnmoved) return undefined
  return `the tag ${tag} stands still, because L1's ${tag} block has not moved for ${spanText(unmovedFor)}. ` +
    "Check that L1's providers are in sync"
}

/** Returns the probes' health: not ready, with the reasons, while any tag is unknown or stale. */
export const healthOf = ({ tags }: RpcState): Health => {
  const problems = tags.flatMap((state) => problemOf(state) ?? [])
  return { starting: problems.length === 0 ? undefined : problems.join(". "), alarms: [] }
}

/** Defines a Prometheus gauge with one sample for each tag for which `read` gives a value. */
const gaugeByTag = (help: string, read: (state: TagState) => number | bigint | undefined): Families<RpcState>[string] =>
  gauge(help, ({ tags }) =>
    tags.flatMap((state) => {
      const value = read(state)
      return value === undefined ? [] : [[{ tag: state.tag }, value] as const]
    }))

export const rpcFamilies: Families<RpcState> = {
  lignum_rpc_tag_current: gaugeByTag(
    "Whether a `tag` is known, and follows L1. `/readyz` says why it does not.",
    (state) => Number(problemOf(state) === undefined)
  ),
  lignum_rpc_tag_block: gaugeByTag("The L2 block that a `tag` names.", ({ height }) => Result.getOrUndefined(height)),
  lignum_rpc_l1_block_timestamp_seconds: gaugeByTag(
    "The time of the L1 block that a `tag` follows.",
    ({ l1Timestamp }) => l1Timestamp
  ),
  lignum_rpc_requests_total: counter(
    "JSON-RPC requests, by `outcome`: `passed`, `replaced`, `tag_unknown`, `node_failed` or `refused`.",
    ({ requests }) => Array.from(requests, ([outcome, count]) => [{ outcome }, count])
  )
}

/** Returns the routes of the welcome text, `/metrics` and the health probes. */
export const monitorRoutes = (state: Effect.Effect<RpcState>): Layer.Layer<never, never, HttpRouter.HttpRouter> => {
  const metrics = Effect.flatMap(state, (now) => formatMetrics({ ...rpcFamilies, ...processFamilies }, now))
  const welcome = "lignum rpc: send JSON-RPC by POST, to / or to /settled. /readyz and /metrics show the tags' state.\n"
  return Layer.mergeAll(
    HttpRouter.add("GET", "/", HttpServerResponse.text(welcome)),
    HttpRouter.add("GET", "/settled", HttpServerResponse.text(welcome)),
    HttpRouter.add(
      "GET",
      "/metrics",
      Effect.map(metrics, (text) => HttpServerResponse.text(text, { contentType: metricsType }))
    ),
    probes(Effect.map(state, healthOf))
  )
}
