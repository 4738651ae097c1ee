/**
 * Connects this script to its nodes with lignum's JSON-RPC client, which repeats a request after a transient error.
 */
import { Duration, Effect } from "effect"
import type { HttpClient } from "effect/http"
import { jsonRpc, type Call as NodeCall } from "../../src/rollup/sources/JsonRpc.ts"
import { SourceFault } from "../../src/rollup/sources/Source.ts"
import { type Call, Pruned } from "./opChain.ts"

/** The validator sets the shorter limits, and restarts this script when one passes. */
const within = Duration.minutes(5)

/** A validator shows errors to strangers, so they have the node's name in the place of its URL. */
export const connect = (name: string, url: string): Effect.Effect<NodeCall, never, HttpClient.HttpClient> => {
  const named = ({ code, reason }: SourceFault): SourceFault => new SourceFault({ code, reason: `${name}: ${reason}` })
  return Effect.map(jsonRpc(url), (call): NodeCall => (result, method, params, options) => {
    return Effect.mapError(call(result, method, params, { ...options, within }), named)
  })
}

export const withPromises = (call: NodeCall): Call => (result, method, ...params) => {
  return Effect.runPromise(call(result, method, params))
}

/** Runs a reader of lignum's source `evm`. */
export const runReader = <A>(reading: Effect.Effect<A, SourceFault>): Promise<A> =>
  Effect.runPromise(
    Effect.mapError(reading, ({ code, reason }) => code === "SourcePruned" ? new Pruned(reason) : new Error(reason))
  )
