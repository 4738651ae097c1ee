/** A link's copy, with servers on loopback. The DNS is a stand-in, and no other address is ever dialled. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect, Logger, Schema } from "effect"
import { TestClock } from "effect/testing"
import dns from "node:dns"
import { existsSync, readFileSync, writeFileSync } from "node:fs"
import { isIP } from "node:net"
import { afterEach, vi } from "vitest"
import { JoinFile, readJoinFile } from "../../../src/chains/JoinFile.ts"
import { L1Client } from "../../../src/chains/l1/L1Client.ts"
import { mayFollow } from "../../../src/chains/link/Addresses.ts"
import { askServer, ensureJoinFileFromLink } from "../../../src/chains/link/Copy.ts"
import { followLink, makeRefresh } from "../../../src/chains/link/Follower.ts"
import { isLink, parseLink, readOrigin, zonesOfLink } from "../../../src/chains/link/Origin.ts"
import { complete } from "../../../src/platform/config/ConfigurationFields.ts"
import { confinements } from "../../../src/platform/net/Confined.ts"
import { peersCheck } from "../../../src/prover/checks/NetworkChecks.ts"
import { takeAddresses } from "../../../src/prover/cluster/SharedConfig.ts"
import { decodeNodeConfig } from "../../../src/prover/node/NodeConfig.ts"
import { linkOf } from "../../../src/rollup/link/Link.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { until } from "../../support/until.ts"
import { serve } from "./servers.ts"
import { joinWith, keys, whole } from "./whole.ts"

const resolving = (names: Record<string, ReadonlyArray<string>>): void =>
  void vi.spyOn(dns, "lookup").mockImplementation((host, options, done) => {
    const found = (isIP(host) ? [host] : names[host] ?? []).map((address) => ({ address, family: isIP(address) }))
    if (found.length === 0) return done(new Error(`no such name: ${host}`))
    return options.all ? done(null, found) : done(null, found[0].address, found[0].family)
  })

afterEach(() => vi.restoreAllMocks())

const test = (name, body) => it.effect(name, () => Effect.provide(Effect.gen(body), NodeServices.layer))

const inPublic = { link: "http://team.example:4600/#" + "1".repeat(32), zones: ["public"], isConfirmed: true }

test("an address is public, or in the link's own private range", function*() {
  resolving({ "open.example": ["1.1.1.1"], "inner.example": ["10.0.0.1"], "both.example": ["1.1.1.1", "192.168.0.1"] })
  const open = ["http://1.1.1.1", "https://open.example/a", "/dns4/open.example/tcp/1", "http://team.example:9"]
  const inner = [
    "http://10.1.1.1",
    "http://0xa.1",
    "http://[::ffff:10.0.0.1]",
    "http://inner.example",
    "/ip4/10.0.0.1/tcp/1",
    "/dns4/10.0.0.1/tcp/1"
  ]
  const never = [
    ["http://127.0.0.1", "http://[::1]", "http://169.254.169.254", "http://both.example"],
    ["http://nowhere.example", "http://1.1.1.1/,http://10.0.0.1", `http://1.1.1.1/${"a".repeat(400)}`],
    ["/dnsaddr/open.example", "/unix/a", "/ip4/1.1.1.1/tcp/1/ip4/10.0.0.1/tcp/1", "/ip4/1.1.1.1/tcp/99999"]
  ].flat()
  const allowed = (origin) => Effect.filter([...open, ...inner, ...never], (address) => mayFollow(address, origin))
  expect(yield* allowed(inPublic)).toEqual(open)
  expect(yield* allowed({ ...inPublic, zones: ["10.0.0.0/8"] })).toEqual([...open, ...inner])
  expect(yield* allowed({ ...inPublic, zones: ["reserved"] })).toEqual(open)
  expect(yield* zonesOfLink("http://inner.example/#1")).toEqual(["10.0.0.0/8"])
  expect(yield* zonesOfLink("http://both.example/#1")).toEqual(["public"])
})

test("an IPv4 address inside an IPv6 one is judged as itself, and no reserved address opens a range", function*() {
  resolving({
    "dns64.example": ["64:ff9b::101:101", "1.1.1.1"],
    "mapped.example": ["::ffff:1.1.1.1", "10.0.0.1"],
    "tunnel.example": ["2002:101:101::1", "10.0.0.1"]
  })
  expect(yield* mayFollow("http://dns64.example", inPublic)).toBe(true)
  expect(yield* mayFollow("http://[64:ff9b::a00:1]", { ...inPublic, zones: ["10.0.0.0/8"] })).toBe(false)
  for (const host of ["mapped", "tunnel"]) expect(yield* zonesOfLink(`http://${host}.example`)).toEqual(["public"])
  expect(yield* mayFollow("http://10.0.0.1", { ...inPublic, zones: ["reserved", "10.0.0.0/8"] })).toBe(false)
})

it("a link is found in the forms in which people paste it", () => {
  const fingerprint = "ab".repeat(16)
  const link = `https://team.example:4600/a/#${fingerprint}`
  const forms = [
    [`${link}\r\n`, ` ${link}.`, `<${link}>`, `"${link}"`, `“${link}”`, `\`${link}\`,`, `(${link})`, `<${link}|Join>`],
    [`[Join us](${link})`, `\ufeff${link}\u200b`, link.replace("#", "%23"), link.replace("/#", "#")],
    [link.replace("#", "?utm_source=chat#"), link.replace("#", "join.json#"), `${link}?utm_source=chat`],
    [link.toUpperCase().replace("/A/", "/a/")]
  ].flat()
  for (const form of forms) {
    expect([isLink(form), parseLink(form)], form).toEqual([true, { server: link.split("/#")[0], fingerprint, link }])
  }
  for (const cut of [link.slice(0, -1), `${link}0`, link.slice(8)]) {
    expect([isLink(cut), parseLink(cut)], cut).toEqual([true, undefined])
  }
  expect(["join.json", "/srv/http/join.json", "C:\\rollup\\join.json"].filter(isLink)).toEqual([])
})

test("a name that turns private after its check is not called, also after a restart or on another host", function*() {
  const inner = yield* serve({ "/genesis": {} })
  const path = `${yield* temporaryFolder}/join.json`
  const at = (host: string): string => `http://${host}:${inner.port}`
  const peer = `/dns4/peer.example/tcp/${inner.port}`
  writeFileSync(path, JSON.stringify(complete({ ledger: { url: at("ledger.example") }, bootstrap: [peer] }, whole)))
  writeFileSync(path.replace(/json$/, "link"), JSON.stringify(inPublic))
  const names = ["ledger", "peer", "team", "own", "shared"].map((name) => `${name}.example`)
  resolving(Object.fromEntries(names.map((name) => [name, ["127.0.0.1"]])))
  yield* readJoinFile(path)
  takeAddresses({ ledger: {}, rollup: {}, confined: { "shared.example": confinements()["ledger.example"] } })

  for (const host of ["ledger.example", "team.example", "shared.example"]) {
    expect((yield* Effect.flip(askServer(at(host), "genesis", Schema.Json))).reason).toMatch(/a link may not name/)
  }
  const look = peersCheck({ bootstrap: [peer], listen: [] }, undefined).look
  yield* TestClock.withLive(Effect.timeoutOption(look, "700 millis"))
  expect(inner.connections()).toBe(0)
  yield* askServer(at("own.example"), "genesis", Schema.Json)
  expect(inner.requests).toEqual(["/genesis"])
})

const fileAt = (urls: ReadonlyArray<string>, changes: object = {}) => {
  const addresses = { ledger: { url: urls }, bootstrap: [], validators: [{ publicKey: keys[0], url: urls[0] }] }
  return complete(changes, complete(addresses, whole))
}

/** No test here changes what L1 confirms. */
const linked = Effect.gen(function*() {
  const team = yield* serve({ "/genesis": {} })
  team.answers["/join.json"] = fileAt([team.url])
  const link = linkOf(joinWith(), team.url)
  const path = `${yield* temporaryFolder}/join.json`
  yield* ensureJoinFileFromLink(link, path)
  const withoutL1 = Effect.provideService(L1Client, undefined)
  const refresh = withoutL1(yield* withoutL1(makeRefresh(path, yield* readOrigin(path))))
  const ledgers = Effect.map(Effect.andThen(refresh, readJoinFile(path)), ({ ledger }) => ledger.url.split(","))
  return { ledgers, link, path, refresh, team }
})

