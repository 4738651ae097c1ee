import { describe, expect, it } from "vitest"
import { batchUnit } from "../../../src/domain/BatchWords.ts"
import { allowedSilence, awaitedBy } from "../../../src/domain/settling/WaitReason.ts"

const minute = 60_000
const now = 1_000 * minute
const peer = "0xb0b"

/** The tip is at block 4. A block's proof may be silent for 30 minutes, a merge for 45, and a final proof for 15. */
const usual = {
  tip: 4,
  now,
  activity: { _tag: "NoProof", tip: 4 },
  lastFailure: undefined,
  planner: { head: { number: 5 }, provenTo: { number: 4 }, next: [], elsewhere: [] },
  running: [],
  queued: 0,
  longestJobs: new Map([["block", 2 * minute], ["merge", 3 * minute], ["submission", minute]]),
  patience: 7 * minute,
  raceLength: 200 * minute,
  raiseTime: 41 * minute
}

/** Matches each cure by its instructions, so that the words around them may change. */
const cures = {
  node: /^Read the log.*restart the node/,
  proof: /^Check the host.*`lignum jobs list`.*`proving.timeLimit`/,
  price: /^Lower `work.reservationPrice`.*`work.unblockAtLoss`.*`work.lossAllowance`.*`price.floor`/,
  buying: /^Raise `buying.dailyBudget`.*`work.unblockAtLoss`.*`work.lossAllowance`.*`buying.atLoss`/,
  strategy: /^Change your program's strategy function/,
  raise: /^Too few provers vote.*`flagging.provingCost`/,
  ledger: /^Check that `ledger`/,
  transaction: /^Look up the node's account on L1/,
  loss: /^Wait until gas is cheaper.*`settling.maxLoss`/,
  others: /^Check with a block explorer/,
  team: /^Ask the rollup's team/
}

/** Builds the expected result. Its reason is the whole text, or a pattern if another module words it. */
const waits = (step, minutes, cure, reason, progress = 0) => ({
  step,
  progress,
  allowed: minutes * minute,
  reason: reason instanceof RegExp ? expect.stringMatching(reason) : reason,
  cure: expect.stringMatching(cures[cure])
})
const check = (_, facts, expected) => expect(awaitedBy({ ...usual, ...facts })).toEqual(expected)

const job = (kind, block) => ({ kind, block, host: "h1", stage: "proving", fraction: 0.25 })
const silent = (step, minutes, name) => waits(step, minutes, "proof", `${name} makes no progress on h1 (proving)`, 0.25)

it.each([
  ["an hour before the first proof", undefined, 60],
  ["at least ten minutes", 0.5 * minute, 10],
  ["15 times the longest proof", 2 * minute, 30],
  ["an hour if that is less", 9 * minute, 60],
  ["at least three times the longest proof", 25 * minute, 75]
])(
  "ND-5: a proof may be silent for %s",
  (_, longest, minutes) => expect(allowedSilence(longest)).toBe(minutes * minute)
)

