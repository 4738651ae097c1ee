import { assert, it } from "@effect/vitest"
import { Result } from "effect"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import { ValidatorSet } from "../../../src/domain/QuorumCertificate.ts"
import { approvalOf } from "../../../src/rollup/decisions/Review.ts"
import { proposalOf, progressOf } from "../../../src/rollup/decisions/DecisionProgress.ts"
import { tally } from "../../../src/rollup/decisions/Tally.ts"
import { entries, pairs } from "../deciding.ts"

const address = `0x${"11".repeat(20)}`
const inOffice = `0x${"22".repeat(20)}`
const validators = new ValidatorSet({ epoch: 1n, publicKeys: [pairs[0].publicKey, pairs[1].publicKey] })
const registry = { chainId: 1, address, now: 100, validators, inOffice, named: zeroAddress, namings: 1 }
const handOver = (url) => ({ kind: "hand-over", validators: [{ ...entries[2], url }] })

const ballot = (file, i, changes = {}) => {
  const proposal = { ...proposalOf(registry, handOver("http://right.example"), 60), ...changes }
  return { ...approvalOf(proposal, pairs[i]), file, decisionState: progressOf(proposal, registry, false) }
}
const a = ballot("a", 0)
const b = ballot("b", 1)

it("names each approval that does not count, and counts the others", () => {
  const bad = [
    [ballot("chain", 1, { chainId: 2 }), "another rollup"],
    [ballot("registry", 1, { registry: inOffice }), "another rollup"],
    [ballot("epoch", 1, { epoch: 0 }), "stale: other validators"],
    [ballot("time", 1, { validUntil: 100 }), "stale: it expired"],
    [ballot("naming", 1, { decision: { kind: "successor", contract: address, namings: 0 } }), "another decision"],
    [ballot("predecessor", 1, { decision: { kind: "switch-off", stateUpdate: address, system: 1 } }), "is not active"],
    [ballot("stranger", 2), "not an active validator"],
    [{ ...b, file: "forged", signature: a.signature }, "signature is wrong"],
    [{ ...b, file: "cut", signature: "0x12" }, "signature is wrong"],
    [{ ...a, file: "copy" }, "a has the same validator's"],
    [ballot("url", 1, { decision: handOver("http://wrong.example") }), "another proposal than a"]
  ]
  const { leftOut, outcome } = tally([a, ...bad.map(([each]) => each), b], validators)
  bad.forEach(([{ file }, reason], i) => assert.match(leftOut[i], new RegExp(`^${file}: .*${reason}`)))
  assert.deepStrictEqual(Result.getOrThrow(outcome), [a, b])
})

it("does not choose between two proposals that have a quorum", () => {
  const later = [0, 1].map((i) => ballot("later", i, { validUntil: 999 }))
  assert.include(tally([a, b, ...later], validators).outcome.failure, "both have a quorum")
})
