import { expect, it } from "vitest"
import { cureOf, explainCondition, severityOf } from "../../src/domain/Condition.ts"

const resting = { _tag: "RepeatedReverts", reverts: 3, resumesAt: 0 }

it.for([
  [{ ...resting, kind: "update" }, /^blocking/],
  [{ ...resting, kind: "claim" }, /^warning/],
  [{ _tag: "RoleFailing", role: "settler", failure: "no disk" }, /^blocking/],
  [{ _tag: "RoleFailing", role: "reward-auditor", failure: "no disk" }, /^warning/],
  [{ _tag: "RoleFailing", role: "node", failure: "port 7710 is in use" }, /^warning/],
  [{ _tag: "AccountEmpty", balance: 0n, needed: 1n, account: "0xOwn" }, /Send ether to 0xOwn.*After a theft/],
  [
    { _tag: "JobQuarantined", job: "j", subject: "a proof", failure: "invalid", hosts: ["gpu-2"] },
    /has failed only on gpu-2/
  ],
  [{ _tag: "ProofsNotTaken", system: "groth16", isSwitchedOff: true }, /a decision .* Nothing is wrong with this node/],
  [{ _tag: "SourcePruned", reason: "no block 7" }, /op-node derive.*A block that cannot be read/],
  [{ _tag: "SuccessorNamed", contract: "0xNext", dueAt: 0n, takesProofs: false }, /Under `lignum up`, only restart/],
  [{ _tag: "ValidatorFailing", validator: "1", reason: "silent" }, /Under `lignum up`, correct it in rollup\.json/]
])("the facts of %o decide severity and advice", ([condition, text]) => {
  expect(`${severityOf(condition)}: ${explainCondition(condition)}. ${cureOf(condition)}`).toMatch(text)
})
