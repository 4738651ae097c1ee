/** The vault's balances and events after one payment. The shares of a pot are 60 / 15 / 10 / 10 / 5 per cent. */
import { describe, expect, it } from "vitest"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { refund, refundCredits, reward, rewardRedundancy } from "../../../src/domain/contracts/Payout.ts"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { emptyVault } from "../../../src/domain/contracts/Vault.ts"
import { prover } from "../builders.ts"

const [one, two, merger, submitter] = [1, 2, 3, 4].map((i) => prover(i))
const hour = 3_600n
const now = 5n * hour
const fund = { refundMaxBaseFee: 3n, refundUpdateGas: 400, refundBlockGas: 10, updateBlocks: 4 }
const led = { ...fund, leadTime: 600 }

const parametersWith = (rules) => ({ ...defaultParameters, submissionGas: 100, market: { ...noMarketRules, ...rules } })
const vaultWith = (balances) => ({ ...emptyVault, window: 5n, ...balances })
const leaf = (prover, proverFees, proverGas = 0n) => ({ prover, proverFees, proverGas })

const credited = (number, account, kind, amount) => ({ _tag: "Credited", number, account, kind, amount })
const moved = (_tag) => (reserve, firstNumber, lastNumber, amount) => ({
  _tag,
  reserve,
  firstNumber,
  lastNumber,
  amount
})
const [reserved, released] = ["Reserved", "Released"].map(moved)
const only = ({ effects }, ...tags) => effects.filter(({ _tag }) => tags.includes(_tag))
const creditsOf = ({ state }) =>
  Object.fromEntries([...state.accounts].map(([account, { credit }]) => [account, credit]))

/** Pays an update whose first block is 11. */
const pay = (leaves, { rules = {}, vault = {}, ...payment } = {}) =>
  reward(
    vaultWith({ unallocated: 100_000n, ...vault }),
    parametersWith(rules),
    { leaves, firstNumber: 11, mergers: [], bonuses: [], submitter, bounty: 0n, baseFee: 0n, ...payment },
    now
  )

