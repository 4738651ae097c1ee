/** What a reader makes of announcements, as tables. */
import { Duration, Result } from "effect"
import { encodeAbiParameters, keccak256, parseAbiParameters } from "viem/utils"
import { describe, expect, it } from "vitest"
import { unknownUrl } from "../../../src/chains/link/AddressForms.ts"
import {
  decodeAnnouncement,
  isAuthentic,
  judgeAnnouncement,
  signAnnouncement
} from "../../../src/chains/link/Announcement.ts"
import { fingerprintOf, matchFingerprint, publicPart } from "../../../src/chains/link/Fields.ts"
import { decideCopy } from "../../../src/chains/link/Following.ts"
import { emptyListing, keyIdOf } from "../../../src/chains/link/Listing.ts"
import { verifySignature } from "../../../src/domain/QuorumCertificate.ts"
import { isSignedStatement } from "../../../src/domain/ValidatorStatement.ts"
import { validatorKeys } from "../../../src/laboratory/ModelCertificates.ts"
import { agreedTerms, signTerms } from "../../../src/rollup/terms/ValidatorTerms.ts"
import { joinWith, keys, whole } from "./whole.ts"

const [a, b, c] = keys
const pairs = validatorKeys("link", 3)
const minute = 60_000
const now = 100 * minute
const url = (name) => `http://${name}.example`

describe("LK-2: an announcement", () => {
  const signed = (publicKey, time, listing = emptyListing) => {
    return { publicKey, message: JSON.stringify({ time, listing }), signature: "0x01" }
  }
  const held = decodeAnnouncement(signed(a, now - minute))
  const admission = { held, seated: [a, b], now, isAuthentic: ({ signature }) => signature === "0x01" }
  const many = Array.from({ length: 17 }, (_, i) => url(i))

  it.each([
    ["that is newer", "newest", signed(a, now)],
    ["that is replayed", "ignored", signed(a, now - 2 * minute)],
    ["two minutes ahead", "newest", signed(a, now + 2 * minute)],
    ["further ahead", "early", signed(a, now + 2 * minute + 1)],
    ["of an unseated key", "ignored", signed(c, now)],
    ["with a false signature", "forged", { ...signed(a, now), signature: "0x02" }],
    ["with 17 ledgers", "ignored", signed(a, now, { ...emptyListing, ledgers: many })],
    ["with a URL as a peer", "ignored", signed(a, now, { ...emptyListing, peers: [url("a")] })],
    ["after the reader's clock was set back", "newest", signed(a, 7), { now: 9 }]
  ])("%s is %s", (_, verdict, offered, more = {}) => {
    expect(judgeAnnouncement(offered, { ...admission, ...more })).toBe(verdict)
  })
})

it("LK-1: a signature holds for one rollup, one key and one kind of message", () => {
  const signed = signAnnouncement(whole, pairs[0], { time: 1, listing: emptyListing })
  expect(isAuthentic(whole, signed)).toBe(true)
  for (const other of [{ chainId: 1 }, { registry: whole.vault }, { genesis: whole.source.start.hash }]) {
    expect(isAuthentic({ ...whole, ...other }, signed)).toBe(false)
  }
  for (const changed of [{ publicKey: b }, { publicKey: "0x01" }, { signature: "0x01" }])
    expect(isAuthentic(whole, { ...signed, ...changed })).toBe(false)
  expect(isSignedStatement(a, { kind: "terms", rollup: whole, text: signed.message }, signed.signature)).toBe(false)
  const digest = keccak256(encodeAbiParameters(
    parseAbiParameters("uint256, address, bytes32, string"),
    [BigInt(whole.chainId), whole.registry, whole.genesis, signed.message]
  ))
  const holdsFor = (purpose) => Result.isSuccess(verifySignature([a], digest, signed.signature, purpose))
  expect(["Announcement", "Checkpoint"].map(holdsFor)).toEqual([true, false])
})

