import { assert, it } from "@effect/vitest"
import { rulesOf } from "../../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters as parameters } from "../../../../src/domain/contracts/ProtocolParameters.ts"
import { raceTerms, updateCredits } from "../../../../src/domain/contracts/UpdateRewards.ts"
import { auditDeed } from "../../../../src/prover/roles/auditor/TransactionAudit.ts"
import { expectedCredits } from "../../../../src/prover/roles/settler/Assembly.ts"
import { prover } from "../../../domain/builders.ts"

const account = prover(1)
const early = prover(2)
const late = prover(3)
const blocks = [1, 2, 3, 4].map((number) => ({ number, prover: account, proverFees: 10n ** 18n }))
const mergers = [early, late, account]
const expected = [
  ...blocks.map(({ number, proverFees }) => ({ block: number, account, kind: "leaf", amount: 0n, proverFees })),
  ...mergers.map((merger) => ({ block: 4, account: merger, kind: "merge", amount: 0n }))
]

/** The differences that the auditor finds if L1 paid these mergers, and the blocks from `first` on. */
const audit = (first, paid, revision) => {
  const found = { checkpoints: [], baseFee: 0n, unallocated: 10n ** 19n, protocolReserve: 0n }
  const facts = { ...found, submitter: account, terms: raceTerms, blocks: blocks.slice(first - 1), settledAt: 1n }
  const credits = updateCredits(parameters, { ...facts, mergers: paid })
  const deed = { at: { timestamp: 1n }, update: { ...found, first, holder: null, bounty: 0n }, credits }
  return auditDeed({ account, parameters, revision }, deed, expected)
}

it("RW-3: after an overlap, the auditor takes the merge credits of the contract's revision, and no others", () => {
  assert.isEmpty(audit(3, [late, account]))
  assert.isEmpty(audit(3, mergers, 1))
  assert.isNotEmpty(audit(3, mergers, 2))
  assert.isNotEmpty(audit(3, [early, late]))
  assert.isNotEmpty(audit(1, [late, account]))
})

it("RW-3: a sole merger's update passes the audit of either revision, whichever one the settler has assumed", () => {
  const market = { ...rulesOf(parameters), refundMaxBaseFee: 1n, updateBlocks: 4, leadTime: 600 }
  const led = { ...parameters, market }
  const found = { checkpoints: [], baseFee: 0n, unallocated: 10n ** 19n, protocolReserve: 0n }
  const leaves = blocks.map((block) => ({ ...block, proverFees: 10n ** 18n + 7n }))
  const update = { mergers: [account, account, account], statement: { from: { number: 0 }, leaves, to: { number: 4 } } }
  const facts = {
    ...found,
    submitter: account,
    terms: raceTerms,
    blocks: leaves,
    mergers: update.mergers,
    settledAt: 1n
  }
  const differences = (assumed, revision, paid = revision) => {
    const credits = updateCredits(led, { ...facts, revision: paid })
    const deed = { at: { timestamp: 1n }, update: { ...found, first: 1, holder: null, bounty: 0n }, credits }
    const stored = expectedCredits(update, updateCredits(led, { ...facts, revision: assumed }))
    return auditDeed({ account, parameters: led, revision }, deed, stored)
  }
  assert.isEmpty([...differences(6, 6), ...differences(6, 7), ...differences(7, 6), ...differences(7, 7)])
  assert.isNotEmpty(differences(6, 6, 7))
})

it("RW-11: only the rollup's first update may get a smaller refund than the node's clock suggests", () => {
  const market = {
    ...rulesOf(parameters),
    refundMaxBaseFee: 10n,
    refundUpdateGas: 800,
    updateBlocks: 8,
    updateInterval: 60
  }
  const rules = { account, parameters: { ...parameters, market } }
  const found = {
    checkpoints: [],
    baseFee: 1n,
    unallocated: 10n ** 19n,
    protocolReserve: 0n,
    settlementFund: 10n ** 9n
  }
  const audited = (first, updatedAt) => {
    const facts = { ...found, submitter: account, terms: raceTerms, blocks: blocks.slice(first - 1), settledAt: 60n }
    const credits = updateCredits(rules.parameters, { ...facts, mergers: [], updatedAt })
    const deed = {
      at: { timestamp: 60n },
      update: { ...found, first, holder: null, bounty: 0n, updatedAt: 0n },
      credits
    }
    return auditDeed(rules, deed, expected.filter(({ kind }) => kind === "leaf"))
  }
  assert.isEmpty([...audited(1, 0n), ...audited(1, 24n), ...audited(2, 0n)])
  assert.deepStrictEqual(audited(2, 24n).map(({ kind }) => kind), ["refund"])
})