describe("the pots of an update", () => {
  it("RW-2, RW-3, RW-6, ST-6: pay provers, mergers, the submitter and the reserves, in the vault's order", () => {
    const paid = pay([leaf(one, 10_000n), leaf(two, 20_000n)], {
      vault: { protocolReserve: 5_000n, young: 7n },
      mergers: [merger, one],
      bonuses: [1_000n, 0n],
      bounty: 300n
    })
    expect(paid.effects).toEqual([
      credited(11, one, "leaf", 6_000n),
      credited(11, one, "bonus", 600n),
      credited(12, two, "leaf", 12_000n),
      credited(12, merger, "merge", 2_325n),
      credited(12, one, "merge", 2_325n),
      credited(12, submitter, "submission", 3_100n),
      released("protocol", 11, 12, 1_000n),
      reserved("redundancy", 11, 12, 3_100n),
      reserved("protocol", 11, 12, 1_550n),
      released("protocol", 12, 12, 300n),
      credited(12, submitter, "bounty", 300n)
    ])
    expect(creditsOf(paid)).toEqual({ [one]: 8_925n, [two]: 12_000n, [merger]: 2_325n, [submitter]: 3_400n })
    expect(paid.shares).toEqual([1_100n, 2_000n])
    expect(paid.state).toMatchObject({ unallocated: 70_000n, protocolReserve: 5_250n, young: 3_107n, assignees: 0 })
    expect(paid.state).not.toHaveProperty("allowance")
  })

  it("RW-3: leave the reserve what does not divide among the mergers", () => {
    const paid = pay([leaf(one, 10_000n)], { mergers: Array(7).fill(merger) })
    expect([creditsOf(paid)[merger], paid.state.protocolReserve]).toEqual([7n * 214n, 502n])
  })

  it("RW-7: emit no event and open no account without an amount", () => {
    const { effects, state } = pay([leaf(one, 0n)], { mergers: [merger] })
    expect([effects, state]).toEqual([[], vaultWith({ unallocated: 100_000n })])
  })

  it("RW-6: take bonuses from the reserve as it was before the update, oldest block first", () => {
    const paid = pay([leaf(one, 0n), leaf(two, 0n), leaf(merger, 0n)], {
      vault: { protocolReserve: 1_400n },
      bonuses: [1_000n, 1_000n, 1_000n]
    })
    expect(creditsOf(paid)).toEqual({ [one]: 750n, [two]: 300n, [submitter]: 140n })
    expect(paid.state.protocolReserve).toBe(70n)
  })

  it("ST-6: pay a bounty up to the reserve after the split", () => {
    const paid = pay([leaf(one, 10_000n)], { vault: { protocolReserve: 20n }, bounty: 521n })
    expect([paid.effects.at(-1), paid.state.protocolReserve]).toEqual([credited(11, submitter, "bounty", 520n), 0n])
  })

  it("ST-6: pay no submission share, gas or bounty in another prover's turn", () => {
    const paid = pay([leaf(one, 10_000n)], { submitter: undefined, bounty: 300n, baseFee: 10n })
    expect([creditsOf(paid), paid.state.protocolReserve]).toEqual([{ [one]: 7_500n }, 1_500n])
  })

  it("RW-10: first cover the submission's gas for each block, with up to half of fees and bonus", () => {
    const leaves = [leaf(one, 4_000n), leaf(one, 4_000n)]
    const creditsAt = (baseFee) =>
      creditsOf(pay(leaves, { rules: led, vault: { protocolReserve: 2_000n }, bonuses: [2_000n, 0n], baseFee }))
    expect(creditsAt(10n)).toEqual({ [one]: 6_000n, [submitter]: 2_000n + 800n })
    expect(creditsAt(26n)).toEqual({ [one]: 3_750n, [submitter]: 5_000n + 500n })
  })

  it("FM-3: add each block's gas to its prover's decayed reputation, and to the total", () => {
    const workedAt = now - BigInt(defaultParameters.reputationHalfLife)
    const accounts = new Map([[one, { credit: 9n, reputation: { amount: 100n, workedAt, updates: 2 } }]])
    const vault = { accounts, totalReputation: { amount: 100n, at: workedAt } }
    const { state } = pay([leaf(one, 0n, 5n), leaf(two, 0n, 7n), leaf(one, 0n, 1n)], { vault })
    expect(Object.fromEntries(state.accounts)).toEqual({
      [one]: { credit: 9n, reputation: { amount: 56n, workedAt: now, updates: 3 } },
      [two]: { credit: 0n, reputation: { amount: 7n, workedAt: now, updates: 1 } }
    })
    expect(state.totalReputation).toEqual({ amount: 63n, at: now })
    expect([accounts.size, accounts.get(one).reputation.amount], "the earlier vault stays as it was").toEqual([1, 100n])
  })

  it("RW-4: let expired shares lapse first, so that these can pay a bonus", () => {
    const { effects, state } = pay([leaf(one, 0n)], {
      vault: { window: 4n, young: 7n, old: 1_000n },
      bonuses: [2_000n]
    })
    expect(effects.slice(0, 2)).toEqual([{ _tag: "Lapsed", amount: 1_000n }, credited(11, one, "bonus", 750n)])
    expect(state).toMatchObject({ window: 5n, young: 100n, old: 7n, protocolReserve: 50n })
  })

  it.each([[2, 25n, 53n], [5, 20n, 3n]])(
    "RW-12: give each of %i blocks %i wei of the rolled-over shares, if a full update has 4 blocks",
    (blocks, each, rolled) => {
      const rules = { updateBlocks: 4, rollover: true }
      const { shares, state } = pay(Array(blocks).fill(leaf(one, 10n)), { rules, vault: { rolled: 103n } })
      expect(shares).toEqual(Array(blocks).fill(1n + each))
      expect(state).toMatchObject({ rolled, young: BigInt(blocks) * (1n + each) })
    }
  )
})

