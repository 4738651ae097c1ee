/** The public routes in memory. L1 is a STAND-IN whose blocks are older than the rollup, and so open no header. */
import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Struct } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { TestClock } from "effect/testing"
import { JoinFile } from "../../../src/chains/JoinFile.ts"
import { L1Client } from "../../../src/chains/l1/L1Client.ts"
import { fingerprintOf } from "../../../src/chains/link/Fields.ts"
import { makeAbout } from "../../../src/rollup/locate/DescribeRollup.ts"
import { makeVisitorRoutes } from "../../../src/rollup/locate/VisitorRoutes.ts"
import { down } from "../../../src/rollup/sources/Source.ts"
import { joinWith } from "../../chains/link/whole.ts"
import { summaryOf } from "../watch/readings.ts"

const url = "http://l1.example/v2/secretsecretsecretsecret"
const join = joinWith({ rollup: { parameters: { bond: "7000", leaveDelay: 90_000 } } })
const fresh = { alarms: [], isStale: false, rollup: summaryOf() }

const serve = Effect.fnUntraced(function*({ isDown = false, own, status = fresh } = {}) {
  const tags = []
  const getBlock = async ({ blockTag }) => {
    tags.push(blockTag)
    if (isDown) throw new Error(`no connection to ${url}`)
    return { number: 5n }
  }
  const reader = { getBlock, getCode: async ({ blockNumber }) => blockNumber ? undefined : "0x01" }
  const client = { chainId: join.chainId, urls: [url], reader, follower: reader, crossChecked: reader }
  const onL1 = Effect.provideService(L1Client, client)
  const routes = yield* onL1(makeVisitorRoutes({ join, own, url }, Effect.sync(() => status), 3_000))
  const handle = yield* HttpRouter.toHttpEffect(routes)
  const get = Effect.fnUntraced(function*(path) {
    const request = HttpServerRequest.fromWeb(new Request(`http://team.example${path}`))
    const answer = yield* onL1(Effect.provideService(handle, HttpServerRequest.HttpServerRequest, request))
    expect(answer.headers["access-control-allow-origin"]).toBe("*")
    if (answer.status === 200) expect(answer.headers["cache-control"]).toBe("no-store")
    return { status: answer.status, ...yield* Effect.promise(() => HttpServerResponse.toWeb(answer).json()) }
  })
  return { get, tags }
})

it.effect("the open header is the finalized one by default, and each tag has its own cached reading", () =>
  Effect.gen(function*() {
    const { get, tags } = yield* serve()
    expect(yield* get("/open-header")).toEqual({ status: 200, blockTag: "finalized", hash: null, header: null })
    for (const blockTag of ["latest", "safe"])
      expect(yield* get(`/open-header?blockTag=${blockTag}`)).toMatchObject({ status: 200, blockTag })
    expect((yield* get("/open-header?blockTag=pending")).status).toBe(400)
    yield* TestClock.adjust(2_999)
    yield* get("/open-header")
    expect(tags).toEqual(["finalized", "latest", "safe"])
    yield* TestClock.adjust(2)
    yield* get("/open-header")
    expect(tags).toEqual(["finalized", "latest", "safe", "finalized"])
  }))

it.effect("the latest header is read again as soon as the status shows another settled batch", () =>
  Effect.gen(function*() {
    const status = { ...fresh }
    const { get, tags } = yield* serve({ status })
    const askBoth = Effect.forEach(["latest", "safe"], (tag) => get(`/open-header?blockTag=${tag}`))
    yield* askBoth
    status.rollup = summaryOf({ tip: 8 })
    yield* Effect.andThen(askBoth, askBoth)
    expect(tags).toEqual(["latest", "safe", "latest"])
  }))

