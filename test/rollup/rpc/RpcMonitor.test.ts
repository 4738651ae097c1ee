import { Effect, Record, Result } from "effect"
import { HttpRouter } from "effect/http"
import { expect, it, onTestFinished } from "vitest"
import { healthOf, monitorRoutes, rpcFamilies } from "../../../src/rollup/rpc/RpcMonitor.ts"

const finalized = { tag: "finalized", height: Result.succeed(6), l1Timestamp: 1_200n, unreadFor: 0, unmovedFor: 0 }
const safe = { ...finalized, tag: "safe", height: Result.succeed(9), l1Timestamp: 1_584n }

const unread = (span) =>
  `the tag safe stands still, because L1's providers or the validators have not answered for ${span}. ` +
  "See the log of `lignum rpc`"
const unmoved = "the tag safe stands still, because L1's safe block has not moved for 30 min. " +
  "Check that L1's providers are in sync"

it.each([
  ["ready one minute after its last reading", { unreadFor: 60_000 }, undefined],
  ["stale after more than one minute without a reading", { unreadFor: 60_001 }, unread("60 s")],
  ["ready 30 minutes after L1's tag has moved", { unmovedFor: 1_800_000 }, undefined],
  ["stale once L1's tag has not moved for longer", { unmovedFor: 1_800_001 }, unmoved],
  ["blamed on the providers if it is both unread and unmoved", { unreadFor: 3e5, unmovedFor: 4e6 }, unread("5 min")],
  ["explained by its failure if it is unknown", { height: Result.fail("a fork"), unreadFor: 3e5 }, "a fork"]
])("a tag is %s", (_, changes, starting) => {
  const state = { tags: [finalized, { ...safe, ...changes }] }
  expect(healthOf(state)).toEqual({ starting, alarms: [] })
  expect(rpcFamilies.lignum_rpc_tag_current.read(state)).toEqual([
    [{ tag: "finalized" }, 1],
    [{ tag: "safe" }, starting === undefined ? 1 : 0]
  ])
})

it("the probe names the problem of each tag", () => {
  const tags = [{ ...finalized, height: Result.fail("a fork") }, { ...safe, unmovedFor: 1_800_001 }]
  expect(healthOf({ tags }).starting).toBe(`a fork. ${unmoved}`)
})

it("the metrics have a sample for block 0, and no block or time for an unknown tag", () => {
  const unknown = { ...safe, height: Result.fail("not read"), l1Timestamp: undefined }
  const tags = [{ ...finalized, height: Result.succeed(0) }, unknown]
  const state = { tags, requests: new Map([["passed", 5], ["refused", 0]]) }
  expect(Record.map(rpcFamilies, ({ read }) => read(state))).toEqual({
    lignum_rpc_tag_current: [[{ tag: "finalized" }, 1], [{ tag: "safe" }, 0]],
    lignum_rpc_tag_block: [[{ tag: "finalized" }, 0]],
    lignum_rpc_l1_block_timestamp_seconds: [[{ tag: "finalized" }, 1_200n]],
    lignum_rpc_requests_total: [[{ outcome: "passed" }, 5], [{ outcome: "refused" }, 0]]
  })
})

it("the routes have a welcome at both paths, the metrics with their descriptions, and the probes", async () => {
  const state = { tags: [{ ...safe, unmovedFor: 1_800_001 }], requests: new Map([["passed", 5]]) }
  const { dispose, handler } = HttpRouter.toWebHandler(monitorRoutes(Effect.succeed(state)), { disableLogger: true })
  onTestFinished(dispose)
  const get = async (path) => {
    const response = await handler(new Request(`http://localhost${path}`))
    return { status: response.status, type: response.headers.get("content-type"), text: await response.text() }
  }
  const welcome = { status: 200, text: expect.stringContaining("send JSON-RPC by POST, to / or to /settled") }
  expect([await get("/"), await get("/settled")]).toMatchObject([welcome, welcome])
  expect(await get("/readyz")).toMatchObject({ status: 503, text: `${unmoved}\n` })
  const { text, type } = await get("/metrics")
  expect(type).toBe("text/plain; version=0.0.4; charset=utf-8")
  expect(text).toContain(`lignum_rpc_requests_total{outcome="passed"} 5`)
  expect(text.match(/(?<=^# HELP )lignum_rpc\w+(?= \w)/gm).toSorted()).toEqual(Object.keys(rpcFamilies).toSorted())
})
