import { assert, describe, it } from "@effect/vitest"
import { Wei } from "../../../src/domain/Amount.ts"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import { prover } from "../builders.ts"
import { bystander, ether, hour, leaves, minute, only, Scenario, signed, stateUpdate } from "./scenario.ts"

const delay = 168n * hour
const candidate = { stateUpdate: prover(0x51), systems: new Map([[1, { bindsMergers: false }]]) }
const forever = 2n ** 63n

const withdraw = (scenario: Scenario) =>
  scenario.call({ _tag: "NameSuccessor", successor: undefined, validUntil: forever, ...signed() })

const name = (scenario: Scenario, successor = candidate) =>
  scenario.call({ _tag: "NameSuccessor", successor, validUntil: forever, ...signed() })

const install = (scenario: Scenario) => {
  name(scenario)
  return scenario.wait(delay).call({ _tag: "InstallSuccessor" })
}

const switchOff = (scenario: Scenario, system: number) =>
  scenario.call({
    _tag: "SwitchOff",
    stateUpdate: scenario.state.office.stateUpdate,
    system,
    validUntil: forever,
    ...signed()
  })

describe("ST-10: a successor of the state update", () => {
  it("ST-10: takes office after the delay, and goes on from the tip", () => {
    const scenario = new Scenario()
    scenario.call({ _tag: "Fund", amount: 4n * ether })
    const last = scenario.checkpoint(4)
    scenario.submit(scenario.updateTo(2, [last]))
    const dueAt = scenario.at + delay
    assert.deepEqual(name(scenario), [{ _tag: "SuccessorNamed", successor: candidate.stateUpdate, dueAt }])
    scenario.wait(delay - 1n)
    assert.deepEqual(scenario.refused({ _tag: "InstallSuccessor" }), ["ST10_NotDue", dueAt])
    const installed = scenario.wait(1n).call({ _tag: "InstallSuccessor" })
    assert.deepEqual(installed, [{
      _tag: "SuccessorInstalled",
      predecessor: stateUpdate,
      successor: candidate.stateUpdate
    }])
    assert.strictEqual(scenario.observed().idleSince, scenario.at)
    scenario.submit(scenario.updateTo(4, [last]))
    assert.deepInclude(scenario.observed(), {
      stateUpdate: candidate.stateUpdate,
      successor: zeroAddress,
      successorDueAt: 0n,
      claimed: { fees: 4n * ether, gas: 64_000n }
    })
  })

  it("ST-11: resumes at a checkpoint that is not before the tip, and claims its sums", () => {
    const scenario = new Scenario()
    const early = scenario.checkpoint(1)
    const last = scenario.checkpoint(4)
    scenario.submit(scenario.updateTo(2, [early, last]))
    name(scenario, { ...candidate, resumeAt: early })
    assert.deepEqual(scenario.wait(delay).refused({ _tag: "InstallSuccessor" }), ["ST11_CannotResume", early.id, 2n])
    name(scenario, { ...candidate, resumeAt: last })
    scenario.wait(delay).call({ _tag: "InstallSuccessor" })
    assert.deepInclude(scenario.observed(), { tip: { hash: last.blockHash, number: 4 }, claimed: last.totals })
  })

  it("ST-10: can be withdrawn, and needs the quorum, a contract and a valid date", () => {
    const scenario = new Scenario()
    name(scenario)
    assert.deepEqual(withdraw(scenario), [{ _tag: "SuccessorNamed", successor: zeroAddress, dueAt: 0n }])
    scenario.wait(delay)
    assert.deepEqual(scenario.refused({ _tag: "InstallSuccessor" }), ["ST10_NoSuccessor"])
    const decision = { _tag: "NameSuccessor", successor: candidate, validUntil: forever } as const
    assert.deepEqual(scenario.refused({ ...decision, successor: undefined, ...signed() }), ["ST10_NoSuccessor"])
    assert.deepEqual(scenario.refused({ ...decision, successor: prover(7), ...signed() }), ["ST10_NoSuccessor"])
    assert.deepEqual(scenario.refused({ ...decision, ...signed(3n) }), ["CP2_QuorumNotReached", 2n, 3n])
    assert.deepEqual(scenario.refused({ ...decision, validUntil: scenario.at - 1n, ...signed() }), [
      "CP3_DecisionExpired",
      scenario.at - 1n
    ])
  })

  it("ST-10: expires if no account installs it for as long again", () => {
    const scenario = new Scenario()
    name(scenario)
    const endsAt = scenario.at + 2n * delay
    scenario.wait(2n * delay + 1n)
    assert.deepEqual(scenario.refused({ _tag: "InstallSuccessor" }), ["ST10_Expired", endsAt])
  })

  it("ST-10: takes office only once", () => {
    const scenario = new Scenario()
    install(scenario)
    for (const stateUpdate of [candidate.stateUpdate, scenario.state.office.predecessors[0]!]) {
      name(scenario, { ...candidate, stateUpdate })
      assert.deepEqual(scenario.wait(delay).refused({ _tag: "InstallSuccessor" }), ["ST10_OnlyOnce"])
    }
  })

  it("ST-10, RW-6: pays no age bonus for the time before its office", () => {
    const scenario = new Scenario({ bonusCap: Wei.make(ether) })
    scenario.call({ _tag: "Endow", amount: 10n * ether })
    scenario.call({ _tag: "Fund", amount: 2n * ether })
    const last = scenario.checkpoint(2)
    install(scenario)
    assert.deepEqual(only(scenario.submit(scenario.updateTo(1, [last])), "Released"), [])
    scenario.wait(4n * hour)
    assert.notDeepEqual(only(scenario.submit(scenario.updateTo(2, [last])), "Released"), [])
  })
})