describe("RW-1, RW-9: a vault that lacks fees", () => {
  it("pays what it has, and owes each prover the rest", () => {
    const paid = pay([leaf(one, 1_000n), leaf(two, 1_000n), leaf(one, 500n)], { vault: { unallocated: 1_400n } })
    expect(only(paid, "PotShort")).toEqual([
      { _tag: "PotShort", number: 12, proverFees: 1_000n, pot: 400n },
      { _tag: "PotShort", number: 13, proverFees: 500n, pot: 0n }
    ])
    const of = new Map([[12, { prover: two, amount: 600n }], [13, { prover: one, amount: 500n }]])
    expect([paid.state.unallocated, paid.state.debts]).toEqual([0n, { of, owed: 1_100n, backed: 0n, oldest: 12 }])
    expect(creditsOf(paid)).toEqual({ [one]: 750n, [two]: 300n, [submitter]: 140n })
  })

  it("keeps older debts first in line", () => {
    const debts = { of: new Map([[3, { prover: two, amount: 8n }]]), owed: 8n, backed: 2n, oldest: 3 }
    const { state } = pay([leaf(one, 10n)], { vault: { unallocated: 0n, debts } })
    const of = new Map([[3, { prover: two, amount: 8n }], [11, { prover: one, amount: 10n }]])
    expect([state.debts, debts.of.size]).toEqual([{ of, owed: 18n, backed: 2n, oldest: 3 }, 1])
  })

  it("owes at most 2^96 - 1 wei for one pot", () => {
    const { state } = pay([leaf(one, 2n ** 95n), leaf(one, 2n ** 95n)], { rules: led, vault: { unallocated: 0n } })
    expect(state.debts.owed).toBe(2n ** 96n - 1n)
  })
})

describe("RW-11: top-ups", () => {
  const rules = { ...fund, minPot: 1_000n }
  const leaves = [leaf(one, 400n), leaf(two, 0n), leaf(merger, 2_000n)]
  const allowanceOf = (left) => left === undefined ? undefined : { number: 8, fees: 9n, left }

  it.each([
    ["in full without an allowance", 5_000n, undefined, 1_600n, undefined],
    ["in full within the allowance", 5_000n, 1_700n, 1_600n, 100n],
    ["in full with all of the allowance", 5_000n, 1_600n, 1_600n, 0n],
    ["up to the fund's balance", 1_000n, undefined, 1_000n, undefined],
    ["up to the fund's balance, and the allowance falls by all that the pots lack", 1_000n, 1_700n, 1_000n, 100n]
  ])("fill small pots %s", (_, settlementFund, limit, topUps, left) => {
    const paid = pay(leaves, { rules, vault: { settlementFund, allowance: allowanceOf(limit) } })
    expect(creditsOf(paid)).toMatchObject({ [one]: 750n, [two]: (topUps - 600n) * 3n / 4n, [merger]: 1_500n })
    expect(only(paid, "TopUpsLimited", "Released")).toEqual([released("settlement", 11, 13, topUps)])
    expect(paid.state).toMatchObject({ settlementFund: settlementFund - topUps, unallocated: 97_600n })
    expect(paid.state.allowance).toEqual(allowanceOf(left))
  })

  it("end with the allowance, and an event says so", () => {
    const paid = pay(leaves, { rules, vault: { settlementFund: 5_000n, allowance: allowanceOf(1_599n) } })
    expect(only(paid, "TopUpsLimited", "Released")).toEqual([
      { _tag: "TopUpsLimited", number: 13, limit: 1_599n },
      released("settlement", 11, 13, 1_599n)
    ])
    expect(paid.state).toMatchObject({ settlementFund: 3_401n, allowance: allowanceOf(0n) })
  })

  it("do not replace the fees that the vault lacks", () => {
    const paid = pay([leaf(one, 600n)], { rules, vault: { unallocated: 0n, settlementFund: 5_000n } })
    expect([creditsOf(paid)[one], paid.state.debts.owed, paid.state.settlementFund]).toEqual([300n, 600n, 4_600n])
  })
})