it("LK-6: terms count once for each seated key that has signed them", () => {
  const changes = [{ fromBatch: 3, floor: 9n, blockGas: 100, blockTime: Duration.seconds(10) }]
  const [ofA, ofB, ofC] = pairs.map((key) => ({
    changes,
    publicKey: key.publicKey,
    signature: signTerms(whole, key, changes)
  }))
  const altered = { ...ofB, changes: [{ ...changes[0], floor: 10n }] }
  const short = [[ofA, ofA], [ofA, ofC], [ofA, { changes, publicKey: b }], [ofA, { ...ofC, publicKey: b }]]
  for (const answers of [...short, [{ ...altered, ...ofA, changes: altered.changes }, altered]]) {
    expect(agreedTerms(whole, [a, b], answers)).toEqual([])
  }
  expect(agreedTerms(whole, [a, b], [ofB, altered, ofA])).toEqual(changes)
})

describe("LK-3, LK-5: the copy", () => {
  const copy = publicPart(joinWith({ ledger: { url: url("old") }, l1: { confirmations: 8 } }))
  const listing = ({ ledgers = [], urls = {}, ...more }) => ({
    ...emptyListing,
    payer: copy.payer,
    settleWithin: copy.settleWithin,
    ledgers: ledgers.map(url),
    validators: Object.entries(urls).map(([seat, name]) => ({ keyId: keyIdOf(keys[seat]), url: url(name) })),
    ...more
  })
  const decide = (lists, { unsigned = {}, unsignedAt = now, from = copy, ...more } = {}) =>
    decideCopy(from, {
      announcements: lists.map((each, i) => ({ publicKey: keys[i], time: now, listing: listing(each) })),
      unsigned: { listing: listing(unsigned), time: unsignedAt },
      isLinkSigned: true,
      now,
      fingerprint: fingerprintOf(copy),
      seated: keys,
      refused: new Set(),
      unreachable: new Set(),
      ownConfirmations: 0,
      ...more
    })
  const unsigned = { ledgers: ["unsigned"] }

  it.each([
    ["a list replaces the last", [{ ledgers: ["a"] }], {}, ["a"]],
    ["lists take turns", [{ ledgers: ["a1", "a2"] }, { ledgers: ["b1", "a1"] }], {}, ["a1", "b1", "a2"]],
    ["without a list, the last ones stay", [{}], {}, ["old"]],
    ["so they do without a ledger in it", [{ urls: { 0: "a" } }], {}, ["old"]],
    ["the dialling rule holds", [{ ledgers: ["a", "b"] }], { refused: new Set([url("a")]) }, ["b"]],
    ["unsigned ones end with the first signed list", [{}], { unsigned }, ["old"]],
    ["until then they count", [{ ledgers: ["a"] }], { unsigned, isLinkSigned: false }, ["unsigned", "a"]],
    [
      "but only for ten minutes",
      [{ ledgers: ["a"] }],
      { unsigned, isLinkSigned: false, unsignedAt: now - 10 * minute },
      ["a"]
    ]
  ])("ledgers: %s", (_, lists, more, names) => {
    expect(decide(lists, more).ledger.url).toBe(names.map(url).join())
  })

  const disputed = [{ urls: { 2: "x" } }, { urls: { 2: "y" } }]
  it.each([
    ["its own list decides", [...disputed, { urls: { 2: "z" } }], {}, url("z")],
    ["the link's server chooses among the listed", disputed, { unsigned: { urls: { 2: "y" } } }, url("y")],
    ["but adds none", disputed, { unsigned: { urls: { 2: "z" } } }, url("x")],
    ["one that answers goes first", disputed, { unreachable: new Set([url("x")]) }, url("y")],
    ["the first stays if none answers", disputed, { unreachable: new Set([url("x"), url("y")]) }, url("x")],
    ["the dialling rule holds", disputed, { refused: new Set([url("x")]) }, url("y")],
    ["another validator's is never taken", [{ urls: { 0: "x" } }], {}, unknownUrl],
    ["none is listed", [{}], {}, unknownUrl]
  ])("a validator's URL: %s", (_, lists, more, expected) => {
    expect(decide(lists, more).validators[2]).toEqual({ publicKey: c, url: expected })
  })

  it("keeps everything while no listing counts, and gives a sequencer's copy no validators", () => {
    expect(decide([{}], { seated: [a] })).toEqual(copy)
    const { source: _, validators: __, ledger: ___, ...ofSequencer } = copy
    const decided = decide([{ peers: ["/ip4/1.1.1.1/tcp/1"], confirmations: 8 }], {
      from: ofSequencer,
      fingerprint: ""
    })
    expect({ ...decided }).toStrictEqual({ ...ofSequencer, bootstrap: ["/ip4/1.1.1.1/tcp/1"] })
  })

  it("has at most 64 ledgers", () => {
    const lists = [0, 1, 2].map((seat) => ({ ledgers: Array.from({ length: 30 }, (_, i) => `${seat}-${i}`) }))
    expect(decide(lists).ledger.url.split(",")).toHaveLength(64)
  })

  it("takes a new payer only from signed lists that agree", () => {
    const changed = { ledgers: ["a"], payer: whole.vault }
    const agreed = decide([changed, changed, {}])
    expect([agreed.payer, agreed.earlier[0].payer]).toEqual([whole.vault, copy.payer])
    for (const lists of [[changed, { ledgers: ["b"] }], [changed, changed, { ledgers: ["b"] }]]) {
      const { earlier, payer } = decide(lists, { from: agreed })
      expect([payer, earlier]).toEqual([copy.payer, undefined])
    }
    expect(decide([], { unsigned: changed, isLinkSigned: false }).payer).toBe(copy.payer)
  })

  const ofLink = copy.rollup.leaderProofTime
  const raised = Duration.minutes(9)
  it.each([
    ["follows signed lists that agree", [raised, raised], raised],
    ["ends if they all have none", [null], undefined],
    ["is the link's own if they differ", [raised, null], ofLink],
    ["is the link's own beside a list that lacks the field", [raised, undefined], ofLink],
    ["is not ended by a list that lacks the field", [undefined], ofLink]
  ])("`leaderProofTime` %s, and a new payer counts in any case", (_, times, expected) => {
    const lists = times.map((time) => ({
      ledgers: ["a"],
      payer: whole.vault,
      ...time !== undefined && { leaderProofTime: time }
    }))
    for (const from of [copy, decide([{ ledgers: ["a"], leaderProofTime: Duration.hours(1) }])]) {
      const next = decide(lists, { from })
      expect([next.rollup.leaderProofTime, next.payer]).toEqual([expected, whole.vault])
      expect(matchFingerprint(next, fingerprintOf(copy)).rollup).toEqual(copy.rollup)
    }
  })

  it("takes no `leaderProofTime` from an unsigned answer", () => {
    const forgery = { unsigned: { ledgers: ["a"], leaderProofTime: raised }, isLinkSigned: false }
    expect(decide([], forgery).rollup).toEqual(copy.rollup)
  })

  const forged = { unsigned: { confirmations: 128 }, isLinkSigned: false }
  it.each([
    ["rise as far as all lists ask", [128, 32], {}, 32],
    ["fall as far as all lists ask", [4, 6], {}, 6],
    ["stay if the lists disagree", [undefined, 128], {}, 8],
    ["never fall below the default", [1], {}, undefined],
    ["nor below the operator's own", [4], { ownConfirmations: 8 }, 8],
    ["follow an unsigned answer", [], forged, 128],
    ["but not beside a signed list", [32], { ...forged, unsigned: {} }, 32]
  ])("confirmations %s", (_, depths, more, expected) => {
    const lists = depths.map((confirmations) => ({ ledgers: ["a"], confirmations }))
    expect(decide(lists, more).l1.confirmations).toBe(expected)
  })

  it("takes the highest limit for witness files", () => {
    const after = (...limits) => decide(limits.map((maxWitnessFile) => ({ ledgers: ["a"], maxWitnessFile }))).ledger
    expect([after(9), after(9, 9_000), after(9, undefined)].map((it) => it.maxWitnessFile)).toEqual([
      9,
      9_000,
      undefined
    ])
  })
})