describe("ND-5: the proof of the block after the tip waits for", () => {
  const planned = (change) => ({ planner: { ...usual.planner, ...change } })
  const skipped = (reason, from = 4, to = 5) => planned({ next: [{ from, to, reason }] })
  const promised = (from, to) => planned({ elsewhere: [{ prover: peer, from, to }] })
  const settler = waits("settler", 5, "node", `the settler stays at "no proof continues block 4"`)
  const host = (minutes, why = "no host has begun it") =>
    waits("host", minutes, "proof", `block 5 has no proof: ${why}`)
  const promise = waits("peer", 30, "others", "block 5 has no proof: 0xb0b says that it works on it")
  const unpaid = { _tag: "DoesNotPay", pays: 1n, asked: 2n }

  it.each([
    ["the settler until the planner answers", { planner: undefined }, settler],
    ["the settler if the planner has the proof", planned({ provenTo: { number: 5 } }), settler],
    [
      "its own job",
      { running: [job("merge", 5), job("block", 6), job("block", 5)] },
      silent("block 5 proving", 30, "the block job for block 5")
    ],
    [
      "the ledger",
      planned({ head: { number: 4 } }),
      waits("ledger", 15, "ledger", "the ledger has not given block 5")
    ],
    ["a peer that works on the block", promised(4, 5), promise],
    ["a peer that works on a range around the block", promised(2, 8), promise],
    ["a host if a peer works on the next block", promised(5, 6), host(10)],
    ["a host if a peer works on the tip", promised(3, 4), host(10)],
    ["a higher price", skipped(unpaid), waits("price", 15, "price", /^block 5 has no proof: it pays 1 wei/)],
    ["a host if only a longer range does not pay", skipped(unpaid, 4, 6), host(10)],
    ["a host if only a range from before the tip does not pay", skipped(unpaid, 3, 5), host(10)],
    [
      "a purchase",
      skipped({ _tag: "NotBought", why: { _tag: "TooDear", cost: 5n, worth: 3n } }),
      waits("buying", 15, "buying", /^block 5 has no proof: it would cost 5 wei/)
    ],
    [
      "the strategy function",
      skipped({ _tag: "NotChosen" }),
      waits("strategy", 15, "strategy", /^block 5 has no proof: the strategy function/)
    ],
    [
      "a host if it is left to a peer",
      skipped({ _tag: "LeftTo", holder: peer }),
      host(10, "it is left to 0xb0b for now")
    ],
    [
      "the end of a quarantine",
      skipped({ _tag: "Quarantined" }),
      host(10, "it waits in quarantine for its next attempt")
    ],
    ["a host if the planner wants it proven", skipped({ _tag: "Oldest" }), host(10)],
    ["a host as long as the slowest running job", { running: [job("block", 6), job("merge", 8)] }, host(45)],
    [
      "the same step before a revert",
      { activity: { _tag: "RevertAhead", checkpoint: 8, because: usual.activity } },
      host(10)
    ]
  ])("%s", check)

  it.each([
    [{ _tag: "AssignedTo", assignee: peer }, /^block 5 has no proof: L1 assigns it to 0xb0b/],
    [{ _tag: "LedBy", leader: peer }, /^block 5 has no proof: 0xb0b leads its run/],
    [{ _tag: "StandsBack" }, /^block 5 has no proof: this node stands back/]
  ])("another prover without a limit, until five minutes after the end of $_tag", (reason, text) => {
    const ended = (ago) => awaitedBy({ ...usual, ...skipped({ ...reason, until: now - ago }) })
    expect([ended(5 * minute - 1), ended(5 * minute)])
      .toEqual([waits("others", Infinity, "node", text), waits("others", 5, "node", text)])
  })
})

describe("ND-5: the assembly of an update to block 8 waits for", () => {
  const activity = { _tag: "Assembling", first: 5, last: 8, ancestryOf: null }
  const attempt = (why = "no host works on it") =>
    waits("assembly", 5, "node", `the update to block 8 is not assembled: ${why}`)

  it.each([
    [
      "its earliest merge",
      { running: [job("merge", 7), job("block", 5), job("merge", 6), job("merge", 8)] },
      silent("merge 6 proving", 45, "the merge job for block 6")
    ],
    [
      "its final proof, and the node's patience",
      { running: [job("submission", 8)] },
      silent("submission proving", 22, "the submission job for block 8")
    ],
    [
      "a free host",
      { running: [job("merge", 9)], queued: 1 },
      waits("queue", 45, "proof", "the update to block 8 is not assembled: all hosts are busy")
    ],
    ["a new attempt if no job is queued", { running: [job("merge", 9)] }, attempt()],
    ["a new attempt if no host is busy", { queued: 1 }, attempt()],
    ["a new attempt after a failure", { lastFailure: "out of memory" }, attempt("out of memory")]
  ])("%s", (name, facts, expected) => check(name, { activity, ...facts }, expected))
})

describe("ND-5: an update's transaction waits for", () => {
  const subject = "the update"
  const held = (hold) => ({ activity: { _tag: "Held", subject, hold } })
  const sending = (transaction) => ({ activity: { _tag: "Sending", transaction: { subject, ...transaction } } })
  const tooDear = (bound) => ({ _tag: "GasTooDear", price: 9n, bound: { price: 5n, gas: 2n, earned: 7n, ...bound } })

  it.each([
    [
      "cheaper gas, 25 minutes beyond the node's patience",
      held(tooDear({ _tag: "StopLoss" })),
      waits("gas price", 32, "transaction", /^the update waits: gas at 9 wei/)
    ],
    [
      "a smaller loss",
      held(tooDear({ _tag: "Earnings", maxLoss: 3n })),
      waits("gas price", 32, "loss", /^the update waits: gas at 9 wei/)
    ],
    [
      "the end of another hold",
      held({ _tag: "AnotherFirst", subject: "the claim" }),
      waits("transaction", 15, "transaction", "the update waits: the claim is on its way")
    ],
    [
      "its receipt",
      sending({ _tag: "Waiting", held: null }),
      waits("transaction", 15, "transaction", "waiting for the receipt of the update")
    ],
    [
      "cheaper gas for its fee bump",
      sending({ _tag: "Waiting", held: tooDear({ _tag: "StopLoss" }) }),
      waits("gas price", 32, "transaction", /^waiting for the receipt of the update; a replacement/)
    ],
    [
      "confirmations, which count as progress",
      sending({ _tag: "Confirming", depth: 2, confirmations: 6 }),
      waits("depth of the update", 15, "transaction", "the update is 2 of 6 L1 blocks deep", 2)
    ]
  ])("%s", check)
})

