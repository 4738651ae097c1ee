/** A network in virtual time, which can give each reader forged, replayed, withheld and future answers. */
import { Clock, Duration, Effect, Random, Schema } from "effect"
import { HttpClient, HttpClientResponse, HttpServerRequest, HttpServerResponse } from "effect/http"
import { signAnnouncement } from "../../../src/chains/link/Announcement.ts"
import { keyIdOf } from "../../../src/chains/link/Listing.ts"
import { TermChanges } from "../../../src/domain/source/Terms.ts"
import { validatorKeys } from "../../../src/laboratory/ModelCertificates.ts"
import { signTerms } from "../../../src/rollup/terms/ValidatorTerms.ts"

export const falseUrl = "http://validator:666"
export const falsePeer = "/dns4/validator/tcp/666"
export const falsePayer = `0x${"9".repeat(40)}`
export const falseTerms = [{ fromBatch: 1, floor: 10n ** 9n, blockGas: 100, blockTime: Duration.seconds(10) }]

const [stranger] = validatorKeys("stranger", 1)
const faults = ["none", "forged", "replayed", "withheld", "future", "traitor"] as const

export class HostileNetwork {
  /** The routes of the server at each port. */
  servers = new Map()
  /** The ports at which the attacker answers, also while the network is honest. */
  captured = new Set([666])
  isHostile = false
  /** How often each fault was played. */
  played = Object.fromEntries(faults.map((name) => [name, 0]))
  #recorded = new Map()
  #forgeries = new Map()

  /**
   * @param team the key of the team's validator. It signs the future announcements, as it would with a wrong clock
   * @param traitor the key of a validator that the attacker controls
   */
  constructor({ file, keys, rollup, team, traitor }) {
    Object.assign(this, { file, keys, rollup, team, traitor })
  }

  /** Signing is slow, so each forgery is made once in a minute. */
  #cached(name, now, make) {
    return this.#forgeries.getOrInsertComputed(`${name} ${Math.floor(now / 60_000)}`, make)
  }

  #falseAnnouncement(key, time) {
    const validators = this.keys.map((publicKey) => ({ keyId: keyIdOf(publicKey), url: falseUrl }))
    const ledgers = Array.from({ length: 16 }, (_, i) => `${falseUrl}/${i}`)
    const listing = { validators, ledgers, peers: [falsePeer], payer: falsePayer }
    return signAnnouncement(this.rollup, key, { time, listing })
  }

  #falseAnswer(fault, path, now) {
    const key = { forged: stranger, future: this.team, traitor: this.traitor }[fault]
    const publicKey = fault === "traitor" ? key.publicKey : this.team.publicKey
    if (path === "/announcements") {
      const time = fault === "future" ? now + 3_600_000 : now
      return [{ ...this.#cached(fault, now, () => this.#falseAnnouncement(key, time)), publicKey }]
    }
    if (path === "/offer") {
      const signer = fault === "traitor" ? key : stranger
      const termsSignature = this.#cached(`terms ${fault}`, 0, () => signTerms(this.rollup, signer, falseTerms))
      return { publicKey, terms: Schema.encodeSync(TermChanges)(falseTerms), termsSignature }
    }
    const validators = [this.traitor, stranger].map((each) => ({ publicKey: each.publicKey, url: falseUrl }))
    return { ...this.file, ledger: { url: falseUrl }, bootstrap: [falsePeer], validators, payer: falsePayer }
  }

  #trueAnswer(request, { pathname, port, search }) {
    const asked = HttpServerRequest.fromClientRequest(request).modify({ url: pathname + search })
    const routes = this.servers.get(Number(port)) ?? Effect.succeed(HttpServerResponse.empty({ status: 502 }))
    return Effect.scoped(routes).pipe(
      Effect.provideService(HttpServerRequest.HttpServerRequest, asked),
      Effect.orElseSucceed(() => HttpServerResponse.empty({ status: 404 }))
    )
  }

  client = HttpClient.make((request, url) =>
    Effect.gen({ self: this }, function*() {
      const path = url.pathname.replace(/^\/\d+/, "")
      const isTarget = ["/announcements", "/join.json", "/offer"].includes(path)
      const isCaptured = this.captured.has(Number(url.port))
      const choices = isCaptured ? ["forged", "replayed", "traitor"] : this.isHostile ? faults : ["none"]
      const fault = isTarget ? yield* Random.choice(choices) : "none"
      const recorded = this.#recorded.getOrInsert(path, [])
      this.played[fault]++
      if (fault === "none") {
        const answer = yield* this.#trueAnswer(request, url)
        if (isTarget && answer.status === 200) recorded.push(answer)
        return HttpServerResponse.toClientResponse(answer, { request })
      }
      if (fault === "replayed" && recorded.length > 0) {
        return HttpServerResponse.toClientResponse(yield* Random.choice(recorded), { request })
      }
      if (fault === "replayed" || fault === "withheld") {
        if (yield* Random.nextBoolean) return yield* Effect.never
        return HttpClientResponse.fromWeb(request, Response.json([]))
      }
      const json = this.#falseAnswer(fault, path, yield* Clock.currentTimeMillis)
      return HttpClientResponse.fromWeb(request, Response.json(json))
    })
  )
}
