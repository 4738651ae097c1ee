import { assert, describe, it } from "@effect/vitest"
import { type Upload, Uploads } from "../../../../src/prover/gossip/files/Uploads.ts"
import { PeerId } from "../../../../src/prover/gossip/ProofGossip.ts"
import { range } from "../../../domain/builders.ts"

const first = range(0, 1).id
const second = range(1, 2).id

const copyFor = (peer: string, more: Partial<Upload> = {}): Upload => {
  return { peer: PeerId.make(peer), id: first, size: 1_272_621, isKnown: false, ...more }
}

const referral = (uploads: Uploads, { id, peer, size }: Upload, now: number, insists = false) => {
  return uploads.referralFor(peer, { version: 2, id, size, insists }, now)
}

const queued = (copies: ReadonlyArray<Upload>, uploads = new Uploads()): Uploads => {
  for (const copy of copies) uploads.enqueue(copy)
  return uploads
}

const started = (uploads: Uploads, copies: ReadonlyArray<Upload>, now: number): string => {
  return copies.filter((copy) => uploads.hasTurn(copy, now)).map(({ peer }) => peer).join("")
}

/** A line that has sent these copies together, from time 0 until `now`. */
const afterSending = (copies: ReadonlyArray<Upload>, now: number): Uploads => {
  const uploads = queued(copies)
  started(uploads, copies, 0)
  for (const copy of copies) {
    uploads.noteSent(copy, copy.size, now)
    uploads.noteDelivered(copy, now)
    uploads.remove(copy)
  }
  return uploads
}

const crowd = (more: Partial<Upload> = {}) => [..."abcdefghijkl"].map((peer) => copyFor(peer, more))

describe("OC-1: a node that is asked for a large proof", () => {
  it("refers a peer to the one that gets the first copy, unless it insists or wants another proof", () => {
    const uploads = queued([copyFor("a")])
    assert.deepStrictEqual(referral(uploads, copyFor("b"), 0), ["a"])
    assert.isEmpty(referral(uploads, copyFor("b"), 0, true))
    assert.isEmpty(referral(uploads, copyFor("b", { id: second }), 0))
    assert.isEmpty(referral(uploads, copyFor("a"), 0))
  })

  it("gives that peer time to verify, and then sends another copy", () => {
    const uploads = afterSending([copyFor("a")], 1_000)
    assert.deepStrictEqual(referral(uploads, copyFor("b"), 3_900), ["a"])
    assert.isEmpty(referral(uploads, copyFor("b"), 4_100))
  })

  it("sends small files to all peers at once", () => {
    const copies = crowd({ size: 20_000 })
    const uploads = queued(copies)
    assert.isEmpty(referral(uploads, copyFor("z", { size: 20_000 }), 0))
    assert.lengthOf(started(uploads, copies, 0), 12)
  })

  it.each([
    { line: "has sent one copy in a second", readers: 1, took: 1_000, now: 1_000, atOnce: 2 },
    { line: "has sent two copies in two seconds", readers: 2, took: 2_000, now: 2_000, atOnce: 2 },
    { line: "has sent two copies in a second", readers: 2, took: 1_000, now: 1_000, atOnce: 5 },
    { line: "is fast", readers: 1, took: 100, now: 1_000, atOnce: 12 },
    { line: "was fast an hour ago", readers: 1, took: 100, now: 3_600_000, atOnce: 2 }
  ])("serves $atOnce of 12 peers at once if its line $line", ({ atOnce, now, readers, took }) => {
    const copies = crowd({ id: second })
    const uploads = queued(copies, afterSending(crowd().slice(0, readers), took))
    assert.lengthOf(started(uploads, copies, now), atOnce)
  })

  it("neither waits for a peer that stops reading, nor refers others to it", () => {
    const copies = [copyFor("a", { id: second }), copyFor("b"), copyFor("c"), copyFor("d")]
    const uploads = queued(copies)
    assert.strictEqual(started(uploads, copies, 0), "ab")
    uploads.noteSent(copies[0], 1_000_000, 0)
    uploads.noteSent(copies[1], 500_000, 2_000)
    assert.strictEqual(started(uploads, copies, 3_000), "abc")
    assert.isEmpty(referral(uploads, copyFor("z", { id: second }), 3_000))
  })

  it("does not take a slow line of its own for slow readers", () => {
    const copies = crowd({ size: 8 * 2 ** 20 })
    const uploads = queued(copies)
    for (let seconds = 0; seconds < 60; seconds++) {
      assert.strictEqual(started(uploads, copies, 1_000 * seconds), "ab")
      for (const copy of copies.slice(0, 2)) uploads.noteSent(copy, 62_500, 1_000 * seconds)
    }
  })

  it("serves a known peer before strangers, and each peer before one that is already reading", () => {
    const copies = [...crowd(), copyFor("k", { isKnown: true }), copyFor("k", { isKnown: true, id: second })]
    assert.strictEqual(started(queued(copies), copies, 0), "ak")
  })
})