describe("RW-13: assigned blocks", () => {
  const rules = { ...fund, minPot: 1_000n, assignedBlocks: true }
  const order = [one, two, merger]

  it("pay a substitute only the bonus, give the fees to the reserve, and leave no debt", () => {
    const vault = { assignees: 2, unallocated: 1_300n, settlementFund: 5_000n, protocolReserve: 100n }
    const paid = pay([leaf(two, 1_000n), leaf(two, 500n)], { rules, vault, order, bonuses: [0n, 100n] })
    expect(only(paid, "Substituted", "PotShort", "Credited")).toEqual([
      credited(11, two, "leaf", 750n),
      { _tag: "Substituted", number: 12, assignee: one, prover: two },
      credited(12, two, "bonus", 75n),
      credited(12, submitter, "submission", 110n)
    ])
    expect(paid.state).toMatchObject({ unallocated: 0n, settlementFund: 5_000n, protocolReserve: 355n })
    expect(paid.state.debts.owed).toBe(0n)
  })

  it("go round the provers of the last update, and round none without the rule or without provers", () => {
    const leaves = [leaf(submitter, 1_000n)]
    const outcomes = [{ rules, order }, { order }, { rules, vault: { assignees: 2 } }].map((each) => pay(leaves, each))
    expect(outcomes.map(({ state }) => state.assignees)).toEqual([3, 0, 0])
    expect(outcomes.flatMap((paid) => only(paid, "Substituted"))).toEqual([])
  })
})

describe("RW-14: a stretch", () => {
  it("is one pot under its last block, and the reserve gets the redundancy share that does not divide", () => {
    const paid = pay([leaf(two, 1_000n), leaf(one, 300n), leaf(one, 300n), leaf(one, 300n), leaf(two, 0n)], {
      rules: led,
      vault: { protocolReserve: 9_000n },
      bonuses: [0n, 20n, 30n, 50n, 200n]
    })
    expect(paid.effects.slice(0, 7)).toEqual([
      { _tag: "StretchPaid", number: 11, account: two, blocks: 1 },
      credited(11, two, "leaf", 750n),
      { _tag: "StretchPaid", number: 14, account: one, blocks: 3 },
      credited(14, one, "leaf", 675n),
      credited(14, one, "bonus", 75n),
      { _tag: "StretchPaid", number: 15, account: two, blocks: 1 },
      credited(15, two, "bonus", 150n)
    ])
    expect(paid.shares).toEqual([100n, 33n, 33n, 33n, 20n])
    expect(paid.state).toMatchObject({ young: 219n, protocolReserve: 9_000n - 300n + 111n })
  })

  it("has an event of its own only if its prover earns nothing", () => {
    const eventsOf = (fees, bonus) => {
      const payment = { rules: led, vault: { protocolReserve: bonus }, bonuses: [bonus, 0n] }
      return only(pay([leaf(one, fees, 3n), leaf(one, 0n, 4n)], payment), "NothingEarned")
    }
    const event = { _tag: "NothingEarned", number: 12, account: one, blocks: 2, pot: 1n, proverGas: 7n }
    expect([eventsOf(1n, 0n), eventsOf(0n, 1n), eventsOf(100n, 100n)]).toEqual([[event], [event], []])
  })
})

