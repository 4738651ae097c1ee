import { expect, it } from "vitest"
import { explainLocation } from "../../../src/rollup/locate/LocationText.ts"

const waiting = {
  block: 26,
  batch: 9,
  stage: "batched",
  batchedHeight: 30,
  settledHeight: 12,
  isFinal: false,
  settledIn: null,
  checkpointIn: null,
  lateFor: null,
  wait: null,
  plannedWait: 90_000,
  alarms: []
}

const explain = (facts, circumstances) =>
  explainLocation({ ...waiting, ...facts }, { head: 40, acceptedBatch: 4, hasFork: false, ...circumstances })

const alone = { informant: "the validator at a.example" }

const settled = "Block 26 is settled on L1, in batch 9."
const atStart = "Block 26 is not after the rollup's start, whose state L1 took without a proof."
const unread = "Whether it is final is unknown, because L1's finalized block cannot be read. Ask again later."
const needsNode =
  "Whether that is true of your block, and whether it is final, is unknown. Add --source with your node's URL."

it.each([
  ["final", { isFinal: true }, {}, [settled, "It is final: L1 has finalized the update that settled it."]],
  ["not final", {}, {}, [settled, "It is not final yet: L1 must first finalize the update that settled it."]],
  ["of unknown finality", { isFinal: null }, {}, [settled, unread]],
  ["in an unknown batch", { isFinal: null, batch: null }, {}, ["Block 26 is settled on L1.", unread]],
  ["known only by its number", { isFinal: null }, alone, [
    "L1 has settled batch 9, and the validator at a.example reports that it has a block with the number 26.",
    needsNode
  ]],
  ["of a forked L2", { isFinal: null, alarms: ["SourceForked"] }, { hasFork: true }, [
    settled,
    "A validator reports that the L2 has forked.",
    "It does not count as final, until the fork is resolved."
  ]],
  ["before a finalized start", { stage: "start", isFinal: true }, {}, [atStart, "It is final."]],
  ["before a start that is not finalized", { stage: "start" }, {}, [atStart, "It is not final yet."]],
  ["before the start, without a node", { stage: "start", isFinal: null }, alone, [atStart, needsNode]]
])("the text claims no more than is known of a settled block that is %s", (_, facts, circumstances, expected) => {
  expect(explain({ stage: "settled", ...facts }, circumstances)).toEqual(expected)
})

const noneOpen = "is not settled, because L1 can open no batch until the next update"
const forProvers = "is in batch 9, which has a checkpoint on L1, and waits for the provers"
const tooFew = "L1 shows too few recent updates to tell when it settles."

it.each([
  ["a checkpoint", { stage: "checkpointed" }, forProvers],
  ["a checkpoint after the settled block 0", { stage: "checkpointed", settledHeight: 0 }, forProvers],
  ["a checkpoint while no batch is open", { stage: "checkpointed", settledHeight: null }, noneOpen],
  ["a checkpoint of an unknown batch", { stage: "checkpointed", batch: null }, noneOpen],
  [
    "an update that no bridge can open",
    { stage: "checkpointed", batch: 4 },
    "is in batch 4, which L1 has accepted. It counts as settled after the next update, when a bridge can open it"
  ],
  ["a batch", {}, "is in batch 9, which waits for a checkpoint"],
  [
    "no batch",
    { stage: "unbatched", batch: null, batchedHeight: 24 },
    "is in no batch yet. Batches take only final L2 blocks, and the newest ends with block 24"
  ]
])("an unsettled block with %s is not called settled, with or without a node", (_, facts, place) => {
  expect(explain(facts)).toEqual([`Block 26 ${place}.`, tooFew])
  expect(explain(facts, alone)).toEqual([...explain(facts), expect.stringContaining("the word of the validator at a.")])
})

it.each([
  ["an estimate", { settledIn: 45_000 }, "It should settle in about 45 s."],
  ["an estimate of now", { settledIn: 0 }, "It should settle in about 0 s."],
  ["a missed estimate", { settledIn: -5_000 }, "At the pace of the last updates, it would have settled 5 s ago."],
  ["no delay at the planned wait", { wait: 90_000 }, tooFew],
  [
    "since when settlement is late",
    { lateFor: 91_000, settledIn: -5_000 },
    "Settlement is late: the oldest unsettled batch was due 91 s ago. When this block settles is unknown."
  ],
  ["the next checkpoint", { checkpointIn: 20_000 }, `Its checkpoint is due in about 20 s. ${tooFew}`],
  ["no checkpoint that is already due", { checkpointIn: 0 }, tooFew]
])("the outlook states %s", (_, facts, expected) => {
  expect(explain(facts).slice(1)).toEqual([expected])
})

it("an overdue settlement and each alarm of delay follow the outlook", () => {
  const alarms = ["SettlementOverdue", "SourceForked", "VerifiersOff"]
  expect(explain({ alarms }, { overdue: "no update for 2 h" }).slice(1)).toEqual([
    "When it settles is unknown.",
    "Settlement is overdue: no update for 2 h.",
    "It may take much longer: the rollup has the alarm SettlementOverdue and VerifiersOff."
  ])
})
