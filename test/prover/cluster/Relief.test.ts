import { describe, expect, it } from "vitest"
import { Alarm } from "../../../src/domain/Alarm.ts"
import { ProbeDistrust } from "../../../src/prover/cluster/HiddenOutages.ts"
import { gainOfMove, guardsOf, lacksOf, suspectsIn } from "../../../src/prover/cluster/Relief.ts"

const on = (cause, ...hosts) => new Alarm({ cause, since: 0, hosts })
const noL1 = { _tag: "L1Unavailable", reason: "silence" }
const noPeers = { _tag: "PeersUnreachable", peers: [] }
const noSigner = { _tag: "SignatureMissing", reason: "silence" }
const dispute = { _tag: "ProvidersDisagree", providers: [], question: "balance" }

/** What a role gains by a move from host a to host b. */
const gain = (role, ...alarms) =>
  gainOfMove(role, ...["a", "b"].map((host) => ({ lacks: lacksOf(host, alarms), guards: guardsOf(host, alarms) })))

describe("ND-4: a role", () => {
  it("moves for what it needs, also if both hosts lack something else", () => {
    expect(gain("proof-exchange", on(noL1, "a"), on(noPeers, "a", "b"))).toEqual(["L1"])
    expect(gain("settler", on(noSigner, "a"), on(noPeers, "b"))).toEqual(["the signer"])
    expect(gain("settler", on({ _tag: "L1Unreadable", failure: "no events" }, "a"))).toEqual(["L1"])
    expect(gain("tree-planner", on(noSigner, "a"))).toEqual([])
  })

  it("stays if the other host has the same outage, or another that it cannot bear", () => {
    expect(gain("settler", on(noL1, "a", "b"))).toEqual([])
    expect(gain("settler", on(noL1, "a"), on(noSigner, "b"))).toEqual([])
  })

  it("neither leaves a guard, nor moves to one", () => {
    expect(gain("settler", on(noL1, "a"), on(dispute, "a"))).toEqual([])
    expect(gain("settler", on(noSigner, "a"), on(dispute, "a"))).toEqual([])
    expect(gain("settler", on(noL1, "a"), on(dispute, "b"))).toEqual([])
    expect(gain("settler", on({ _tag: "ProofBudgetSpent", cost: 2n, left: 1n }, "a"))).toEqual([])
  })
})

it("ND-4: hosts try what any of them lacks, but one refused proof is no outage", () => {
  const oneProof = { _tag: "ProofServiceFailing", reason: "no bids", subject: "block 5" }
  const isolated = { _tag: "NodeIsolated", other: `0x${"1".repeat(40)}` }
  expect(suspectsIn([on(noL1, "a"), on(oneProof, "b"), on(isolated, "b")])).toEqual(["L1", "its peers"])
})

describe("ND-4: after an outage, a host", () => {
  const minute = 60_000
  /** The minutes for which it doubts its probe after an alarm of one minute. */
  const doubtAfter = (doubts, begins, hasFailed) => {
    doubts.saw("L1", { hasAlarm: true, hasFailed, isSuspect: true }, begins * minute)
    doubts.saw("L1", { hasAlarm: false, hasFailed: false, isSuspect: true }, (begins + 1) * minute)
    return Array.from({ length: 500 }).findIndex((_, minutes) => !doubts.doubts("L1", (begins + 1 + minutes) * minute))
  }

  it("trusts a probe that has shown it", () => {
    expect(doubtAfter(new ProbeDistrust(), 0, true)).toBe(0)
  })

  it("trusts its probe again once no host has had the alarm for five minutes", () => {
    const doubts = new ProbeDistrust()
    doubts.tookOver("L1", 0)
    expect(doubtAfter(doubts, 2, false)).toBe(20)
    doubts.saw("L1", { hasAlarm: false, hasFailed: false, isSuspect: false }, 8 * minute)
    expect(doubts.doubts("L1", 8 * minute)).toBe(false)
  })

  it("doubts a probe that has missed it, and longer after each takeover in vain", () => {
    const doubts = new ProbeDistrust()
    const inVainAt = (begins) => {
      doubts.tookOver("L1", begins * minute)
      return doubtAfter(doubts, begins + 2, false)
    }
    expect([doubtAfter(doubts, 0, false), ...[100, 200, 300].map(inVainAt), doubtAfter(doubts, 900, false)]).toEqual([
      5,
      20,
      80,
      240,
      5
    ])
  })
})
