/** A link's copy, whose servers and L1 are STAND-INS in memory. `Hostile.slow.test.ts` has real ones. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { HttpClient, HttpClientResponse } from "effect/http"
import { TestClock } from "effect/testing"
import { writeFileSync } from "node:fs"
import { concat } from "viem"
import { JoinFile, readJoinFile } from "../../../src/chains/JoinFile.ts"
import { L1Client } from "../../../src/chains/l1/L1Client.ts"
import { signAnnouncement } from "../../../src/chains/link/Announcement.ts"
import { publicPart } from "../../../src/chains/link/Fields.ts"
import { makeRefresh } from "../../../src/chains/link/Follower.ts"
import { emptyListing, keyIdOf } from "../../../src/chains/link/Listing.ts"
import { LinkHttp } from "../../../src/chains/link/Requests.ts"
import { validatorKeys } from "../../../src/laboratory/ModelCertificates.ts"
import { linkOf } from "../../../src/rollup/link/Link.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { joinWith, keys, whole } from "./whole.ts"
import { seatsReader } from "./seats.ts"

export const minute = 60_000
export const start = 100 * minute
const pairs = validatorKeys("link", 3)

/** The link's server has port 1. Its host needs no DNS. */
export const at = (port) => `http://team.example:${port}`

export const fileWith = (changes = {}) => {
  const validators = [{ publicKey: keys[0], url: at(1) }, { publicKey: keys[1], url: at(2) }]
  const file = joinWith({ validators, ledger: { url: at(1) }, bootstrap: [], l1: { confirmations: 8 }, ...changes })
  return Schema.encodeSync(JoinFile)(publicPart(file))
}

/** @param urls the port or the URL of each validator that the listing names, by its seat */
export const announce = (seat, time, { ledgers = [], urls = {} }) => {
  const validators = Object.entries(urls).map(([index, url]) => {
    return { keyId: keyIdOf(keys[index]), url: Number.isInteger(url) ? at(url) : url }
  })
  const { payer, settleWithin } = joinWith()
  const listing = { ...emptyListing, payer, settleWithin, ledgers, validators }
  return signAnnouncement(whole, pairs[seat], { time, listing })
}

/** Defines a test whose body gets a copy on disk, and controls what the servers and L1 answer. */
export const test = (name, body) =>
  it.effect(name, () =>
    Effect.gen(function*() {
      yield* TestClock.setTime(start)
      const path = `${yield* temporaryFolder}/join.json`
      const origin = { link: linkOf(joinWith(), at(1)), zones: ["public"], isConfirmed: true }
      writeFileSync(path, JSON.stringify(fileWith()))
      writeFileSync(path.replace(/json$/, "link"), JSON.stringify(origin))
      const world = {
        path,
        /** The JSON of each route, such as `1/join.json`. */
        answers: { "1/join.json": fileWith() },
        /** The ports that were asked for `join.json`. */
        asked: [],
        /** Runs before each answer. It may return an effect, which delays the answer. */
        onRequest: () => {},
        seated: keys.slice(0, 2),
        seatReads: 0,
        upgradeChecks: 0,
        restart: () => makeRefresh(path, origin),
        copyAfter: (refresh) => Effect.andThen(refresh, readJoinFile(path)),
        ledgersAfter: (refresh) => Effect.map(world.copyAfter(refresh), ({ ledger }) => ledger.url)
      }
      const http = HttpClient.make((request, { pathname, port }) =>
        Effect.gen(function*() {
          if (pathname === "/join.json") world.asked.push(Number(port))
          yield* world.onRequest(port + pathname) ?? Effect.void
          const answer = world.answers[port + pathname]
          return HttpClientResponse.fromWeb(request, Response.json(answer ?? {}, { status: answer ? 200 : 404 }))
        })
      )
      // This L1 has only the validators' keys. It confirms no upgrade, because it is of another chain.
      const reader = {
        ...seatsReader(world),
        getBlockNumber: async () => BigInt(++world.seatReads),
        getChainId: async () => void world.upgradeChecks++,
        readContract: async ({ functionName }) => {
          if (functionName !== "validatorKeys") throw new Error("no such contract")
          return concat(world.seated)
        }
      }
      world.reader = reader
      yield* Effect.gen(() => body(world)).pipe(
        Effect.provideService(LinkHttp, Layer.succeed(HttpClient.HttpClient, http)),
        Effect.provideService(L1Client, { chainId: whole.chainId, urls: [at(9)], reader })
      )
    }).pipe(Effect.provide(NodeServices.layer)))
