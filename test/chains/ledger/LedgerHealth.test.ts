// @module-tag realtime
import { Clock, Duration, Effect, Schema } from "effect"
import { once } from "node:events"
import { createServer } from "node:http"
import { afterAll, beforeAll, expect, it } from "vitest"
import { fetchLedgerHealth } from "../../../src/chains/ledger/LedgerHealth.ts"
import { Header } from "../../../src/domain/Block.ts"
import { genesisBatch } from "../../../src/domain/source/Batch.ts"

const hash = `0x${"1".repeat(64)}`
const genesis = Schema.encodeSync(Header)(genesisBatch({ height: 0, hash, stateRoot: hash, timestamp: 0n }, 1n).header)

const status = {
  alarms: [{ code: "BackupSkipped" }],
  isStale: false,
  rollup: { progress: { dueIn: -7 } },
  validator: { newestBatch: 9 }
}

/** The first segment of a path names the server. Any other path has the status 404. */
const answers = {
  "/healthy/status": status,
  "/healthy/genesis": genesis,
  "/stale/status": { ...status, isStale: true },
  "/starting/status": { alarms: [], isStale: false, rollup: null },
  "/sourceless/status": { ...status, alarms: [...status.alarms, { code: "SourceDown" }] },
  "/mirror/genesis": genesis,
  "/foreign/genesis": {}
}

const server = createServer(({ url }, response) => {
  response.writeHead(url in answers ? 200 : 404).end(JSON.stringify(answers[url]))
})
beforeAll(() => once(server.listen(0, "127.0.0.1"), "listening"))
afterAll(() => server.close().closeAllConnections())

/** Fetches the health under a clock whose sleeps end as `sleep` says. Resolves to "failed" at a failure. */
const fetchHealth = (names, hasSource, sleep) => {
  const servers = names.map((name) => `http://127.0.0.1:${server.address().port}/${name}`)
  const fetching = Effect.orElseSucceed(fetchLedgerHealth(servers, hasSource), () => "failed")
  return Effect.runPromise(Clock.clockWith((real) => {
    const clock = Object.assign(Object.create(real), { sleep: (duration) => sleep(Duration.toMillis(duration)) })
    return Effect.provideService(fetching, Clock.Clock, clock)
  }))
}

const skipStagger = (millis) => millis <= 2_000 ? Effect.void : Effect.never
const healthy = { isSourceDown: false, newestBatch: 9, dueIn: -7 }

it.each([
  ["a validator", ["healthy"], true, healthy],
  ["a validator with a stale view of L1 has no due time", ["stale"], true, { isSourceDown: false, newestBatch: 9 }],
  ["a server that has not read L1 yet", ["starting"], true, { isSourceDown: false }],
  ["a server without a status has no details", ["mirror"], true, {}],
  ["a sequencer's ledger has no details", ["healthy"], false, {}],
  ["several validators is that of one that reads the L2", ["sourceless", "gone", "healthy"], true, healthy],
  ["validators of which none reads the L2", ["gone", "sourceless"], true, { ...healthy, isSourceDown: true }],
  ["servers that are no ledgers is unknown", ["gone", "foreign"], true, "failed"]
])("the health of %s", async (_, names, hasSource, expected) => {
  expect(await fetchHealth(names, hasSource, skipStagger)).toEqual(expected)
})

it.each([
  [3, [500, 1_000]],
  [5, [400, 800, 1_200, 1_600]]
])("%i servers are asked half a second apart, and all within two seconds", async (count, expected) => {
  const delays = []
  const holdOthers = (millis) => millis === 0 ? Effect.void : (delays.push(millis), Effect.never)
  expect(await fetchHealth(Array(count).fill("mirror"), false, holdOthers)).toEqual({})
  expect(delays.filter((millis) => millis < 5_000)).toEqual(expected)
})