test("a copy follows only addresses, and needs its server only once", function*() {
  const { link, path, refresh, team } = yield* linked
  const before = yield* readJoinFile(path)
  const bootstrap = [`/ip4/127.0.0.1/tcp/${team.port}`]
  const hostile = { settling: { maxBlocks: 1 }, proving: { keys: ["/"] }, rollup: { price: { floor: "9" } } }
  team.answers["/join.json"] = fileAt([team.url], { ...hostile, bootstrap: ["/ip4/10.0.0.1/tcp/22", ...bootstrap] })
  yield* refresh
  expect(yield* readJoinFile(path)).toEqual(new JoinFile({ ...before, bootstrap }))

  const text = readFileSync(path, "utf8")
  for (const answer of [undefined, "text", fileAt(["http://127.0.0.1:1"], { registry: whole.vault })]) {
    team.answers["/join.json"] = answer
    yield* Effect.flip(refresh)
    yield* ensureJoinFileFromLink(link, path)
    expect(readFileSync(path, "utf8")).toBe(text)
  }
})

test("a file with a huge number is refused unread, and the warning says why", function*() {
  const { path, team } = yield* linked
  team.answers["/join.json"] = fileAt([team.url], { rollup: { settlementGas: { checkpoint: "9".repeat(300_000) } } })
  const lines = []
  const logger = Logger.layer([Logger.make(({ message }) => void lines.push(String(message)))])
  yield* Effect.provide(followLink(path, joinWith(), team.url), logger)
  yield* TestClock.withLive(until("a warning", () => lines.length > 0))
  expect(lines).toEqual([expect.stringMatching(/cannot follow the rollup's link: .*more than 262144 bytes/)])
})

test("LK-4: each unsigned answer of the link's server replaces the last, and no other server's counts", function*() {
  const { ledgers, team } = yield* linked
  const second = yield* serve()
  second.answers["/join.json"] = fileAt([`${second.url}/own`])
  team.answers["/join.json"] = fileAt([second.url])
  expect([yield* ledgers, yield* ledgers]).toEqual([[second.url], [second.url]])
  delete team.answers["/join.json"]
  yield* TestClock.adjust("1 hour")
  expect(yield* ledgers).toEqual([second.url])
  team.answers["/join.json"] = fileAt([team.url])
  expect(yield* ledgers).toEqual([team.url])
})

test("forged confirmations end with the next true answer", function*() {
  const { path, refresh, team } = yield* linked
  const after = (confirmations) => {
    team.answers["/join.json"] = fileAt([team.url], { l1: { confirmations } })
    return Effect.map(Effect.andThen(refresh, readJoinFile(path)), ({ l1 }) => l1.confirmations)
  }
  expect([yield* after(128), yield* after(32), yield* after(1)]).toEqual([128, 32, undefined])
})

test("no answer poisons a copy, and a copy that is damaged already is repaired", function*() {
  const { link, path, refresh, team } = yield* linked
  const text = readFileSync(path, "utf8")
  team.answers["/join.json"] = fileAt([team.url], { bootstrap: [team.url, "/ip4/127.0.0.1/tcp/99999"] })
  yield* refresh
  expect(readFileSync(path, "utf8")).toBe(text)

  writeFileSync(path, JSON.stringify({ ...JSON.parse(text), bootstrap: [team.url] }))
  const node = yield* decodeNodeConfig({ join: path, data: `${path}.data`, l1: { url: team.url } }, "the options")
  expect(node.gossip.bootstrap).toEqual([])
  yield* refresh
  expect(readFileSync(path, "utf8")).toBe(text)

  const withoutLedger = JSON.stringify({ ...JSON.parse(text), ledger: undefined })
  for (const [file, damaged] of [[path, "{"], [path, withoutLedger], [path.replace(/json$/, "link"), ""]]) {
    writeFileSync(file, damaged)
    yield* ensureJoinFileFromLink(link, path)
    expect([readFileSync(path, "utf8"), (yield* readOrigin(path)).link]).toEqual([text, link])
  }
})

test("a served duration beyond every calendar is refused in words", function*() {
  const { link, team } = yield* linked
  team.answers["/join.json"] = fileAt([team.url], { settleWithin: `${"9".repeat(300)} days` })
  const { message } = yield* Effect.flip(ensureJoinFileFromLink(link, `${yield* temporaryFolder}/join.json`))
  expect(message).toMatch(/does not follow the protocol/)
})

test("a link that is cut, stale or silent writes nothing, and a newer one replaces the copy", function*() {
  const { link, path, team } = yield* linked
  const fresh = `${yield* temporaryFolder}/join.json`
  const refusal = (given: string, at = fresh) => {
    return Effect.map(Effect.flip(ensureJoinFileFromLink(given, at)), ({ message }) => message)
  }
  expect(yield* refusal(team.url)).toMatch(/ends with # and 32 characters/)
  expect(yield* refusal(link.replace("#", "other/#"))).toMatch(/cannot fetch join\.json.*404/)
  const patient = { settling: { patience: "1 hour" } }
  team.answers["/join.json"] = fileAt([team.url], patient)
  expect(yield* refusal(link)).toMatch(/link is stale.*or someone has altered/)
  expect(existsSync(fresh)).toBe(false)

  yield* ensureJoinFileFromLink(linkOf(joinWith(patient), team.url), path)
  expect((yield* readJoinFile(path)).settling).toEqual(joinWith(patient).settling)
  const foreign = { registry: whole.vault }
  team.answers["/join.json"] = fileAt([team.url], foreign)
  expect(yield* refusal(linkOf(joinWith(foreign), team.url), path)).toMatch(/is of another rollup/)
})
