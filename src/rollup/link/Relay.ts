/**
 * Passes on the validators' announcements, and signs a validator's own (LK-1, LK-2).
 *
 * A server that follows the link collects announcements as any reader does. A server with its own `join.json` asks the
 * validators in that file. A validator also sends its announcement to the others, which could not find it after a move.
 */
import { Clock, Effect, Equal, type FileSystem, Layer, Schema, type Scope, Semaphore } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { gzipSync } from "node:zlib"
import { L1Client, openDaemonClient } from "../../chains/l1/L1Client.ts"
import type { ProviderUrls } from "../../chains/l1/Providers.ts"
import { signAnnouncement, SignedAnnouncement, SignedAnnouncements } from "../../chains/link/Announcement.ts"
import {
  AnnouncementBook,
  keysOf,
  resignAfterMillis,
  roundPauseMillis,
  serversInTurn
} from "../../chains/link/AnnouncementBook.ts"
import { followLink } from "../../chains/link/Follower.ts"
import { emptyListing, hasAddresses, type Listing, listingOf } from "../../chains/link/Listing.ts"
import { readOrigin } from "../../chains/link/Origin.ts"
import { askAnnouncements, postAnnouncement } from "../../chains/link/Requests.ts"
import type { RunningJoin } from "../../chains/RunningJoin.ts"
import type { ValidatorKeyPair } from "../../domain/QuorumCertificate.ts"
import { acceptsGzip, refuse } from "../../platform/net/JsonAnswers.ts"
import { superviseLoops } from "../../platform/process/Loops.ts"
import type { Alarms } from "../../platform/telemetry/Alarms.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { requestTurn } from "../../platform/net/UrgentFirst.ts"

export interface RelayOptions {
  /** The path of the program's `join.json`. */
  readonly path: string
  readonly running: RunningJoin
  readonly l1: ProviderUrls
  /** A mirror and `watch` have none, and announce nothing. */
  readonly key?: ValidatorKeyPair | undefined
}

type Routes = Layer.Layer<never, never, HttpRouter.HttpRouter>

/** Returns the URLs of the validators in the program's `join.json`, except the one with its own key. */
const otherValidators = ({ key, running }: RelayOptions): ReadonlyArray<string> =>
  (running.stated.validators ?? []).filter(({ publicKey }) => publicKey !== key?.publicKey).map(({ url }) => url)

/**
 * Asks the validators in the program's own file for their announcements, a few in each round. While any of them
 * answers, the pause doubles up to the time after which they sign again. A change of the file ends the pause.
 */
const collect = Effect.fnUntraced(function*(
  book: AnnouncementBook,
  options: RelayOptions
): Effect.fn.Return<never, never, L1Client> {
  const askOne = (server: string): Effect.Effect<boolean> =>
    Effect.isSuccess(Effect.flatMap(askAnnouncements(server), (offered) => book.add(offered)))
  for (let round = 0, pause = 0;; round++) {
    yield* book.updateSeats([keysOf(options.running.stated)])
    const servers = serversInTurn(otherValidators(options), round)
    const answered = yield* Effect.forEach(servers, askOne, { concurrency: "unbounded" })
    pause = answered.includes(true)
      ? Math.min(Math.max(2 * pause, roundPauseMillis), resignAfterMillis)
      : roundPauseMillis
    const { stated } = options.running
    for (let waited = 0; waited < pause && options.running.stated === stated; waited += roundPauseMillis)
      yield* Effect.sleep(roundPauseMillis)
  }
})