describe("ND-5: a settler that sends nothing waits for", () => {
  const state = (_tag, fields) => ({ activity: { _tag, first: 5, last: 8, ...fields } })
  const finalProof = (minutes) => ({ longestJobs: new Map([["submission", minutes * minute]]) })
  const turn = state("AnotherProversTurn", { holder: peer })
  const failed = state("Failed", { message: "L1 says no" })

  it.each([
    [
      "more blocks, five minutes beyond its patience",
      state("TooFewBlocks", { ready: 1, wanted: 8 }),
      waits("patience", 12, "node", /^1 of 8 blocks/)
    ],
    ["merges, for as long", state("NotMerged", { block: 8 }), waits("patience", 12, "node", /are being merged$/)],
    [
      "a checkpoint",
      state("NotCheckpointed", { block: 8 }),
      waits("checkpoint", 60, "team", /^no checkpoint continues/)
    ],
    [
      "a head start until it ends",
      state("OthersGoFirst", { until: now + 1 }),
      waits("head start", Infinity, "others", /^lets others go first/)
    ],
    [
      "itself after the head start",
      state("OthersGoFirst", { until: now }),
      waits("settler", 5, "node", /^the settler stays at "lets others go first/)
    ],
    [
      "a raise, and each raise is progress",
      state("AwaitsRaise", { multiplier: 1_250_000n }),
      waits("raise", 41, "raise", /^holds blocks 5 to 8 back.*, but no raise comes$/, 1_250_000)
    ],
    [
      "a purchase, 15 minutes beyond its patience",
      state("NotBought", { why: { _tag: "TooDear", cost: 5n, worth: 3n } }),
      waits("buying", 22, "buying", /^waits with the final proof/)
    ],
    ["the race and a rival's update", state("RacingDisabled"), waits("race", 215, "others", /^racing is disabled/)],
    ["a turn's holder for 15 minutes", turn, waits("turn", 15, "others", /^only 0xb0b/)],
    [
      "a turn's holder for three final proofs",
      { ...turn, ...finalProof(8) },
      waits("turn", 24, "others", /^only 0xb0b/)
    ],
    [
      "a turn's holder before its own first final proof",
      { ...turn, longestJobs: new Map() },
      waits("turn", 15, "others", /^only 0xb0b/)
    ],
    ["a leader", state("AnotherProversRun", { leader: peer }), waits("lead", Infinity, "others", /^0xb0b leads/)],
    [
      "the same checkpoint before a revert",
      state("RevertAhead", { checkpoint: 6, because: { _tag: "NotCheckpointed", block: 8 } }),
      waits("checkpoint", 60, "team", "no checkpoint continues block 8")
    ],
    ["the end of a failure", failed, waits("failure", 5, "node", "L1 says no")],
    ["the end of its newest failure", { ...failed, lastFailure: "timeout" }, waits("failure", 5, "node", "timeout")],
    ["itself in any other state", state("Starting"), waits("settler", 5, "node", `the settler stays at "starting"`)]
  ])("%s", check)
})

it.each([
  [{}, "batch 5 has no proof: no host has begun it"],
  [{ running: [job("block", 5)] }, "the batch job for batch 5 makes no progress on h1 (proving)"],
  [{ planner: { ...usual.planner, head: { number: 4 } } }, "the ledger has not given batch 5"],
  [{ planner: undefined }, `the settler stays at "no proof continues batch 4"`],
  [{ activity: { _tag: "NotCheckpointed", block: 8 } }, "no checkpoint continues batch 8"],
  [
    { activity: { _tag: "Assembling", first: 5, last: 8 } },
    "the update to batch 8 is not assembled: no host works on it"
  ]
])("ND-5: a rollup with a source waits for batches: $1", (facts, reason) => {
  expect(awaitedBy({ ...usual, ...facts, unit: batchUnit }).reason).toBe(reason)
})
