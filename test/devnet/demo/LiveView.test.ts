import { Option } from "effect"
import { stripVTControlCharacters } from "node:util"
import { describe, expect, it } from "vitest"
import { renderFrame } from "../../../src/devnet/demo/LiveView.ts"
import { block, first, hasProof, onL1, play, proving, second, stopped } from "./news.ts"

const parameters = { fallbackBounty: 10n ** 16n, turnLength: 60 }
const frame = { pages: ["one", "two"], parameters, hasKeys: true, now: 10_000, since: 0, columns: 80, rows: 24, story: [] }
const viewOf = (news, changes = {}) => stripVTControlCharacters(renderFrame(play(...news).picture, { ...frame, ...changes }))
const turn = (holder) => ({ _tag: "Turn", turn: { inFallback: Option.isSome(holder), holder, endsAt: Option.some(40n) } })

describe("ND-5: the live view of a devnet", () => {
  it("counts down to the turns while all provers are stopped, and then names who can earn the bounty", () => {
    expect(viewOf([turn(Option.none()), stopped(first)])).toMatch(/watch it at two[^]*Any prover may settle/)
    expect(viewOf([turn(Option.none()), stopped(first), stopped(second)])).toContain("In 00:30, L1 begins to give them turns")
    expect(viewOf([turn(Option.some(second))])).toMatch(/turn of prover-2 for 00:30[^]*now 0.005 ETH/)
  })

  it("shows no work of a process that has ended", () => {
    expect(viewOf([proving(first, 3)])).toMatch(/prover-1 +proves block 3 /)
    expect(viewOf([proving(first, 3), stopped(first)])).toMatch(/prover-1 +stopped/)
    expect(viewOf([proving(first, 3), stopped(first), stopped(first, false)])).toMatch(/prover-1 +starts/)
  })

  it("marks the way of the visitor's transfer", () => {
    const transfer = { from: 1, nonce: 7n }
    const news = [{ _tag: "Sent", transfer }, block(1, [{ transfer: { from: 1, nonce: 6n } }]), block(2, [{ transfer }])]
    expect(viewOf(news)).toMatch(/blocks {4}□ 1 {3}□ 2 +\n {16}↑ you[^]*✓ in block 2 +· proven/)
    expect(viewOf([...news, hasProof(first, 2, first)])).toMatch(/✓ proven +· settled/)
    expect(viewOf([...news, onL1("StateUpdated", { to: { number: 2 } })])).toMatch(/✓ proven +✓ settled/)
  })

  it("fits into the terminal, and keeps a highlight among newer sentences", () => {
    const story = Array.from({ length: 50 }, (_, i) => ({ at: 0, text: `sentence ${i}.`, weight: i === 3 ? "highlight" : "usual" }))
    const view = viewOf(Array.from({ length: 99 }, (_, i) => block(i + 950)), { story })
    expect(view).toMatch(/□ 1048[^]*sentence 3\.[^]*sentence 49\./)
    expect(view.split("\n").length).toBeLessThan(24)
    expect(view).not.toMatch(/.{81}/)
  })
})
