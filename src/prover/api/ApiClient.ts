/**
 * Asks a running node through its HTTP API.
 */
import { Effect, Runtime, Schema, Stream } from "effect"
import { HttpApiClient } from "effect/http-api"
import type { BlockNumber } from "../../domain/Amount.ts"
import { innermostReason } from "../../platform/errors/InnermostReason.ts"
import * as PasswordClient from "../../platform/net/PasswordClient.ts"
import { afterChange } from "./afterChange.ts"
import { Api, NotReady } from "./Api.ts"
import type { NodeState, StateChange } from "./NodeState.ts"

/** No node answers at this address. Nothing was changed. */
export class NodeSilent extends Schema.TaggedError<NodeSilent>()("NodeSilent", { url: Schema.String, reason: Schema.String }) {
  override get message() {
    return `no lignum node answers at ${this.url} (${this.reason}): start it with \`lignum node\`, which prints its address, or name another one with --url`
  }
}

/** The node's roles do not run yet. */
class NodeStarting extends Schema.TaggedError<NodeStarting>()("NodeStarting", { url: Schema.String }) {
  override readonly [Runtime.errorExitCode] = 1

  override get message() {
    return `the node is starting: run this again in a few seconds, or see what it waits for at ${this.url}/readyz`
  }
}

/** Makes a client of the node at an address. */
export const connectApi = (url: string) =>
  Effect.map(HttpApiClient.make(Api, { baseUrl: url }), (api) => {
    const { origin } = new URL(url)
    const unanswered = (error: unknown) =>
      error instanceof NotReady ? new NodeStarting({ url: origin }) : new NodeSilent({ url: origin, reason: innermostReason(error) })
    return {
      state: Effect.mapError(api.state(), unanswered),
      /** What the node knows about the update that proved a block. */
      updateOf: (block: BlockNumber) => Effect.mapError(api.update({ params: { block } }), unanswered),
      /** The node's state, then after every change. Ends when the connection does. */
      states: Stream.unwrap(api.events({ headers: {} })).pipe(
        Stream.mapError(unanswered),
        Stream.scan((): NodeState | undefined => undefined, (state, { data, event }) => afterChange(state, { data, event } as StateChange)),
        Stream.filter((state) => state !== undefined)
      )
    }
  }).pipe(Effect.provide(PasswordClient.layer))