it.effect("visitors share a failed reading of L1, and do not see the provider's key", () =>
  Effect.gen(function*() {
    const { get, tags } = yield* serve({ isDown: true })
    const answers = [yield* get("/open-header"), yield* get("/open-header")]
    expect(answers.map(({ status }) => status)).toEqual([503, 503])
    expect(answers[0].reason).not.toContain("secret")
    expect(tags).toEqual(["finalized"])
  }))

const hash = `0x${"ab".repeat(32)}`
const evm = { source: { findBlock: () => Effect.undefined, findTransaction: () => Effect.undefined } }
const refused = () => Effect.fail(down("connect ECONNREFUSED 127.0.0.1:29546"))

it.effect.each([
  ["at a server that is no validator", {}, "7", 404, "only a validator"],
  ["for a text that names no block", { own: evm }, "soon", 400, "the parameter `block` must be"],
  ["for a hash on a chain without hashes", { own: { source: {} } }, hash, 400, "no EVM chain"],
  ["while the status is stale", { own: evm, status: { ...fresh, isStale: true } }, "7", 503, "cannot read L1"],
  ["before the first reading", { own: evm, status: { ...fresh, rollup: null } }, "7", 503, "cannot read L1"],
  ["while L1 is down", { own: evm, isDown: true }, "7", 503, "cannot find the newest header"],
  [
    "while the L2 node fails",
    { own: { source: { ...evm.source, findBlock: refused } } },
    hash,
    503,
    "cannot read the L2"
  ],
  [
    "while it is down",
    { own: evm, status: { ...fresh, alarms: [{ code: "SourceDown" }] } },
    "7",
    503,
    "cannot read the L2"
  ],
  ["for an unknown hash", { own: evm }, hash, 404, "knows no block"]
])("no location is given %s", ([, server, block, status, reason]) =>
  Effect.gen(function*() {
    const answer = yield* (yield* serve(server)).get(`/locate?block=${block}`)
    expect(answer).toEqual({ status, reason: expect.stringContaining(reason) })
    expect(answer.reason).not.toMatch(/secret|l1\.example|127/)
  }))

const withChainId = (reply) => ({ source: { ...evm.source, evm: () => reply } })

it.effect("`/about` states the bond in wei, the leave delay in milliseconds, and the L2", () =>
  Effect.gen(function*() {
    const { get, tags } = yield* serve({ own: withChainId(Effect.succeed("0x385")) })
    expect(yield* get(`/about?fingerprint=${fingerprintOf(join).toUpperCase()}`)).toEqual({
      status: 200,
      l2: { kind: "evm", chainId: 901, startBlock: 71 },
      bond: "7000",
      leaveDelay: 90_000_000,
      fingerprint: fingerprintOf(join),
      isFingerprintValid: true,
      locates: "hashes"
    })
    expect(tags).toEqual([])
  }))

const edited = joinWith({ rollup: { parameters: { bond: "9000" } } })
const sequenced = new JoinFile(Struct.omit(join, ["source", "payer", "validators"]))

it.effect.each([
  ["a mirror", {}, undefined, { locates: null, isFingerprintValid: null, l2: { chainId: null } }],
  ["a chain without hashes", { own: { source: {} } }, "", { locates: "numbers", isFingerprintValid: null }],
  ["a failing node", { own: withChainId(Effect.fail("down")) }, undefined, { l2: { chainId: null } }],
  ["a silent node", { own: withChainId(Effect.never) }, undefined, { l2: { chainId: null } }],
  ["a rollup with a sequencer", { join: sequenced }, undefined, { l2: null }],
  ["another rollup's link", {}, "0".repeat(32), { isFingerprintValid: false }],
  ["an edited join.json", { running: { stated: edited } }, undefined, { bond: "9000" }]
])("the facts fit %s, within two seconds", ([, options, fingerprint, expected]) =>
  Effect.gen(function*() {
    const about = yield* makeAbout({ join, ...options })
    const fiber = yield* Effect.forkChild(about(fingerprint))
    yield* TestClock.adjust("2 seconds")
    expect(yield* Fiber.join(fiber)).toMatchObject(expected)
  }))