describe("RW-11: the refund", () => {
  const update = { submitter, firstNumber: 11, blocks: 2, elapsed: 0n, baseFee: 2n }
  const refundWith = (settlementFund, change = {}, rules = fund) =>
    refund(vaultWith({ settlementFund }), parametersWith(rules), { ...update, ...change })

  it.each([[2n, 440n], [3n, 660n], [4n, 660n]])("at a base fee of %i is %i wei from the fund", (baseFee, amount) => {
    const paid = refundWith(660n, { baseFee })
    expect(paid.effects).toEqual([released("settlement", 11, 12, amount), credited(12, submitter, "refund", amount)])
    expect([creditsOf(paid), paid.state.settlementFund]).toEqual([{ [submitter]: amount }, 660n - amount])
  })

  it("ends with the fund's balance, and an event says what was due", () => {
    const short = (paid) => ({ _tag: "RefundShort", number: 12, due: 440n, paid })
    expect(refundWith(439n)).toMatchObject({
      effects: [short(439n), released("settlement", 11, 12, 439n), credited(12, submitter, "refund", 439n)],
      state: { settlementFund: 0n }
    })
    expect(refundWith(0n).effects).toEqual([short(0n)])
  })

  it("is nothing without a base fee, or without a fund", () => {
    const unchanged = { state: vaultWith({ settlementFund: 660n }), effects: [] }
    expect([refundWith(660n, { baseFee: 0n }), refundWith(660n, {}, {})]).toEqual([unchanged, unchanged])
  })

  it("RW-14: grows with each stretch after the first", () => {
    const amountOf = (change) => creditsOf(refundWith(10n ** 6n, { baseFee: 1n, ...change }, led))[submitter]
    const changes = [{}, { stretches: 2 }, { stretches: 2, opensRedundancy: false }]
    expect(changes.map(amountOf)).toEqual([220n, 220n + 12_077n, 220n + 9_932n])
  })

  it.each([[11, 10, 12], [1, 1, 3]])(
    "of a second-revision vault names the reported blocks: from block %i on, those are %i to %i",
    (firstNumber, first, last) => {
      const refunds = [{ updateGas: 600, blockGas: 10, ancestryGas: 0, stepGas: 0, stepHeaders: 1 }]
      expect(refundWith(660n, { firstNumber }, { ...fund, vaultRevision: 2, refunds }).effects).toEqual([
        released("settlement", first, last, 660n),
        credited(last, submitter, "refund", 660n)
      ])
    }
  )

  it.each([
    [10n ** 9n, 0n, 2, 11_600n],
    [10n ** 9n - 7n, 7n, 1, 5_800n],
    [10n ** 9n - 8n, 7n, 2, 0n],
    [10n ** 9n, 0n, 0, 0n]
  ])(
    "after pots of %i wei of fees and %i of top-ups is, for %i merge credits, %i wei",
    (fees, topUps, credits, due) => {
      const after = vaultWith({ unallocated: 10n ** 9n, settlementFund: 20_000n })
      const before = vaultWith({ unallocated: 10n ** 9n + fees, settlementFund: 20_000n + topUps })
      const paid = refundCredits({ before, after }, parametersWith(led), update, credits)
      expect(only(paid, "Credited")).toEqual(due === 0n ? [] : [credited(12, submitter, "refund", due)])
      expect(paid.state).toMatchObject({ unallocated: 10n ** 9n, settlementFund: 20_000n - due })
    }
  )
})

describe("RW-4: a redundant proof", () => {
  const payment = { holder: one, firstNumber: 11, earned: [30n, 0n, 12n] }
  const payAt = (time, settledAt) =>
    rewardRedundancy(vaultWith({ young: 100n, old: 200n }), parametersWith({}), { ...payment, settledAt }, time)

  it("earns each block's share, and no reputation", () => {
    const { effects, state } = payAt(now, now)
    expect(effects).toEqual([
      credited(11, one, "redundancy", 30n),
      credited(13, one, "redundancy", 12n),
      released("redundancy", 11, 13, 42n)
    ])
    expect([...state.accounts]).toEqual([[one, { credit: 42n, reputation: { amount: 0n, workedAt: 0n, updates: 0 } }]])
    expect(state.totalReputation).toEqual(emptyVault.totalReputation)
  })

  it("is paid from the shares of its update's window", () => {
    expect(payAt(now + 9n, now).state).toMatchObject({ young: 58n, old: 200n })
    expect(payAt(now + 9n, now - 1n).state).toMatchObject({ young: 100n, old: 158n })
  })

  it("is paid after expired shares have lapsed", () => {
    const { effects, state } = payAt(now + hour, now + 9n)
    expect(effects[0]).toEqual({ _tag: "Lapsed", amount: 200n })
    expect(state).toMatchObject({ young: 0n, old: 58n, protocolReserve: 200n })
  })
})
