/** Made-up events of L1. `Tour.long.test.ts` compares the sentences with a real chain. */
import { Effect, Result, Runtime } from "effect"
import { expect, it } from "vitest"
import { requireOutcome } from "../../../src/cli/support/devnetReport.ts"
import {
  raceOutcome,
  redundancyOutcome,
  treeOutcome,
  turnOutcome,
  voteOutcome
} from "../../../src/devnet/tour/Outcomes.ts"
import { first, second } from "../demo/news.ts"

const milliEther = 10n ** 15n
const at = (transaction, timestamp = 0n) => ({ transaction, timestamp })
const updateOf = (transaction, from, timestamp) => ({
  _tag: "StateUpdated",
  at: at(transaction, timestamp),
  from: { number: from },
  to: { number: from + 8, hash: `hash ${from + 8}` },
  submitter: first,
  continuedBy: "checkpoint"
})
const credit = (transaction, account, kind, amount) => ({
  _tag: "Credited",
  at: at(transaction),
  account,
  kind,
  amount: amount * milliEther
})

const update = updateOf("one", 0, 18_060n)
const next = updateOf("two", 8, 20_000n)
const race = {
  leaf: credit("one", first, "leaf", 2n),
  otherLeaf: credit("one", second, "leaf", 3n),
  merge: credit("one", first, "merge", 4n),
  submission: credit("one", first, "submission", 5n),
  refund: credit("one", first, "refund", 100n),
  laterLeaf: credit("two", second, "leaf", 12n)
}
const turn = {
  checkpoint: { _tag: "CheckpointRegistered", at: at("signed", 0n), checkpoint: { id: "checkpoint" } },
  inTurn: { _tag: "UpdatedInTurn", at: at("one"), holder: first },
  bounty: credit("one", first, "bounty", 10n)
}
const redundancy = {
  proven: { _tag: "RedundancyProven", at: at("again", 19_860n), to: "hash 8", holder: second },
  share: credit("again", second, "redundancy", 1n)
}
const flag = (prover, epoch) => ({ _tag: "Flagged", prover, epoch })
const vote = {
  ...race,
  earlier: flag(first, 1n),
  one: flag(second, 2n),
  other: flag(first, 2n),
  raised: { _tag: "MultiplierRaised", epoch: 2n, multiplier: 1_250_000n }
}

const acts = {
  tree: [race, (events) => treeOutcome(events, update)],
  race: [race, (events) => raceOutcome(events, update, second)],
  turn: [turn, (events) => turnOutcome(events, update)],
  redundancy: [redundancy, (events) => redundancyOutcome(events, update)],
  vote: [vote, (events) => voteOutcome(events, update, next)]
}

const findingOf = (act, changes = {}) => acts[act][1](Object.values({ ...acts[act][0], ...changes }).filter(Boolean))

it.for([
  [
    "tree",
    "L1 verified one proof of blocks 1 to 8, and paid each prover for its part of the tree: 0.006 ETH to prover-1 and 0.003 ETH to prover-2."
  ],
  [
    "race",
    "L1 took the update of blocks 1 to 8 from prover-1, paid it 0.005 ETH for winning the race, and still paid the stopped prover-2 0.003 ETH for its proofs."
  ],
  [
    "turn",
    "After blocks 1 to 8 had waited 5 h 1 min, L1 took the update from prover-1 in its turn, and paid it a bounty of 0.01 ETH."
  ],
  [
    "redundancy",
    "L1 verified a redundant proof of blocks 1 to 8, 30 min after the first one, and paid prover-2 0.001 ETH for it."
  ],
  [
    "vote",
    "L1 counted the votes of prover-1 and prover-2, raised the price by 25 %, and paid the provers 0.012 ETH for blocks 9 to 16, up from 0.009 ETH for blocks 1 to 8."
  ]
])("the act about the %s says what L1 did and whom it paid", ([act, sentence]) => {
  expect(Result.getOrThrow(findingOf(act)).sentence).toBe(sentence)
})

it.for([
  ["tree", { merge: undefined }, "no merge"],
  ["tree", { otherLeaf: undefined }, "only one prover"],
  ["race", { inTurn: turn.inTurn }, "in a turn"],
  ["race", { submission: undefined }, "nothing for its update"],
  ["turn", { inTurn: undefined }, "in the race"],
  ["turn", { inTurn: { ...turn.inTurn, holder: second } }, "in the turn of prover-2"],
  ["turn", { bounty: undefined }, "no bounty"],
  ["redundancy", { proven: { ...redundancy.proven, to: "hash 16" } }, "no redundant proof"],
  ["redundancy", { share: undefined }, "nothing for its redundant proof"],
  ["vote", { raised: undefined }, "not raised"],
  ["vote", { laterLeaf: credit("two", second, "leaf", 9n) }, "no more"]
])("the act about the %s fails if L1 lacks its outcome: case %$", ([act, changes, reason]) => {
  expect(Result.merge(findingOf(act, changes))).toContain(reason)
})

it("a missing outcome ends the tour with the exit code 1", () => {
  const error = Effect.runSync(
    Effect.flip(requireOutcome({ name: "tour", seen: [], missing: "the open race: L1 paid nothing" }))
  )
  expect([error[Runtime.errorExitCode], error.message]).toEqual([
    1,
    "the tour failed: it did not see the open race: L1 paid nothing"
  ])
})
