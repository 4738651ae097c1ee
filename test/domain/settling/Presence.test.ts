import { expect, it } from "vitest"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { Presence, silence } from "../../../src/domain/settling/Presence.ts"
import { isDrawnBefore } from "../../../src/domain/settling/RaceOrder.ts"

const [me, rival] = ["11", "22"].map((byte) => `0x${byte.repeat(20)}`)
const hashes = Array.from({ length: 20 }, (_, i) => toHex32(BigInt(i)))
const update = (submitter, isRivalFirst, number = 5) => {
  return { submitter, from: { number, hash: hashes.find((hash) => isDrawnBefore(hash, rival, me) === isRivalFirst) } }
}
const won = update(rival, true)
const missed = update(me, true)
const notItsPlace = update(me, false)

it.for([
  ["this node has only just started", { now: silence }, false],
  ["it was never heard", {}, true],
  ["this node cannot hear it", { hasGossip: false, updates: [missed] }, false],
  ["this node cannot hear it, and sees it miss twice", { hasGossip: false, updates: [missed, missed] }, true],
  ["it sends hints", { hinting: new Set([me, rival]) }, false],
  ["it races without gossip", { updates: [won, notItsPlace, missed, notItsPlace] }, false],
  ["it has let its place pass twice", { updates: [won, missed, missed] }, true],
  ["it has raced again since its misses", { updates: [won, missed, missed, won, missed] }, false],
  ["it was never heard, and has settled the first block", { updates: [update(rival, true, 0)] }, false],
  ["its hints ended after its update", { wasHeard: true, updates: [update(rival, true, 4)] }, true],
  ["it sent an update after its hints had ended", { wasHeard: true, updates: [won] }, false]
])("ST-5: whether a rival is absent: %s", ([, { wasHeard, ...later }, isAbsent]) => {
  const presence = new Presence()
  const signs = { now: 0, hasGossip: true, tip: 5, registered: [me, rival], hinting: new Set([me]), updates: [] }
  presence.absent(wasHeard ? { ...signs, hinting: new Set([me, rival]) } : signs)
  expect([...presence.absent({ ...signs, now: silence + 1, ...later })]).toEqual(isAbsent ? [rival] : [])
})

it("ST-5: a prover is absent five minutes after its last hint, and present again once it registers anew", () => {
  const presence = new Presence()
  const absentAt = (now, registered, hinting = []) => [
    ...presence.absent({ now, hasGossip: true, tip: 5, registered, hinting: new Set(hinting), updates: [] })
  ]
  expect([
    absentAt(100_000, [rival]),
    absentAt(200_000, [rival], [rival]),
    absentAt(500_000, [rival]),
    absentAt(500_001, [rival]),
    absentAt(600_000, []),
    absentAt(700_000, [rival])
  ]).toEqual([[], [], [], [rival], [], []])
})
