// @module-tag realtime
/** The API of a node over HTTP. The node's roles run on models of L1 and the ledger. */
import { assert, describe, it } from "@effect/vitest"
import { Context, Duration, Effect, Redacted } from "effect"
import { openApiPort } from "../../../src/prover/api/ApiPort.ts"
import { serveApi } from "../../../src/prover/api/ApiServer.ts"
import { metricsType } from "../../../src/platform/monitor/Metrics.ts"
import { ProverPrice } from "../../../src/domain/Amount.ts"
import { NodeService } from "../../../src/prover/node/NodeService.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { makeOperator } from "../../laboratory/simulation/EagerOperator.ts"
import { simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { hasPromtool, promtool } from "../../support/prometheus.ts"
import { quietly } from "../../laboratory/simulation/virtual.ts"
import { worldOf } from "../../laboratory/simulation/world.ts"
import { ask, readEvents } from "./http.ts"

const alice = simulatedAccount(1)

/** A node that proves a block every half a second, and its API. */
const serve = Effect.fnUntraced(function*(port = 0) {
  const node = yield* makeOperator({
    name: "alice",
    account: alice,
    tick: "200 millis",
    l1Poll: "200 millis",
    settling: { blocksPerUpdate: 2 }
  })
  yield* node.start
  const running = yield* Effect.orDie(Effect.flatMap(node.supervisor, Effect.fromOption))
  const prices: Array<bigint> = []
  const ports = Context.add(node.ports, Alarms, node.alarms)
  const reprice = (price: ProverPrice) => Effect.sync(() => void prices.push(price))
  const service = yield* Effect.provideContext(
    NodeService.make({ account: alice, chainId: 1n }, running, reprice),
    ports
  )
  const token = Redacted.make(new Uint8Array(32).fill(7))
  const opened = yield* openApiPort({ host: "127.0.0.1", port, hostNames: ["prover.example"] })
  yield* serveApi(opened, token).pipe(
    Effect.provideContext(Context.add(Context.merge(ports, node.roles), NodeService, service))
  )
  return { node, url: opened.url, prices, token: Buffer.from(Redacted.value(token)).toString("hex") }
})

const quick = worldOf("api", {
  provers: [alice],
  ledger: { blockTime: Duration.millis(500), length: 40 },
  chain: { slot: Duration.seconds(1), emptyBlocks: Duration.seconds(2) }
})

const numberOf = ({ id }: { readonly id: string }) => Number(id.split("-")[1])

describe("a node's API", () => {
  it.live("a reader that was cut off misses nothing, and gets nothing twice", () =>
    Effect.gen(function*() {
      const { url } = yield* serve()
      const events = `${url}/api/v1/events`
      const read = (...args: Parameters<typeof readEvents>) => Effect.promise(() => readEvents(...args))
      const first = yield* read(events, (all) => all.length === 8)
      assert.deepStrictEqual(first.map(({ event }) => event).filter((event) => event === "state"), ["state"])
      assert.strictEqual(first[0]!.event, "state")
      const next = yield* read(events, (all) => all.length === 8, first[3]!.id)
      assert.deepStrictEqual(next.slice(0, 4), first.slice(4), "what it had not seen, word for word")
      assert.deepStrictEqual(next.map(numberOf), next.map((_, i) => numberOf(first[4]!) + i))
      const [stranger] = yield* read(events, (all) => all.length === 1, "another-3")
      assert.strictEqual(stranger!.event, "state", "events of an earlier process are unknown")
    }).pipe(Effect.provide([quick, quietly])), 60_000)

  it.live("Prometheus reads how far the node has come, and what it has earned", () =>
    Effect.gen(function*() {
      const { url } = yield* serve()
      const page = yield* Effect.promise(() => ask(`${url}/metrics`, {})).pipe(
        Effect.delay("200 millis"),
        Effect.repeat({
          until: ({ text }) => /^prover_settled_block [1-9]/m.test(text) && /^prover_earned_wei_total [1-9]/m.test(text)
        })
      )
      assert.strictEqual(page.type, metricsType)
      assert.match(page.text, /^prover_proofs_total\{kind="block",outcome="made"\} [1-9]/m)
      assert.match(page.text, /^lignum_transactions_total\{kind="update",outcome="done"\} [1-9]/m)
      assert.match(page.text, /^lignum_l1_request_seconds_count [1-9]/m)
      if (hasPromtool) assert.strictEqual(promtool(["check", "metrics"], page.text), "")
    }).pipe(Effect.provide([quick, quietly])), 60_000)

  it.live("reading is free, and actions need the token", () =>
    Effect.gen(function*() {
      const { node, prices, token, url } = yield* serve()
      const get = (path: string, headers = {}) => Effect.promise(() => ask(`${url}${path}`, { headers }))
      const post = (path: string, body: unknown, headers = {}) =>
        Effect.promise(() =>
          ask(`${url}/api/v1${path}`, {
            method: "POST",
            headers: { "content-type": "application/json", ...headers },
            body: JSON.stringify(body)
          })
        )
      yield* Effect.promise(() => readEvents(`${url}/api/v1/events`, (all) => all.length === 1))
      const state = yield* get("/api/v1/state")
      assert.deepStrictEqual(
        [state.status, state.type, JSON.parse(state.text).node.account],
        [200, "application/json", alice]
      )
      for (const path of [
        "/api/v1/rewards",
        "/api/v1/jobs?state=done&most=3",
        "/livez",
        "/readyz",
        "/metrics",
        "/api/v1/openapi.json"
      ]) {
        assert.strictEqual((yield* get(path)).status, 200, path)
      }
      const page = yield* get("/")
      assert.deepStrictEqual([page.status, page.type], [200, "text/html; charset=utf-8"])
      const script = /src="\.(\/[^"]+\.js)"/.exec(page.text)![1]!
      assert.match((yield* get(script)).type, /javascript/)
      assert.strictEqual((yield* get("/..%2f..%2fpackage.json")).status, 404)
      const refused = yield* get("/api/v1/jobs?most=many")
      assert.strictEqual(refused.status, 400)
      assert.match(JSON.parse(refused.text).message, /most/)

      const right = { authorization: `Bearer ${token}` }
      for (const headers of [{}, { authorization: "Bearer 00" }, { authorization: `Bearer ${"0".repeat(64)}` }]) {
        const { status, text } = yield* post("/price", { price: "7" }, headers)
        assert.strictEqual(status, 401)
        assert.match(JSON.parse(text).cure, /api\.token/)
      }
      assert.deepStrictEqual(prices, [])
      assert.strictEqual((yield* post("/price", { price: "7" }, right)).status, 204)
      assert.deepStrictEqual(prices, [7n])
      const refusals = [
        yield* post("/price", { price: "8" }, { ...right, "content-type": "text/plain" }),
        yield* post("/price", { price: "8".repeat(70_000) }, right),
        yield* post("/prize", {}, right),
        yield* get("/%zz"),
        yield* get("/nothing.js"),
        yield* get("/", { host: "evil.example" })
      ]
      assert.deepStrictEqual(refusals.map(({ status }) => status), [415, 413, 404, 404, 404, 403])
      for (const { headers, text } of refusals) {
        assert.hasAllKeys(JSON.parse(text), ["_tag", "message", "cure"])
        assert.containsAllKeys(headers, ["content-security-policy"])
      }
      const unknown = yield* post("/roles/nobody/restart", {}, right)
      assert.strictEqual(unknown.status, 404)
      assert.match(JSON.parse(unknown.text).cure, /settler/)
      assert.strictEqual((yield* post("/roles/settler/restart", {}, right)).status, 202)
      assert.strictEqual((yield* post("/claim", {}, right)).status, 202)

      yield* node.alarms.observe("test", { _tag: "DatabaseUnavailable", reason: "the disk is full" }, { after: 0 })
      yield* Effect.promise(() =>
        readEvents(`${url}/api/v1/events`, (all) => JSON.stringify(all).includes("the disk is full"))
      )
      const ready = yield* get("/readyz", { accept: "application/json" })
      assert.strictEqual(ready.status, 503)
      assert.deepStrictEqual(JSON.parse(ready.text).reasons.map(({ code }: { readonly code: string }) => code), [
        "DatabaseUnavailable"
      ])
      assert.match((yield* get("/readyz")).text, /the disk is full/)
    }).pipe(Effect.provide([quick, quietly])), 60_000)

  it.live("a taken port is named together with the setting", () =>
    Effect.gen(function*() {
      const { url } = yield* serve()
      const { message } = yield* Effect.flip(serve(Number(new URL(url).port)))
      assert.match(message, /^port \d+ is in use: .* `api\.port`/)
    }).pipe(Effect.provide([quick, quietly])), 60_000)

  it.live("a page of another site cannot use the operator's browser to reach it", () =>
    Effect.gen(function*() {
      const { token, url } = yield* serve()
      const { host } = new URL(url)
      const status = (headers: Readonly<Record<string, string>>, method = "GET") =>
        Effect.promise(async () => (await ask(`${url}/livez`, { headers, method })).status)
      assert.strictEqual(
        yield* status({ host: "evil.example" }),
        403,
        "a name that the site made resolve to this machine"
      )
      assert.strictEqual(yield* status({ origin: "http://evil.example" }), 403)
      assert.strictEqual(yield* status({ "sec-fetch-site": "cross-site", "sec-fetch-mode": "no-cors" }), 403)
      assert.strictEqual(yield* status({ host: host.replace("127.0.0.1", "localhost") }), 200)
      assert.strictEqual(yield* status({ origin: `http://${host}` }), 200)
      assert.strictEqual(
        yield* status({ host: "prover.example", origin: "https://prover.example" }),
        200,
        "the page behind the operator's proxy"
      )
      const { status: longer } = yield* Effect.promise(() =>
        ask(`${url}/api/v1/claim`, { method: "POST", headers: { authorization: `Bearer ${token}zz` } })
      )
      assert.strictEqual(longer, 401)
      const { status: asked } = yield* Effect.promise(() =>
        ask(`${url}/api/v1/claim`, {
          method: "POST",
          headers: { authorization: `Bearer ${token}`, origin: "http://evil.example" }
        })
      )
      assert.strictEqual(asked, 403, "not even with the token")
    }).pipe(Effect.provide([quick, quietly])), 60_000)
})
