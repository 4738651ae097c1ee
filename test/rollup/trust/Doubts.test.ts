import { expect, it } from "@effect/vitest"
import { doubtsOf } from "../../../src/rollup/trust/Doubts.ts"

const deployment = {
  chainId: 1,
  block: 1,
  stateUpdate: "A",
  vault: "V",
  proofSystems: { sp1: { id: 1, verifier: "P" } }
}
const folder = { system: "sp1", developmentOnly: false }
const own = (address, more) => ({
  name: "StateUpdate",
  address,
  creation: "lignum",
  links: { vault: "V" },
  verifiers: [],
  ...more
})
const foreign = (address) => ({ name: "foreign", address })
const verifier = (more) => ({
  verifiers: [{ address: "P", id: 1, isOn: true, folder, matches: true, acceptsJunk: false, ...more }]
})

// Each line begins with the oldest contract.
it.each([
  ["an honest upgrade", [own("A", verifier()), own("B", verifier())], undefined],
  ["a hidden predecessor", [own("X"), own("A")], "fault"],
  ["a hidden predecessor that is disowned", [foreign("X"), own("A", { resumesAt: 5 })], "fault"],
  ["a foreign successor", [own("A"), foreign("X"), own("B")], "warning"],
  ["a foreign successor that is disowned", [own("A"), foreign("X"), own("B", { resumesAt: 5 })], "remark"],
  [
    "a resumption that may be forged",
    [own("A"), foreign("X"), own("B", { resumesAt: 5, creation: "not found" })],
    "warning"
  ],
  ["another creation", [own("A"), own("B", { creation: "other" }), own("C")], "fault"],
  ["a forged first contract that is disowned", [own("A", { creation: "other" }), own("B", { resumesAt: 5 })], "fault"],
  [
    "a forged successor that is disowned",
    [own("A"), own("B", { creation: "other" }), own("C", { resumesAt: 5 })],
    "warning"
  ],
  ["a forged verifier of lignum", [own("A", verifier({ folder: undefined, builtIn: { creation: "other" } }))], "fault"],
  ["a successor from a factory", [own("A"), own("B", { creation: "factory" })], "fault"],
  ["a verifier from a factory", [own("A", verifier({ folder: undefined, creation: "factory" })), own("B")], "fault"],
  [
    "a verifier from outside the deployment",
    [own("A", verifier({ matches: undefined, creation: "misplaced" }))],
    "fault"
  ],
  ["an unknown creation", [own("A"), own("B", { creation: "not found" })], "unchecked"],
  ["another vault", [own("A"), own("B", { links: { vault: "W" } })], "fault"],
  ["an unlisted verifier", [own("A", verifier({ id: 2 }))], "fault"],
  ["a verifier with other code", [own("A", verifier({ matches: false }))], "fault"],
  ["an earlier verifier with other code", [own("A", verifier({ matches: false })), own("B")], "warning"],
  [
    "an earlier verifier that accepts all",
    [own("A", verifier({ matches: false, acceptsJunk: true })), own("B")],
    "fault"
  ],
  ["a verifier without a folder", [own("A", verifier({ folder: undefined }))], "unchecked"],
  ["a verifier without a creation", [own("A", verifier({ matches: undefined }))], "unchecked"],
  ["a folder whose verifier accepts all", [own("A", verifier({ acceptsJunk: true }))], "warning"],
  ["development keys", [own("A", verifier({ folder: { ...folder, developmentOnly: true } }))], "warning"],
  ["a mock without a folder", [own("A", verifier({ folder: undefined, isMock: true }))], "warning"],
  ["a mock's successor", [own("A", verifier({ isMock: true })), own("B", verifier())], "warning"],
  ["a mock that is disowned", [own("A", verifier({ isMock: true })), own("B", { resumesAt: 5 })], "warning"],
  ["keys that let anyone forge", [own("A", verifier({ folder: { ...folder, forgeable: "no ceremony" } }))], "fault"]
])("judges %s", (_, line, worst) => {
  const doubts = doubtsOf({ fixed: [], served: line.toReversed() }, { deployment, office: line.at(-1).address })
  expect(doubts[0]?.level).toBe(worst)
})
