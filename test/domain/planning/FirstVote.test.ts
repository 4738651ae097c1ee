import { describe, expect, it } from "vitest"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { Earnings } from "../../../src/domain/planning/pay/Earnings.ts"
import { firstVoteFor, missingVoteIn } from "../../../src/domain/planning/pay/FirstVote.ts"
import { passesOver } from "../../../src/domain/planning/pay/ReservationPrice.ts"

describe("FM-3: what a prover can expect from earning its vote", () => {
  const voter = { epoch: 3n, flagged: false, registered: true, minUpdates: 5, updates: 5, reputation: 40n }
  const terms = { ceiling: 77n, raiseTime: 900 }

  it.each([
    ["it may vote already", {}, 41n, undefined],
    ["it has voted in this epoch", { flagged: true }, 41n, undefined],
    ["it is not registered", { registered: false, updates: 0, reputation: 0n }, 41n, undefined],
    ["it lacks one update, and no other prover has reputation", { updates: 4 }, 40n, { price: 77n, othersNeed: 0 }],
    ["it lacks one update, and another prover has reputation", { updates: 4 }, 41n, { price: 77n, othersNeed: 900 }],
    ["no prover has reputation", { reputation: 0n }, 0n, { price: 77n, othersNeed: 0 }],
    ["only other provers have reputation", { reputation: 0n }, 1n, { price: 77n, othersNeed: 900 }]
  ])("if %s", (_, change, totalReputation, expected) => {
    expect(missingVoteIn({ ...voter, ...change }, totalReputation, terms)).toEqual(expected)
  })

  it("is the highest price that a header can state, if the rollup has no ceiling", () => {
    const missing = missingVoteIn({ ...voter, updates: 0 }, 40n, { ...terms, ceiling: undefined })
    expect(missing).toEqual({ price: 0xffff_ffff_ffff_ffffn, othersNeed: 0 })
  })
})

it.each([
  ["its patience, without other voters", 0, 420],
  ["its patience, if the voters need less time", 419, 420],
  ["the voters' time, if that exceeds its patience", 421, 421]
])("OC-3: a node accepts a loss on the next update after %s", (_, othersNeed, minAge) => {
  const firstVote = firstVoteFor({ price: 77n, othersNeed }, 30, { blocksPerUpdate: 12, patience: 420_000 })
  expect(firstVote).toEqual({ price: 77n, lastBlock: 42, minAge })
})

describe("OC-3: a block that pays 30 wei where the operator asks 100", () => {
  // The prover gets half of the fees, so later blocks pay enough from a price of 20.
  const rules = {
    shares: { ...defaultParameters.shares, leaf: 5_000 },
    mergeWork: true,
    bonus: { ...defaultParameters, bonusCap: 0n }
  }
  const blockAt = (number) => ({ number, proverFees: 60n, proverGas: 10n })
  const firstVote = { price: 20n, lastBlock: 42, minAge: 420 }
  const lowCeiling = { ...firstVote, price: 19n }

  it.each([
    ["is proven as the update's last block, at the minimum age", 42, 420n, { firstVote }, true],
    ["is proven as an earlier and older block", 31, 421n, { firstVote }, true],
    ["is proven for a vote although the price ahead is too low", 42, 420n, { firstVote, priceAhead: 19n }, true],
    ["is proven for the price ahead although the ceiling is too low", 42, 420n, {
      firstVote: lowCeiling,
      priceAhead: 20n
    }, true],
    ["is proven for the price ahead beyond the next update", 43, 420n, { firstVote, priceAhead: 20n }, true],
    ["is proven at its checkpoint if the node need not wait", 42, 0n, { firstVote: { ...firstVote, minAge: 0 } }, true],
    ["is skipped beyond the next update", 43, 420n, { firstVote }, false],
    ["is skipped a second before the minimum age", 42, 419n, { firstVote }, false],
    ["is skipped without a checkpoint", 42, undefined, { firstVote: { ...firstVote, minAge: 0 } }, false],
    ["is skipped if both prices are too low", 42, 420n, { firstVote: lowCeiling, priceAhead: 19n }, false],
    ["is skipped by a node that may vote", 42, 420n, {}, false]
  ])("%s", (_, number, age, losses, isProven) => {
    const skipped = passesOver(blockAt(number), age, { ...rules, reservationPrice: 10n, ...losses })
    expect(skipped).toEqual(isProven ? undefined : { number, pays: 30n, asked: 100n })
  })

  it.each([
    ["is proven for a vote, and still counts as a loss", false, undefined, 30n],
    ["earns a substitute no vote", true, { number: 42, pays: 0n, asked: 100n }, 0n]
  ])("%s", (_, isSubstitute, skipped, pays) => {
    const earnings = new Earnings(rules, { tip: () => 30, at: blockAt, substitutes: () => isSubstitute })
    const registered = [{ number: 42, registeredAt: 1_000n }]
    Object.assign(earnings, { firstVote, reservationPrice: 10n, registered, second: 1_420n })
    expect([earnings.passesOver(42), earnings.underpricing(42)]).toEqual([skipped, { number: 42, pays, asked: 100n }])
  })
})
