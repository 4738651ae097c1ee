import { Schema } from "effect"
import { describe, expect, it } from "vitest"
import {
  Claiming,
  claimWorth,
  defaultClaimAtLeast,
  defaultClaimGasShare,
  explainClaiming,
  owedLines
} from "../../../src/domain/settling/Claiming.ts"

describe("RW-5: the most that a claim may cost", () => {
  const policy = { claimAtLeast: 7_000n, claimGasShare: 10n }

  it.each([
    ["no claim is due below the minimum", 6_999n, undefined, undefined],
    ["a tenth of a credit that reaches the minimum", 7_000n, undefined, 700n],
    ["a tenth of any credit while the account needs ether", 900n, { balance: 600n, updatesLeft: Infinity }, 90n],
    ["still a tenth with gas for four updates", 900n, { balance: 600n, updatesLeft: 4 }, 90n],
    ["half of the credit with gas for three updates", 900n, { balance: 600n, updatesLeft: 3 }, 450n],
    ["only what leaves a fifth more for the gas limit", 900n, { balance: 120n, updatesLeft: 0 }, 100n],
    ["nothing if the account is empty", 9_000n, { balance: 0n, updatesLeft: 0 }, 0n]
  ])("%s", (_, claimable, account, worth) => expect(claimWorth(claimable, policy, account)).toBe(worth))

  it("by default, a node claims from 0.05 ETH on, for at most a twentieth of the credit", () => {
    expect([defaultClaimAtLeast, defaultClaimGasShare]).toEqual([50_000_000_000_000_000n, 20n])
  })
})

describe("ND-5: the state of a claim", () => {
  const states = [
    [{ _tag: "ReadingL1" }, "reading L1"],
    [
      { _tag: "TooLittle", claimable: 500_000_000_000n, claimAtLeast: 30_000_000_000_000_000n },
      "0.0000005 ETH to claim; the node claims from 0.03 ETH on"
    ],
    [{ _tag: "Drawing", claimable: 70_000_000_000_000_000n }, "claiming 0.07 ETH"],
    [{ _tag: "Held", subject: "the claim", hold: { _tag: "Done" } }, "the claim waits: it is done already"],
    [{ _tag: "Failed", error: "L1Unavailable", message: "L1 did not answer" }, "L1 did not answer"]
  ]

  it.each(states)("$_tag has its own line, and keeps its fields in the status", (state, line) => {
    expect(explainClaiming(state)).toBe(line)
    expect(Schema.decodeSync(Claiming)(Schema.encodeSync(Claiming)(state))).toEqual(state)
  })
})

it("RW-9: a statement mentions the vault's debt only while there is one", () => {
  expect([undefined, 0n, 7n].map((owed) => owedLines(owed))).toEqual([
    [],
    [],
    ["the vault owes 7 wei more, for settled blocks whose fees it has not credited yet"]
  ])
})
