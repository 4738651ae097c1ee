import { expect, it } from "vitest"
import { proposeLimits } from "../../../src/domain/launch/Consent.ts"

const work = { gas: 1_400_000n, funds: 0n }
const payments = { bond: 700n, proverGasCost: 30n, work, market: { baseFee: 0n, priorityFee: 0n } }
const proposed = { prover: 730n, maxBond: 700n, deployment: { maxCost: 2n * 10n ** 15n, gas: work.gas } }
const stored = { prover: 512n, maxBond: 500n, deployment: { maxCost: 99n, gas: 5n } }

it.for([
  ["a first one has the proposed limits", undefined, { yes: true }, proposed],
  ["--yes raises no stored limit", stored, { yes: true }, { ...stored, deployment: { maxCost: 99n, gas: work.gas } }],
  ["a typed answer raises all of them", stored, { yes: false }, proposed],
  ["one of 0.11.0 has no limits to keep", { prover: 512n }, { yes: true }, proposed],
  [
    "flags raise their own limits, and not the prover's gas",
    stored,
    { yes: true, maxBond: 900n, maxDeployCost: 111n },
    { prover: 912n, maxBond: 900n, deployment: { maxCost: 111n, gas: work.gas } }
  ]
])("consent: %s", ([, before, flags, limits]) => {
  expect(proposeLimits(payments, before, flags)).toStrictEqual(limits)
})

it("a consent for a deployed rollup allows no deployment", () => {
  const limits = proposeLimits({ ...payments, work: undefined }, stored, { yes: false, maxDeployCost: 111n })
  expect(limits).toStrictEqual({ prover: 730n, maxBond: 700n })
})
