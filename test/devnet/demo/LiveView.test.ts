import { Option } from "effect"
import { stripVTControlCharacters } from "node:util"
import { describe, expect, it } from "vitest"
import { renderFrame } from "../../../src/devnet/demo/LiveView.ts"
import { roleNames } from "../../../src/prover/rpc/RoleTransport.ts"
import { block, first, hasProof, onL1, play, proving, second, stopped } from "./news.ts"

const parameters = { fallbackBounty: 10n ** 16n, turnLength: 60 }
const frame = {
  pages: ["one", "two"],
  parameters,
  hasKeys: true,
  now: 10_000,
  since: 0,
  columns: 80,
  rows: 24,
  story: [],
  blocksPerUpdate: 2
}
const viewOf = (news, changes = {}) =>
  stripVTControlCharacters(renderFrame(play(...news).picture, { ...frame, ...changes }))
const turn = (holder) => ({
  _tag: "Turn",
  turn: { inFallback: Option.isSome(holder), holder, endsAt: Option.some(40n) }
})

describe("ND-5: the live view of a devnet", () => {
  it("counts down to the turns while all provers are stopped, and then names who can earn the bounty", () => {
    expect(viewOf([turn(Option.none()), stopped(first)])).toMatch(/watch it at two[^]*Any prover may settle/)
    expect(viewOf([turn(Option.none()), stopped(first), stopped(second)])).toContain(
      "In 00:30, L1 begins to give them turns"
    )
    expect(viewOf([turn(Option.some(second))])).toMatch(/turn of prover-2 for 00:30[^]*now 0.005 ETH/)
  })

  it("names the leader of the present run, and none for a run that no prover has booked", () => {
    const booked = onL1("RunBooked", { booking: { leader: second, deputy: null, lastBlock: 4 } })
    const settled = (number) => onL1("StateUpdated", { to: { number } })
    expect(viewOf([booked, settled(2)])).toContain("prover-2 leads the run up to block 4. If it is late")
    for (const tip of [1, 4]) expect(viewOf([booked, settled(tip)])).toContain("Any prover may settle")
  })

  it("shows no work of a process that has ended", () => {
    expect(viewOf([proving(first, 3)])).toMatch(/prover-1 +proves block 3 /)
    expect(viewOf([proving(first, 3), stopped(first)])).toMatch(/prover-1 +stopped/)
    expect(viewOf([proving(first, 3), stopped(first), stopped(first, false)])).toMatch(/prover-1 +starts/)
  })

  it("shows which host has which roles, and tells how the settler moves", () => {
    const hosts = (change) => ({ _tag: "Hosts", account: first, change })
    const role = (role, host) => hosts({ _tag: "Role", role, host })
    const power = (host, isKilled) => hosts({ _tag: "Power", host, isKilled })
    const processes = ["host-1", "host-2", "host-3"].map((name) => ({ name, state: "running", restarts: 0 }))
    const begun = [
      hosts({ _tag: "Processes", processes }),
      ...[...roleNames, "node"].map((name) => role(name, "host-1"))
    ]
    const view = viewOf(begun)
    expect(view).toMatch(
      /● host-1 +idle +checkpoint-watcher,[^●]*settler[^●]*● host-2 +idle +stands by[^]*host-3 +idle +only makes proofs/
    )
    expect(view).toContain("k kill the settler's host    b bring it back")
    expect([view.split("\n").length < 24, view.split("\n").every((line) => line.length <= 80)]).toEqual([true, true])
    expect(viewOf([])).not.toContain("kill")

    const killed = [...begun, power("host-1", true)]
    expect(viewOf(killed)).toContain("✗ host-1  killed; another host takes its roles")
    expect(viewOf([...killed, power("host-2", true)])).toContain("no control host is left")
    const busy = [...killed, proving(first, 25)]
    expect(viewOf(busy)).toMatch(/prover-1 +proves block 25/)
    expect(viewOf([...busy, power("host-2", true)])).toMatch(/prover-1 +has no control host/)
    expect(viewOf([...busy, power("host-2", true), power("host-2", false)])).toMatch(/prover-1 +starts/)
    const back = [...killed, role("settler", "host-2"), power("host-1", false)]
    expect(viewOf(back)).toMatch(/● host-2 +idle +settler\n/)
    expect(play(...back).told.slice(-3)).toEqual([
      "host-1 is killed, and the settler with it",
      "host-2 has taken over the settler from host-1",
      "host-1 starts again"
    ])
  })

  it("marks the way of the visitor's transfer", () => {
    const transfer = { from: 1, nonce: 7n }
    const news = [
      { _tag: "Sent", transfer },
      block(1, [{ transfer: { from: 1, nonce: 6n } }]),
      block(2, [{ transfer }])
    ]
    expect(viewOf(news)).toMatch(/blocks {4}□ 1 {3}□ 2\nheaviest.*\n {16}↑ you[^]*✓ in block 2 +· proven/)
    expect(viewOf([...news, hasProof(first, 2, first)])).toMatch(/✓ proven +· settled/)
    expect(viewOf([...news, onL1("StateUpdated", { to: { number: 2 } })])).toMatch(/✓ proven +✓ settled/)
  })

  it("counts by L1's clock when that was moved, and offers no bounty twice", () => {
    const ahead = { _tag: "L1Time", ahead: 20_000 }
    expect(viewOf([turn(Option.some(second)), ahead])).toContain("turn of prover-2 for 00:10")
    const paid = onL1("UpdatedInTurn", { bounty: 1n, at: { timestamp: 5n } })
    expect(viewOf([turn(Option.some(second)), paid])).toContain("It has earned this turn's bounty")
  })

  it("shows the price with its unit, the votes, and their effect", () => {
    expect(viewOf([block(1), onL1("Flagged", { prover: first })])).toMatch(
      /price +20 gwei per prover gas; 1 vote for more/
    )
    const raised = block(2, [], { proverPrice: 25n * 10n ** 9n, signalMultiplier: 1_250_000n })
    expect(viewOf([raised])).toMatch(/price +25 gwei per prover gas, raised by votes to 1.25 times\n/)
  })

  it("wraps a long sentence between words but not before a unit, and shows no time before the start", () => {
    const text = `${"word ".repeat(13)}0.00123 ETH ${"word ".repeat(20)}end`
    const view = viewOf([], { since: 5, story: [{ at: 0, text, weight: "usual" }] })
    expect(view).toMatch(/^00:00 {2}word.*word\n {7}0.00123 ETH/m)
    expect(view.replace(/\s+/g, " ")).toContain(text)
    expect(view).not.toMatch(/.{81}/)
  })

  it("shows an update although its details would fill the terminal", () => {
    const refunds = Array.from({ length: 50 }, (_, i) => ({ at: 0, text: `refund ${i}.`, weight: "detail" }))
    const story = [{ at: 0, text: "the update.", weight: "usual" }, ...refunds]
    expect(viewOf([block(1)], { story })).toMatch(/the update\.[^]*refund 49\./)
  })

  it("fits into the terminal, and keeps a highlight among newer sentences", () => {
    const story = Array.from({ length: 50 }, (_, i) => ({
      at: 0,
      text: `sentence ${i}.`,
      weight: i === 3 ? "highlight" : "usual"
    }))
    const view = viewOf(Array.from({ length: 99 }, (_, i) => block(i + 950)), { story })
    expect(view).toMatch(/□ 1048[^]*sentence 3\.[^]*sentence 49\./)
    expect(view.split("\n").length).toBeLessThan(24)
    expect(view).not.toMatch(/.{81}/)
  })
})
