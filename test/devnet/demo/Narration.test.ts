import { expect, it } from "vitest"
import { l1Account, operatorAccount } from "../../../src/devnet/Chain.ts"
import { maxOperators } from "../../../src/devnet/DevnetConfig.ts"
import { devnetName } from "../../../src/domain/DevnetNames.ts"
import { block, first, hasProof, onL1, play, proving, second, stopped } from "./news.ts"

it("the pages' names are those of the devnet's accounts, and only on its chain", () => {
  for (let i = 0; i < maxOperators; i++) expect(devnetName(operatorAccount(i).account.address)).toBe(`prover-${i + 1}`)
  expect([devnetName(l1Account(0).account.address), devnetName(first, 1)]).toEqual([undefined, undefined])
})

it("a proof is told once, although every node has it", () => {
  expect(play(hasProof(first, 1, second), hasProof(second, 1, second)).told).toEqual(["prover-2 proved block 1"])
})

it("a prover takes over only the block that a stopped one has left", () => {
  expect(play(proving(first, 3), stopped(first), proving(second, 4), proving(second, 3), proving(second, 3)).told)
    .toEqual([
      "prover-1 has stopped, and leaves block 3 unproven",
      "prover-2 took over block 3 from prover-1"
    ])
})

it("bounties and redundant proofs are told, and a refund of gas is no earning", () => {
  const credit = (kind) => onL1("Credited", { account: first, kind, amount: 10n ** 16n })
  const { picture, told } = play(
    credit("bounty"),
    credit("refund"),
    onL1("UpdatedInTurn", { holder: first, submitter: second, bounty: 0n }),
    onL1("RedundancyProven", { holder: second, earned: 10n ** 15n })
  )
  expect(picture.operators[0].earned).toBe(10n ** 16n)
  expect(told).toEqual([
    "prover-1 settled in its turn, and earned a bounty of 0.01 ETH",
    "the settlement fund refunded 0.01 ETH of gas to prover-1",
    "prover-2 gets no bounty, because it is the turn of prover-1",
    "prover-2 earned 0.001 ETH for a redundant proof of settled blocks"
  ])
})

it("ST-12: a booked run is told with its leader and its deputy", () => {
  const booked = (leader, deputy, lastBlock) => onL1("RunBooked", { booking: { leader, deputy, lastBlock } })
  expect(play(booked(first, null, 2), booked(second, first, 4)).told).toEqual([
    "prover-1 booked the run up to block 2, and leads it",
    "prover-2 booked the run up to block 4, and leads it, with prover-1 as its deputy"
  ])
})

it("CP-4: a revert drops checkpoints, and a new block drops those that it replaces, with their proofs", () => {
  const checkpoint = (number) => onL1("CheckpointRegistered", { checkpoint: { number }, certificate: { signers: 13n } })
  const before = [
    ...[1, 2, 3, 4].map((number) => block(number)),
    checkpoint(2),
    checkpoint(4),
    hasProof(first, 4, first)
  ]
  const { picture, told } = play(...before, onL1("CheckpointsReverted", { headNumber: 2 }), block(3))
  expect([picture.checkpoints, picture.blocks.map(({ number }) => number), picture.proven.size]).toEqual([
    [2],
    [1, 2, 3],
    0
  ])
  expect(told).toContain("checkpoint 4 is on L1, certified by 3 validators")
  expect(told.slice(-3, -1)).toEqual([
    "the checkpoints after 2 are reverted: they were not proven in time",
    "blocks 3 to 4 are dropped: the ledger resumes from block 2"
  ])
})
