// @module-tag realtime
/** `lignum rpc` over real sockets and in virtual time. The L2 node and the readings of L1 are STAND-INS. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { randomBytes } from "node:crypto"
import { once } from "node:events"
import { request } from "node:http"
import { Readable } from "node:stream"
import { gzipSync } from "node:zlib"
import { maxRequestBytes } from "../../../src/rollup/rpc/RequestBody.ts"
import { call, forkOf, post, trueChain } from "./modelNode.ts"
import { start, test } from "./modelRpc.ts"

const send = (url, options, body = "{}") =>
  Effect.promise(async () => {
    const [answer] = await once(request(url, { method: "POST", ...options }).end(body), "response")
    return `${answer.statusCode} ${Buffer.concat(await Array.fromAsync(answer))}`
  })

const rolledBack = forkOf("a rollback", trueChain, 4, 1_000)

test("the tags follow L1, stand still without it, and cost L1 nothing", function*() {
  const { advance, blockAt, get, l1, node } = yield* start()
  assert.deepStrictEqual(yield* Effect.forEach(["finalized", "safe"], blockAt), [trueChain[6].hash, trueChain[9].hash])
  assert.strictEqual(yield* blockAt("latest"), trueChain.at(-1).hash)
  yield* advance({ finalized: 3, safe: 5 })
  const answers = yield* Effect.replicateEffect(blockAt("safe"), 50, { concurrency: 50 })
  assert.deepStrictEqual(new Set(answers), new Set([trueChain[15].hash]))
  assert.strictEqual(l1.readings, 4)
  assert.notMatch(node.requests.map(({ body }) => body).join(), /finalized|safe/)
  assert.include(yield* get("/metrics"), `lignum_rpc_tag_block{tag="safe"} 15`)
  assert.strictEqual(yield* get("/readyz"), "200 ready\n")

  yield* TestClock.adjust("31 minutes")
  assert.match(yield* get("/readyz"), /^503 .*has not moved for 31 min/)
  yield* advance({ isDown: true })
  yield* TestClock.adjust("1 minute")
  assert.strictEqual(yield* blockAt("finalized"), trueChain[9].hash)
  assert.match(yield* get("/readyz"), /^503 .*have not answered for/)
  yield* advance({ isDown: false })
  assert.strictEqual(yield* get("/readyz"), "200 ready\n")
})

test("a tag fails rather than go back, and works again without a restart", function*() {
  const { advance, blockAt } = yield* start()
  assert.strictEqual(yield* blockAt("safe"), trueChain[9].hash)
  yield* advance({ safe: 2 })
  assert.include(yield* blockAt("safe"), "has already named block 9")
  assert.strictEqual(yield* blockAt("finalized"), trueChain[6].hash)
  yield* advance({ finalized: undefined, safe: undefined })
  assert.include(yield* blockAt("finalized"), "can open no batch")
  yield* advance({ finalized: 4, safe: 4 })
  assert.strictEqual(yield* blockAt("safe"), trueChain[12].hash)
})

test("a rollback or a lag fails only the calls with a tag, also if it happens during the call", function*() {
  const { blockAt, get, node, url } = yield* start()
  node.onCall = ({ method }) => method === "eth_getBalance" && node.follow(rolledBack)
  const batch = [call("eth_getBalance", "0x1", "finalized"), { ...call("eth_sendRawTransaction", "0x02"), id: 2 }]
  for (const _ of ["during the call", "before the call"]) {
    const { json: [tagged, other] } = yield* post(url, batch)
    assert.deepStrictEqual([tagged.error.code, other.result], [-32_002, ["0x02"]])
    assert.include(tagged.error.message, "on another fork")
  }
  assert.lengthOf(node.requests.filter(({ body }) => body.includes("eth_sendRawTransaction")), 2)
  assert.match(yield* get("/readyz"), /^503 .*another fork/)

  node.onCall = () => {}
  node.follow(trueChain.slice(0, 8))
  assert.include(yield* blockAt("safe"), "The node is behind")
  assert.strictEqual(yield* blockAt("finalized"), trueChain[6].hash)
})

test("no answer of another fork leaves, in any order of the answer's bytes, the checks and a fork", function*() {
  const moments = ["first check", "call", "first byte", "last byte", "second check", "never"]
  const logs = call("eth_getLogs", { toBlock: "finalized" })
  const requests = [
    ["/", logs],
    ["/", [logs, { ...call("eth_newFilter", { toBlock: "finalized" }), id: 2 }]],
    ["/settled", logs],
    ["/settled", [logs, call("eth_blockNumber")]]
  ]
  const { node, url } = yield* start()
  for (const [[path, json], moment, size] of requests.flatMap((each) =>
    moments.flatMap((at) => [[each, at, 10], [each, at, 2e5]])
  )) {
    node.follow(trueChain)
    yield* TestClock.adjust("2 seconds")
    const reach = (now) => now === moment && node.follow(rolledBack)
    let hasAnswered = false
    node.onCall = () => reach(hasAnswered ? "second check" : "first check")
    node.intercept = ({ headers }, response, body) => {
      if (!body.includes("eth_getLogs")) return false
      reach("call")
      const replies = [JSON.parse(body)].flat().map(({ id }) => ({ id, result: [randomBytes(size).toHex()] }))
      // As geth does, the node ends its JSON with a newline, and compresses it for a client that asks.
      const text = `${JSON.stringify(Array.isArray(json) ? replies : replies[0])}\n`
      const isCompressed = "accept-encoding" in headers
      const bytes = isCompressed ? gzipSync(text) : Buffer.from(text)
      response.writeHead(200, isCompressed ? { "content-encoding": "gzip" } : {})
      response.write(bytes.subarray(0, 20), () => {
        reach("first byte")
        response.write(bytes.subarray(20), () => {
          reach("last byte")
          hasAnswered = true
          response.end()
        })
      })
      return true
    }
    const [{ error, result }] = [(yield* post(url + path, json)).json].flat()
    if (moment === "never") assert.lengthOf(result[0], 2 * size)
    else assert.deepStrictEqual([result, /another fork/.test(error?.message)], [undefined, true], `${path}, ${moment}`)
  }
})

test("the node gets no form that the proxy has not understood", function*() {
  const { node, url } = yield* start()
  const before = node.requests.length
  const asList = `["2.0","eth_getBlockByNumber",["finalized",false],1]`
  const deep = `{"method":"m","params":${"[".repeat(100)}"safe"${"]".repeat(100)}}`
  for (const path of ["/", "/settled"]) {
    for (const body of [asList, `[${asList}]`, `[[{"params":["safe"]}]]`, `"safe"`, `[1.5,{"p":"safe"}]`, deep]) {
      assert.match(yield* send(url + path, {}, body), /^400 /, body)
    }
  }
  assert.strictEqual(node.requests.length, before)
  // A node that takes the first of two keys would see the tag.
  yield* post(url, `{"id":1,"method":"m","params":["finalized"],"params":[]}`)
  assert.strictEqual(node.requests.at(-1).body, `{"id":1,"method":"m","params":[]}`)
})

test("a filter that would store a tag is refused, and the other calls of its batch go on", function*() {
  const { url } = yield* start()
  const filter = call("eth_newFilter", { fromBlock: "0x0", toBlock: "finalized" })
  const { json } = yield* post(url, [filter, { ...call("eth_getBlockByNumber", "finalized", false), id: 2 }])
  assert.include(json[0].error?.message, "Poll eth_getLogs")
  assert.isDefined(json[1].result.hash)
  assert.include((yield* post(url, filter)).json.error?.message, "Poll eth_getLogs")
})

test("it opens no more of the node than the node does", function*() {
  const { node, url } = yield* start("user:secret@")
  node.intercept = ({ headers, url }, response) => {
    if (url !== "/key") return false
    const allowed = { "access-control-allow-origin": headers.origin ?? "", "location": node.url, "set-cookie": "a" }
    return response.writeHead(headers.authorization === "Bearer own" ? 307 : 401, allowed).end("{}")
  }
  for (const tag of ["latest", "finalized"]) {
    assert.strictEqual((yield* post(url, call("eth_getBalance", "0x1", tag))).status, 401)
  }
  const sent = { "authorization": "Bearer own", "origin": "https://app.example", "content-type": "text/plain" }
  const { headers, status } = yield* post(`${url}/?path=other`, call("m"), { ...sent, "x-forwarded-for": "10.0.0.1" })
  assert.include(node.requests.at(-1).headers, sent)
  assert.notProperty(node.requests.at(-1).headers, "x-forwarded-for")
  const passed = ["access-control-allow-origin", "location", "set-cookie"].map((name) => headers.get(name))
  assert.deepStrictEqual([status, ...passed], [307, "https://app.example", null, null])

  const before = node.requests.length
  const upgrade = { connection: "upgrade", upgrade: "websocket" }
  assert.match(yield* send(url, { headers: { host: "other.example" } }), /^403 .*--host-name/)
  assert.match(yield* send(url, { method: "GET", headers: upgrade }, ""), /^400 .*serves no WebSockets/)
  assert.match(yield* send(`${url}/graphql`, {}), /^404 /)
  assert.match(yield* send(url, { method: "PUT" }), /^405 /)
  assert.match(yield* send(url, { headers: { "content-encoding": "gzip" } }), /^415 /)
  assert.match(yield* send(url, {}, `{"params":['safe']}`), /^400 .*no JSON/)
  assert.match(yield* send(url, {}, Buffer.alloc(maxRequestBytes + 1, " ")), /^413 .*5 MiB/)
  assert.strictEqual(node.requests.length, before)
  // Java's client offers HTTP/2 in this way.
  assert.match(yield* send(url, { headers: { host: "rpc.example", connection: "upgrade", upgrade: "h2c" } }), /^401 /)
})

test("it streams an answer without a tag at the client's pace, and breaks off where the node does", function*() {
  const { node, url } = yield* start()
  let written = 0
  function* endless() {
    for (;;) yield (written++, Buffer.alloc(2 ** 20, "a"))
  }
  let nodeResponse
  node.intercept = (_, response, body) =>
    body.includes("debug_") && Readable.from(endless(), { objectMode: false }).pipe(nodeResponse = response)
  yield* Effect.promise(async () => {
    const sent = request(url, { method: "POST" }).end(JSON.stringify(call("debug_traceBlockByNumber", "latest")))
    const [answer] = await once(sent, "response")
    await new Promise((done) => setTimeout(done, 300))
    assert.isBelow(written, 64)
    nodeResponse.destroy()
    assert.instanceOf(await Array.fromAsync(answer).catch((error) => error), Error)
  })
  node.intercept = (_, response) => response.destroy()
  assert.match(yield* send(url, {}), /^502 .*request to the L2 node has failed/)
})

test("a slow client gets a whole answer from a node that closes its connection at once", function*() {
  const { node, url } = yield* start()
  for (const size of [70_000, 200_000, 3e6]) {
    for (const [tag, length] of [["finalized", ""], ["finalized", `content-length: ${size}\r\n`], ["latest", ""]]) {
      node.intercept = ({ socket }, _, body) =>
        body.includes("debug_") &&
        socket.end(`HTTP/1.1 200 OK\r\nconnection: close\r\n${length}\r\n${"a".repeat(size)}`)
      yield* Effect.promise(async () => {
        const sent = request(url, { method: "POST" }).end(JSON.stringify(call("debug_traceBlockByNumber", tag)))
        const [answer] = await once(sent, "response")
        await new Promise((done) => setTimeout(done, 30))
        assert.lengthOf(Buffer.concat(await Array.fromAsync(answer)), size)
      })
    }
  }
})
