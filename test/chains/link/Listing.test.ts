import { Duration, Schema } from "effect"
import { expect, it } from "vitest"
import { isPeerAddress, isServerUrl, unknownUrl, withoutMalformedPeers } from "../../../src/chains/link/AddressForms.ts"
import { decodeAnnouncement, judgeAnnouncement, SignedAnnouncements } from "../../../src/chains/link/Announcement.ts"
import {
  addressesIn,
  emptyListing,
  hasAddresses,
  keyIdOf,
  Listing,
  listingOf
} from "../../../src/chains/link/Listing.ts"
import { joinWith, keys, whole } from "./whole.ts"

const urls = (count) => Array.from({ length: count }, (_, i) => `http://${i}.example`)
const peers = (count) => Array.from({ length: count }, (_, i) => `/dns4/peer.example/tcp/${i + 1}`)
const validators = (count) => urls(count).map((url) => ({ keyId: "a".repeat(32), url }))

it.each([
  ["a port and a path", "https://a.example:8443/ledger/1", true],
  ["capital letters", "HTTP://A.example", true],
  ["400 characters", "http://a.example/".padEnd(400, "a"), true],
  ["401 characters", "http://a.example/".padEnd(401, "a"), false],
  ["the placeholder's name", unknownUrl, false],
  ["another scheme in front", "blob:http://a.example", false],
  ["a third slash", "http:///a.example", false],
  ["a port that does not exist", "http://a.example:65536", false],
  ...[..." ,@?#\\\u202e"].map((sign) => [JSON.stringify(sign), `http://a.example/a${sign}b`, false])
])("whether a server's URL may have %s", (_, text, expected) => expect(isServerUrl(text)).toBe(expected))

const peerId = "12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA"

it.each([
  ["an IPv4 address and a peer id", `/ip4/192.0.2.1/tcp/9000/p2p/${peerId}`, true],
  ["an IPv6 address", "/ip6/2001:db8::1/tcp/9000", true],
  ["a name of either family", "/dns/a.example/tcp/9000", true],
  ["400 characters", `${"/dns6/".padEnd(394, "a")}/tcp/1`, true],
  ["401 characters", `${"/dns6/".padEnd(395, "a")}/tcp/1`, false],
  ["a malformed IP address", "/ip4/a.example/tcp/9000", false],
  ["UDP", "/ip4/192.0.2.1/udp/9000", false],
  ["a protocol on top of TCP", "/ip4/192.0.2.1/tcp/9000/ws", false],
  ["a second address", "/ip4/192.0.2.1/tcp/1/ip4/192.0.2.2/tcp/2", false]
])("whether a peer's address may have %s", (_, text, expected) => expect(isPeerAddress(text)).toBe(expected))

it("removes only the malformed peers from a stored copy", () => {
  const stored = { block: 7, bootstrap: [...urls(1), ...peers(1), 5] }
  expect(withoutMalformedPeers(stored)).toEqual({ block: 7, bootstrap: peers(1) })
  for (const json of [null, { block: 7 }, { bootstrap: "text" }]) expect(withoutMalformedPeers(json)).toBe(json)
})

it.each([
  ["validators", validators(64), validators(65)],
  ["ledgers", urls(16), urls(17)],
  ["peers", peers(16), peers(17)],
  ["confirmations", 128, 129],
  ["confirmations", 1, 0],
  ["maxWitnessFile", 65_536, 65_537],
  ["validators", validators(1), [{ ...validators(1)[0], keyId: "a".repeat(33) }]]
])("a listing's %s end at their limit: %#", (field, within, beyond) => {
  expect([within, beyond].map((value) => Schema.is(Listing)({ ...emptyListing, [field]: value }))).toEqual([
    true,
    false
  ])
})

it("a file's listing has its settings, and its first 16 well-formed ledgers and peers", () => {
  const [url] = urls(1)
  const join = joinWith({
    validators: [{ publicKey: keys[0], url: unknownUrl }, { publicKey: keys[1], url }],
    ledger: { url: ["http://a.example/?key=1", ...urls(17)].join() },
    bootstrap: ["/ip4/192.0.2.1/udp/9000", ...peers(17)],
    l1: { confirmations: 9 }
  })
  expect(listingOf(join)).toStrictEqual({
    validators: [{ keyId: keyIdOf(keys[1]), url }],
    ledgers: urls(16),
    peers: peers(16),
    payer: whole.payer,
    settleWithin: Duration.minutes(5),
    leaderProofTime: Duration.minutes(1),
    confirmations: 9,
    maxWitnessFile: 9
  })
})

it.each([
  ["only settings", { confirmations: 9 }, []],
  ["a validator", { validators: validators(1) }, urls(1)],
  ["a ledger", { ledgers: urls(1) }, urls(1)],
  ["a peer", { peers: peers(1) }, peers(1)]
])("the addresses of a listing with %s", (_, fields, expected) => {
  const listing = { ...emptyListing, ...fields }
  expect([addressesIn(listing), hasAddresses(listing)]).toEqual([expected, expected.length === 1])
})

const now = 9_000_000
const signed = (time, ledgers = []) => {
  return {
    publicKey: keys[0],
    message: JSON.stringify({ time, listing: { ...emptyListing, ledgers } }),
    signature: "0x01"
  }
}

it.each([
  ["is the first", undefined, signed(5), true, ["newest", 1]],
  ["is newer by a millisecond", signed(now), signed(now + 1), true, ["newest", 1]],
  ["has the held time, and another listing", signed(now), signed(now, urls(1)), true, ["ignored", 0]],
  ["is older and forged", signed(now), signed(now - 1), false, ["ignored", 0]],
  ["is early and forged", signed(now), signed(now + 120_001), false, ["forged", 1]],
  ["repeats a held one that is early", signed(now + 120_001), signed(now + 120_001), true, ["ignored", 0]],
  ["is older than a held one that is two minutes ahead", signed(now + 120_000), signed(now), true, ["ignored", 0]],
  ["is older than a held one that is further ahead", signed(now + 120_001), signed(now), true, ["newest", 1]]
])("LK-2: the verdict and the signature checks of an announcement that %s", (_, held, offered, isValid, expected) => {
  let checks = 0
  const isAuthentic = () => (checks++, isValid)
  const verdict = judgeAnnouncement(offered, { held: held && decodeAnnouncement(held), seated: keys, now, isAuthentic })
  expect([verdict, checks]).toEqual(expected)
})

it.each([
  ["number", Array(64).fill(signed(1)), Array(65).fill(signed(1))],
  ["messages", ...[48_000, 48_001].map((length) => [{ ...signed(1), message: " ".repeat(length) }])],
  ["signatures", ...[128, 129].map((bytes) => [{ ...signed(1), signature: `0x${"01".repeat(bytes)}` }])]
])("a server's announcements are limited in their %s", (_, within, beyond) => {
  expect([within, beyond].map((each) => Schema.is(SignedAnnouncements)(each))).toEqual([true, false])
})
