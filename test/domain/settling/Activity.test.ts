import { Schema } from "effect"
import { describe, expect, it } from "vitest"
import { batchUnit } from "../../../src/domain/BatchWords.ts"
import { Activity, explainActivity, isWaiting } from "../../../src/domain/settling/Activity.ts"
import { prover } from "../builders.ts"

const bob = prover(2)
const blocks = { first: 5, last: 8 }

const waiting = [
  [{ _tag: "NoCheckpoint", tip: 4 }, "no checkpoint beyond block 4"],
  [{ _tag: "NoProof", tip: 4 }, "no proof continues block 4"],
  [{ _tag: "TipUnseen" }, "the planner has not seen the newest update yet"],
  [{ _tag: "NotCheckpointed", block: 7 }, "no checkpoint continues block 7"],
  [{ _tag: "PieceTooLarge", most: 6 }, "the first proof covers more than 6 blocks"],
  [
    { _tag: "CheckpointTooFar", block: 7, checkpoint: 30, most: 9 },
    "the checkpoint after block 7 is that of block 30, and a proof reaches at most 9 blocks ahead: " +
    "the rollup has to register checkpoints more often"
  ],
  [{ _tag: "TooFewBlocks", ready: 1, wanted: 3 }, "1 of 3 blocks for an update"],
  [{ _tag: "NotMerged", block: 7 }, "the proofs up to block 7 are being merged"],
  [
    { _tag: "RevertAhead", checkpoint: 4, because: { _tag: "NoProof", tip: 2 } },
    "no proof continues block 2; checkpoint 4 is reverted unless it is proven soon"
  ],
  [{ _tag: "RacingDisabled" }, "racing is disabled: waiting for this node's turn"],
  [
    { _tag: "VerifierOff" },
    "the verifier of this node's proofs is switched off on L1: waiting for the rollup's upgrade"
  ],
  [{ _tag: "AnotherProversTurn", holder: bob }, `only ${bob} may submit in its turn: waiting for the next one`],
  [
    { _tag: "AnotherProversRun", ...blocks, leader: bob, until: 9 },
    `${bob} leads blocks 5 to 8: waiting for its update`
  ],
  [
    { _tag: "AwaitsRaise", ...blocks, multiplier: 1_250_000n },
    "holds blocks 5 to 8 back: the price is too low for this node, and price votes count only while blocks wait"
  ],
  [
    { _tag: "NotBought", ...blocks, why: { _tag: "TooDear", cost: 5n, worth: 3n } },
    "waits with the final proof of blocks 5 to 8: it would cost 5 wei to buy, and earns 3 wei"
  ],
  [{ _tag: "OthersGoFirst", ...blocks, until: 9 }, "lets others go first with blocks 5 to 8"],
  [{ _tag: "Held", subject: "the update", hold: { _tag: "Done" } }, "the update waits: it is done already"]
]

const busy = [
  [{ _tag: "Starting" }, "starting"],
  [{ _tag: "Assembling", ...blocks, ancestryOf: null }, "assembling blocks 5 to 8"],
  [{ _tag: "Assembling", ...blocks, ancestryOf: 12 }, "assembling blocks 5 to 8 with their ancestry of checkpoint 12"],
  [
    { _tag: "Sending", transaction: { _tag: "Waiting", subject: "the update", undone: false, held: null } },
    "waiting for the receipt of the update"
  ],
  [{ _tag: "Failed", error: "L1Unavailable", message: "L1 did not answer" }, "L1 did not answer"]
]

describe("ND-5: a settler's state", () => {
  const states = [...waiting, ...busy]

  it.each(states)("$_tag has its own phrase, which names batches if the rollup has a source", (state, phrase) => {
    expect(explainActivity(state)).toBe(phrase)
    expect(explainActivity(state, batchUnit)).toBe(phrase.replaceAll("blocks", "batches").replaceAll("block", "batch"))
  })

  it.each(states)("$_tag keeps its fields in the status", (state) => {
    expect(Schema.decodeSync(Activity)(Schema.encodeSync(Activity)(state))).toEqual(state)
  })

  it("counts as waiting unless the settler starts, works or has failed", () => {
    expect(states.filter(([state]) => isWaiting(state))).toEqual(waiting)
  })
})
