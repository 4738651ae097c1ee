/**
 * Sends requests to a rollup's public servers: validators, mirrors and `watch`. Each has a limit of time and of size.
 */
import { Context, Effect, type Layer, type Schema } from "effect"
import { HttpBody, type HttpClient } from "effect/http"
import { JoinFile } from "../JoinFile.ts"
import { askJson, clientOf, layerHttp } from "../ledger/RemoteLedger.ts"
import { type SignedAnnouncement, SignedAnnouncements } from "./Announcement.ts"
import { publicPart } from "./Fields.ts"

export interface RequestFailure {
  readonly reason: string
  readonly isTransient?: boolean
}

/** The HTTP client of these requests. Only a simulation replaces it, because the default enforces the dialling rule. */
export const LinkHttp = Context.Reference<Layer.Layer<HttpClient.HttpClient>>("lignum/LinkHttp", {
  defaultValue: () => layerHttp
})

/**
 * The maximum size of a served `join.json`, enough for 64 validators. A number with millions of digits would block the
 * process for a minute.
 */
const maxJoinBytes = 256 * 1024

/** The maximum size of `/announcements`, enough for the longest announcement of each of 64 validators. */
const maxAnnouncementsBytes = 4 * 1024 * 1024

/** Runs an HTTP request with the `LinkHttp` client, and fails if it takes over 10 seconds. */
const send = <A, E>(request: Effect.Effect<A, E, HttpClient.HttpClient>): Effect.Effect<A, E | RequestFailure> => {
  const orElse = (): Effect.Effect<never, RequestFailure> =>
    Effect.fail({ reason: "it took over 10 seconds", isTransient: true })
  const limited = Effect.timeoutOrElse(request, { duration: "10 seconds", orElse })
  return Effect.flatMap(LinkHttp, (http) => Effect.provide(limited, http))
}

/** Fetches and decodes JSON from the path `name` of a server, within 10 seconds and `maxBytes` (default 256 KiB). */
export const askServer = <A, I>(
  server: string,
  name: string,
  schema: Schema.Codec<A, I>,
  maxBytes: number = maxJoinBytes
): Effect.Effect<A, RequestFailure> => send(askJson(server, name, schema, maxBytes))

/** Fetches the public part of a server's `join.json`. Nothing in it is checked yet. */
export const askJoin = (server: string): Effect.Effect<JoinFile, RequestFailure> =>
  Effect.map(askServer(server, "join.json", JoinFile), publicPart)

/** Fetches the announcements that a server passes on, unchecked. Fails for a server of 0.11.0. */
export const askAnnouncements = (server: string): Effect.Effect<ReadonlyArray<SignedAnnouncement>, RequestFailure> =>
  askServer(server, "announcements", SignedAnnouncements, maxAnnouncementsBytes)

/** Sends an announcement to a validator, and ignores a failure. */
export const postAnnouncement = (server: string, signed: SignedAnnouncement): Effect.Effect<void> =>
  Effect.flatMap(clientOf(server), (client) => client.post("announcements", { body: HttpBody.jsonUnsafe(signed) }))
    .pipe(
      send,
      Effect.ignore
    )