describe("ST-11: verifiers that are switched off", () => {
  it("ST-11: refuse updates, while the other system still proves", () => {
    const scenario = new Scenario()
    const last = scenario.checkpoint(2)
    assert.deepEqual(switchOff(scenario, 1), [{ _tag: "VerifierSwitchedOff", system: 1 }])
    assert.deepEqual(scenario.refusedUpdate(scenario.updateTo(1, [last])), ["ST3_SystemUnknown", 1n])
    scenario.submit(scenario.updateTo(1, [last], { system: 2 }))
    assert.deepEqual(
      scenario.refused({ _tag: "SwitchOff", stateUpdate, system: 1, validUntil: forever, ...signed() }),
      ["ST3_SystemUnknown", 1n]
    )
  })

  it("ST-11: of the named successor are off when it takes office", () => {
    const scenario = new Scenario()
    const last = scenario.checkpoint(2)
    const decision = {
      _tag: "SwitchOff",
      stateUpdate: candidate.stateUpdate,
      system: 1,
      validUntil: forever,
      ...signed()
    } as const
    assert.deepEqual(scenario.refused(decision), ["ST10_NoSuccessor"])
    name(scenario)
    scenario.call(decision)
    scenario.wait(delay).call({ _tag: "InstallSuccessor" })
    assert.deepEqual(scenario.refusedUpdate(scenario.updateTo(1, [last])), ["ST3_SystemUnknown", 1n])
  })

  it("ST-11: with none on, no turn passes and nothing is reverted, until a successor takes office", () => {
    const scenario = new Scenario()
    scenario.provers(prover(1), prover(2))
    const last = scenario.checkpoint(2)
    scenario.wait(25n * hour).call({ _tag: "AnnounceRevert" })
    switchOff(scenario, 1)
    assert.notStrictEqual(scenario.observed().idleSince, 0n)
    switchOff(scenario, 2)
    scenario.wait(48n * hour)
    assert.deepInclude(scenario.observed(), {
      idleSince: 0n,
      turn: { inFallback: false, index: 0, holder: zeroAddress, endsAt: 0n }
    })
    assert.deepEqual(scenario.refused({ _tag: "AnnounceRevert" }), ["ST11_NoVerifier"])
    assert.deepEqual(scenario.refused({ _tag: "RevertUnproven", fallback: scenario.genesis, oldest: last }), [
      "ST11_NoVerifier"
    ])
    install(scenario)
    assert.strictEqual(scenario.observed().revertDueAt, 0n, "the announcement stays with the predecessor")
    assert.strictEqual(scenario.observed().turn.endsAt, scenario.at + 5n * hour)
    scenario.wait(minute).submit(scenario.updateTo(2, [last], { leaves: leaves(1, 2) }), bystander)
  })
})