/** Signs the listing while the key is seated: at once after a change, and otherwise every two minutes. */
const announce = Effect.fnUntraced(function*(
  book: AnnouncementBook,
  options: RelayOptions,
  key: ValidatorKeyPair,
  currentListing: () => Listing
): Effect.fn.Return<never> {
  let last: { readonly listing: Listing; readonly at: number } | undefined
  for (;; yield* Effect.sleep("3 seconds")) {
    const listing = currentListing()
    const at = yield* uptime
    const isDue = last === undefined || at - last.at >= resignAfterMillis || !Equal.equals(listing, last.listing)
    if (!isDue || !book.seated.includes(key.publicKey)) continue
    last = { listing, at }
    const signed = signAnnouncement(options.running.join, key, { time: yield* Clock.currentTimeMillis, listing })
    yield* book.add([signed])
    const recipients = hasAddresses(listing) ? otherValidators(options) : []
    yield* Effect.forEach(recipients, (url) => postAnnouncement(url, signed), { concurrency: "unbounded" })
  }
})

const encodeAnnouncements = Schema.encodeSync(Schema.fromJsonString(SignedAnnouncements))

/**
 * Serves `GET /announcements` with the signed announcements that this server holds. Each may list all validators, so
 * only compression keeps the answer from growing with the square of their number.
 */
const passOnRoute = (book: AnnouncementBook): Routes => {
  let held: { readonly signatures: string; readonly json: string; readonly gzip: Uint8Array } | undefined
  const respond = ({ headers }: HttpServerRequest.HttpServerRequest): HttpServerResponse.HttpServerResponse => {
    const signatures = book.announcements.map(({ signature }) => signature).join()
    if (held?.signatures !== signatures) {
      const json = encodeAnnouncements(book.announcements)
      held = { signatures, json, gzip: gzipSync(json) }
    }
    const options = { contentType: "application/json", headers: { vary: "accept-encoding" } }
    return acceptsGzip.test(headers["accept-encoding"] ?? "")
      ? HttpServerResponse.setHeader(HttpServerResponse.uint8Array(held.gzip, options), "content-encoding", "gzip")
      : HttpServerResponse.text(held.json, options)
  }
  return HttpRouter.add("GET", "/announcements", (request) => Effect.map(requestTurn, () => respond(request)))
}

/**
 * Serves `POST /announcements`, to which anyone may send. A pause after each forged or early announcement limits the
 * CPU time that an attacker can use up.
 */
const receiveRoute = (book: AnnouncementBook): Routes => {
  const checking = Semaphore.makeUnsafe(1)
  const check = (signed: SignedAnnouncement): Effect.Effect<unknown> =>
    book.add([signed]).pipe(
      Effect.tap((verdicts) =>
        verdicts.has("forged") || verdicts.has("early") ? Effect.sleep("500 millis") : Effect.void
      ),
      Effect.uninterruptible,
      checking.withPermit
    )
  const receive = HttpServerRequest.schemaBodyJson(SignedAnnouncement).pipe(
    Effect.flatMap(check),
    Effect.as(HttpServerResponse.empty()),
    Effect.orElseSucceed(() => refuse(400, "the body must be one announcement, as GET /announcements lists them"))
  )
  return HttpRouter.add("POST", "/announcements", receive)
}

/**
 * Follows the link, if the file has come from one, and relays until the scope closes. Returns the routes to serve. A
 * rollup without a source relays nothing, and gets no routes.
 */
export const startRelay = Effect.fnUntraced(function*(
  options: RelayOptions
): Effect.fn.Return<Routes, never, Alarms | FileSystem.FileSystem | Scope.Scope> {
  const { key, l1, path, running } = options
  const { join } = running
  const book = new AnnouncementBook(join)
  yield* followLink(path, join, l1, book)
  if (join.source === undefined) return Layer.empty

  // A follower's addresses are only learnt. If it signed them, it would keep dead ones alive.
  const followsLink = yield* Effect.match(readOrigin(path), { onSuccess: Boolean, onFailure: () => true })
  const currentListing = (): Listing => followsLink ? emptyListing : listingOf(running.stated)
  const onL1 = Effect.provideService(L1Client, yield* openDaemonClient(l1, join))
  yield* superviseLoops({
    ...!followsLink && { "announcement-collector": onL1(collect(book, options)) },
    ...key && { announcer: announce(book, options, key, currentListing) }
  })
  return key ? Layer.merge(passOnRoute(book), receiveRoute(book)) : passOnRoute(book)
})
