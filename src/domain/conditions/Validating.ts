/**
 * Conditions of a rollup's validators, and of the chain that they follow.
 */
import { Schema } from "effect"
import { spanText } from "../SpanText.ts"
import { accessCure } from "./Access.ts"
import { kind } from "./Kind.ts"
import { countOf } from "../CountText.ts"

const facts = { reason: Schema.String }

const unreadable =
  "If all validators fail at one block, follow \"A block that cannot be read\" in docs/rollup/recovery.md."

/** The first batch that L1 lacks, at which a ledger would restart. */
const next = Schema.optionalKey(Schema.Int)

/** Appends the number of the first batch that L1 lacks to an alarm's message, if it is known. */
const withNext = (message: string, batch: number | undefined): string => {
  return batch === undefined ? message : `${message}; the first batch that L1 lacks is ${batch}`
}

/**
 * Returns the instruction to restart the ledger with `--restart-at BATCH:HEIGHT`. Unknown values stay as placeholders.
 */
const restartCure = (batch: number | string = "BATCH", height: number | string = "HEIGHT"): string =>
  "follow \"Restart the ledger\" in docs/rollup/recovery.md, " +
  `where all validators get \`--restart-at ${batch}:${height}\`.` +
  (height === "HEIGHT" ? " Their operators must agree on HEIGHT, a recent final L2 block." : "")

/**
 * Returns the remedy for `SourceForked`: resync the L2 node, or recover from a rollback or stolen keys, or restart the
 * ledger at `batch`.
 */
const forkCure = (batch?: number): string =>
  "Check that `--source` names a node of the rollup's chain. Compare the node's blocks, join.json and terms.json with those of another validator. " +
  "If only this node differs, resync it, and keep the validator's data. " +
  "If the chain has rolled back, the validator follows by itself, at the latest after L1's revert, which a governor " +
  "can bring forward: see \"The chain rolls back\" in docs/rollup/recovery.md. " +
  "If no validator has signed L1's batch, follow \"Recover from stolen keys\" in docs/rollup/decisions.md. " +
  `If L1 has settled a batch that the validators cannot continue, ${restartCure(batch)}`

/**
 * Returns the remedy for a chain with a new genesis: tell the team, and restart the ledger at this batch and height.
 */
const newGenesisCure = (batch?: number, height?: number): string => `Tell the team, and ${restartCure(batch, height)}`

/**
 * Returns the remedy for a `--restart-at` that has no effect: check it, remove it, or restart the ledger at `batch`.
 */
const ignoredCure = (batch?: number): string =>
  `Check BATCH:HEIGHT with the team, or remove the option if checkpoints go on. To restart now, ${restartCure(batch)}`

/** Returns the remedy for `TotalsTooLow`: delete the validator's `batches.db`, or restart the ledger at `batch`. */
const totalsCure = (batch?: number): string =>
  "If only this validator says so, delete its batches.db, and keep signed.db. " +
  `Otherwise a successor has resumed at false totals: ${restartCure(batch)} The totals then go on from L1's.`

/** Returns the `lignum terms change` command, in backticks, that removes the gas schedule from this batch on. */
const endSchedule = (batch: number | string): string => {
  return `\`lignum terms change --schedule none --from-batch ${batch} --replace\``
}

/**
 * Returns the remedy for an L2 node that cannot count a block's gas surcharge: use another node, or end the gas
 * schedule from `batch` on.
 */
const surchargeCure = (batch: number | string = "BATCH"): string =>
  "Name a node that passes `lignum check source` in `--source`, and the validator goes on by itself. " +
  "If a trace times out, raise geth's `HTTPTimeouts.WriteTimeout`. " +
  `If too few validators can count that block, the team ends the gas schedule with ${endSchedule(batch)}.`

const leftOutCure =
  "If it only waits for a block that L1 has not finalized yet, do nothing. Otherwise tell its operator. " +
  "If it has moved, correct its `url` in join.json. Under `lignum up`, correct it in rollup.json, and restart `up`. " +
  "If it does not come back, replace it with `lignum propose hand-over`."

/**
 * Returns the remedy for one validator whose batches differ from `batch` on under a gas schedule: run `lignum check
 * source`.
 */
const dissentCure = (batch: number): string =>
  "The gas schedule is a possible cause, because clients trace some transactions differently. Have its operator run " +
  `\`lignum check source\`. If checkpoints stop before batch ${batch}, \`QuorumMissing\` prints the command that ends it.`

const quorumCure =
  "`ValidatorFailing` has the reason and the remedy for each. L1 catches up by itself when they are back."

/**
 * Returns the remedy for validators that lack a quorum because their batches differ: end the gas schedule from `batch`
 * on.
 */
const splitCure = (batch: number | string = "BATCH"): string =>
  "If their nodes have the same blocks, the gas schedule is the likely cause: clients trace some transactions differently. " +
  `End it with ${endSchedule(batch)}, and give terms.json to every validator.`

/** The first batch on which validators disagree under a gas schedule. */
const disputedFrom = Schema.optional(Schema.Int)

/**
 * Returns the remedy for a lost or outdated signing record: rule out a theft, then start with `--confirm-record` and
 * this code.
 */
const recordCure = (code: string): string =>
  "If `SourceForked` is on too, and you have restored no backup, assume a theft, and confirm nothing. " +
  "Check that the validator has the right data folder, and that the key runs nowhere else. " +
  "If the file is gone or restored, check that the node has the same blocks as other validators, " +
  `and start again with \`--confirm-record ${code}\`. ` +
  "If it was neither, the key may be stolen: follow \"Recover from stolen keys\" in docs/rollup/decisions.md."

export const validatingConditions = {
  SourceDown: kind({
    severity: "blocking",
    after: "5 seconds",
    meaning: "A validator's L2 node does not answer, or its answers cannot be read. The validator makes no batch.",
    facts,
    message: ({ reason }) => `the L2 node is down: ${reason}`,
    cure: ({ reason }) => {
      const first = accessCure(reason, "`--source`") ?? "Start the node, and check that `--source` names it"
      return `${first}. The validator goes on by itself. ${unreadable}`
    }
  }),
  SourceBehind: kind({
    severity: "blocking",
    after: "15 seconds",
    meaning: "A validator's L2 node lacks blocks that the validator or L1 already has. " +
      "Or the blocks that it serves do not lead to the one that it names as final.",
    facts,
    message: ({ reason }) => `the L2 node is behind: ${reason}`,
    cure: () =>
      "Check that `--source` names a node of the rollup's chain. Check the node's peers, and let it catch up. If `--source` names a load balancer or a cache, check each node " +
      "behind it. The validator goes on by itself. If L1 has a checkpoint of " +
      "blocks that no node has, follow \"The chain rolls back\" in docs/rollup/recovery.md if the chain has dropped " +
      "them, and otherwise \"Recover from stolen keys\" in docs/rollup/decisions.md."
  }),
  BatchesLate: kind({
    severity: "warning",
    after: "2 minutes",
    meaning: "A validator's batches or witnesses are over two minutes behind its node's final block.",
    facts: { lag: Schema.Finite },
    message: ({ lag }) => `this validator's batches or witnesses are ${spanText(lag)} behind the chain`,
    cure: () =>
      "Wait if the lag shrinks. Otherwise give the validator a nearer or faster node, and check its CPU and disk."
  }),
  ValidatorBehind: kind({
    severity: "warning",
    meaning:
      "A validator tells `watch` or `post` that it has the alarm `BatchesLate`. Or its node's final block stands, " +
      "while those of other validators go on.",
    facts: {
      validator: Schema.String,
      lag: Schema.Finite,
      /** The final blocks of its node, and of the furthest one. */
      heights: Schema.optionalKey(Schema.Struct({ own: Schema.Int, others: Schema.Int }))
    },
    about: "validator",
    message: ({ heights, lag, validator }) =>
      `the validator at ${validator} is ${spanText(lag)} behind the chain` +
      (heights === undefined
        ? ""
        : `: its node's final block stays at ${heights.own}, and another validator's is ${heights.others}`),
    cure: () => "Tell its operator. If a third of the validators are behind, checkpoints are, too."
  }),
  SourceIdle: kind({
    severity: "warning",
    after: "15 minutes",
    meaning: "A validator's L2 node has no new final block, and its head does not grow either.",
    facts: { height: Schema.Int, head: Schema.optionalKey(Schema.Int) },
    message: ({ head, height }) =>
      `the L2 node has had no final block after ${height} for 15 minutes${
        head === undefined ? "" : `, and its head stays at ${head}`
      }`,
    cure: () =>
      "Check the chain's consensus and the node's peers. A chain without empty blocks may just have no users. " +
      "If `lignum post` waits for a further block, send a transaction on the chain."
  }),
  SourcePruned: kind({
    severity: "blocking",
    after: "5 seconds",
    meaning:
      "A validator's L2 node has deleted blocks that the validator needs, and no other validator supplies their batches.",
    facts,
    message: ({ reason }) => `the L2 node is pruned: ${reason}`,
    cure: () =>
      "Name an L2 node that has those blocks in `--source`. Or have this node sync them again: on an OP Stack chain, let " +
      "op-node derive the chain from L1 again, from before those blocks. Or wait until L1 has a checkpoint beyond them, " +
      "from which the validator can go on. " + unreadable
  }),
  SurchargeUnknown: kind({
    severity: "blocking",
    after: "5 seconds",
    expires: "2 minutes",
    meaning:
      "The rollup's terms have a schedule, and a validator's L2 node does not count the costly work of a block. " +
      "The validator makes no batch, because it would have to guess the prover gas.",
    facts: { ...facts, batch: Schema.Int },
    message: ({ reason }) => reason,
    cure: ({ batch }) => surchargeCure(batch),
    usualCure: surchargeCure()
  }),
  SourceForeign: kind({
    severity: "blocking",
    meaning:
      "A validator's L2 node is of another chain: it lacks the block at which the rollup starts. The validator signs nothing.",
    facts: { ...facts, next },
    message: ({ next, reason }) => withNext(`--source leads to another chain: ${reason}`, next),
    cure: () =>
      "Name a node of the rollup's own chain in `--source`. If the address is right, check the proxy or the DNS record " +
      "behind it, and the network that the node was started for. The validator goes on by itself."
  }),
  SourceForked: kind({
    severity: "blocking",
    meaning: "A validator's L2 node contradicts a checkpoint on L1, or a stored batch. The validator signs nothing.",
    facts: { ...facts, next },
    message: ({ next, reason }) => withNext(`the L2 node is forked: ${reason}`, next),
    cure: ({ next }) => forkCure(next),
    usualCure: forkCure()
  }),
  RevertNotFinal: kind({
    severity: "warning",
    meaning:
      "L1 has reverted a batch, and under the present terms that batch ends at another L2 block. The validator signs " +
      "nothing until the revert is final.",
    facts: { batch: Schema.Int },
    message: ({ batch }) =>
      `this validator cuts the batches from ${batch} on anew as soon as L1 has finalized its revert`,
    cure: () => "Wait: Ethereum finalizes a block in about 13 minutes. If it takes much longer, check the L1 provider."
  }),
  L1FinalityStalled: kind({
    severity: "blocking",
    after: "1 minute",
    expires: "2 minutes",
    meaning: "L1 has finalized nothing for 20 to 30 minutes by default, as a validator's provider tells it. " +
      "A batch's price needs a finalized block, so the validator makes no batch.",
    facts: { age: Schema.Finite },
    message: ({ age }) =>
      `L1's newest finalized block is ${
        spanText(age)
      } old, as the provider tells it, and the next batch needs a later one`,
    cure: () =>
      "If another provider has a later finalized block, name it in `--l1`. Otherwise wait: batches resume when L1 finalizes."
  }),
  SourceRestarted: kind({
    severity: "blocking",
    meaning: "A validator's chain has restarted from a new genesis, so no block continues the last batch. " +
      "The message names BATCH, the first batch that L1 lacks.",
    facts: { ...facts, next, height: Schema.optionalKey(Schema.Int) },
    message: ({ next, reason }) => withNext(`the chain has restarted from a new genesis: ${reason}`, next),
    cure: ({ height, next }) => newGenesisCure(next, height),
    usualCure: newGenesisCure()
  }),
  RestartIgnored: kind({
    severity: "warning",
    meaning: "A validator's `--restart-at` names another batch than the first that L1 lacks, or L1 contradicts it.",
    facts: { ...facts, batch: Schema.Int, next: Schema.Int },
    message: ({ batch, next, reason }) =>
      `--restart-at has no effect${batch > next ? " yet" : ""}: ` +
      `it names batch ${batch}, but the first batch that L1 lacks is ${next}, and ${reason}`,
    cure: ({ next }) => ignoredCure(next),
    usualCure: ignoredCure()
  }),
  CheckpointDiffers: kind({
    severity: "warning",
    meaning: "A checkpoint on L1 has other values than the validator's batch, as after a theft of keys. " +
      "The validator can continue L1's newest checkpoint, and goes on signing.",
    facts: { ...facts, batch: Schema.Int },
    message: ({ batch, reason }) => `L1's batch ${batch} differs from this validator's: ${reason}`,
    cure: () =>
      "Tell the team, and approve no upgrade that resumes at this batch. If other validators say the same, follow " +
      "\"Recover from stolen keys\" in docs/rollup/decisions.md, or \"Recover from a false block\" if L1 has settled " +
      "another blockHash. If only this validator differs, delete its batches.db, and keep signed.db."
  }),
  TotalsTooLow: kind({
    severity: "blocking",
    meaning:
      "L1 counts more prover fees or gas for the settled batches than the validator does, so it refuses every update. " +
      "The validator signs nothing.",
    facts: { ...facts, next: Schema.Int },
    message: ({ next, reason }) => withNext(`no further batch can settle: at the settled batch, ${reason}`, next),
    cure: ({ next }) => totalsCure(next),
    usualCure: totalsCure()
  }),
  SigningRecordIncomplete: kind({
    severity: "blocking",
    meaning:
      "A validator's `signed.db` is lost, or older than its last signature. It serves the ledger, and signs nothing.",
    facts: { ...facts, code: Schema.String },
    message: ({ reason }) => `the signing record signed.db is lost or old, or the key has signed elsewhere: ${reason}`,
    cure: ({ code }) => recordCure(code),
    usualCure: recordCure("CODE")
  }),
  ClientUnsafe: kind({
    severity: "warning",
    meaning:
      "A validator's L2 node is geth 1.16.4 to 1.17.1, which may refuse all blocks after a request for a witness.",
    facts: { client: Schema.String },
    message: ({ client }) => `a request for a witness can halt the L2 node, ${client}`,
    cure: () => "Update it to geth 1.17.2 or newer. Until then, a new validator asks it for no witness."
  }),
  SourceUnfit: kind({
    severity: "warning",
    meaning:
      "A validator's L2 node or its chain fails a check of `lignum check source`. Batches go on, but provers may " +
      "later lack data or meet a block that they cannot prove, or validators may disagree on a surcharge.",
    facts: { subject: Schema.String, ...facts, remedy: Schema.String },
    about: "subject",
    message: ({ reason, subject }) => `the L2 node fails the check of ${subject}: ${reason}`,
    cure: ({ remedy }) => `${remedy} The validator checks again every five minutes.`,
    usualCure: "Run `lignum check source` with the validator's `--source`, and do what it says."
  }),
  WitnessMissing: kind({
    severity: "warning",
    after: "10 seconds",
    meaning:
      "A validator cannot get or store the witness of an unproven batch. Provers must get it from another ledger. " +
      "The alarm is blocking if the rollup has no other validator, and settlement waits for that batch.",
    facts: { ...facts, stops: Schema.optionalKey(Schema.Boolean) },
    blocks: ({ stops = false }) => stops,
    message: ({ reason, stops }) =>
      `this validator has no witness of ${reason}${
        stops ? "; the rollup has no other validator, so settlement stops here" : ""
      }`,
    cure: () =>
      "Run `lignum check source`, which says what the node lacks. " +
      "Keep 1 GB and twice the largest witness free on the disk of the data folder. " +
      "If a large witness times out or breaks off, raise geth's `HTTPTimeouts.WriteTimeout`."
  }),
  ValidatorFailing: kind({
    severity: "warning",
    meaning:
      "`lignum post` leaves a validator out: it does not answer, is behind, has other batches, or signs wrongly.",
    facts: { validator: Schema.String, reason: Schema.String, disputedFrom },
    about: "validator",
    message: ({ reason, validator }) => `the validator ${validator} is left out: ${reason}`,
    cure: ({ disputedFrom }) => disputedFrom === undefined ? leftOutCure : dissentCure(disputedFrom),
    usualCure: leftOutCure
  }),
  TermsDiffer: kind({
    severity: "warning",
    meaning: "A validator's terms.json differs from that of `lignum post`. " +
      "If the validator lacks a change, `post` does not ask for its signatures from that change's first batch on.",
    facts: { validator: Schema.String, reason: Schema.String },
    about: "validator",
    message: ({ reason, validator }) => `the validator ${validator} ${reason}`,
    cure: () =>
      "Put the team's newest terms.json beside the join.json of the validator, and of `post`. " +
      "A validator that ignores the file needs a newer lignum."
  }),
  TermsUnusable: kind({
    severity: "warning",
    after: "5 seconds",
    meaning:
      "`terms.json`, the team's list of changes to the price and the size of batches, cannot be read. Or it lacks a " +
      "change that an earlier version of the file had. " +
      "The program keeps the terms that it had.",
    facts,
    message: ({ reason }) => `the terms stay as they were: ${reason}`,
    cure: () =>
      "Run `lignum terms accept` with this program's --join, or get the newest terms.json from the rollup's team. " +
      "Only if the version that the program has read before was wrong, restart the program. " +
      "In that case, a validator must first delete batches.db, and keep signed.db."
  }),
  TermsNotAccepted: kind({
    severity: "blocking",
    meaning: "A mirror has been given a validator's key, and its batches have terms that it learnt from other " +
      "validators. It signs no checkpoint until its operator has accepted these terms.",
    facts: {},
    message: () => "this validator signs nothing, because its batches have terms that are not in its terms.json",
    cure: () =>
      "Run `lignum terms accept` with this validator's --join, or copy the team's terms.json beside its join.json. " +
      "If the learnt terms are wrong, stop the validator, delete batches.db, and keep signed.db."
  }),
  PostingStalled: kind({
    severity: "blocking",
    after: "3 minutes",
    meaning:
      "The poster gets no checkpoint registered, although the chain is not idle. The message says what it waits for.",
    facts: { waitsFor: Schema.String, needsBlock: Schema.optional(Schema.Boolean) },
    message: ({ waitsFor }) => `a checkpoint is overdue: the poster waits for ${waitsFor}`,
    cure: ({ needsBlock }) =>
      needsBlock
        ? "Send a transaction on the chain, and another one if this alarm stays. A later batch then gets the checkpoint."
        : "Check the party that the message names. The poster goes on by itself.",
    usualCure:
      "Check the party that the message names. If the poster waits for a further block, send a transaction on the chain."
  }),
  ChainIdle: kind({
    severity: "warning",
    meaning:
      "The poster has had nothing to register for five times the usual time between checkpoints, and for at least 15 minutes.",
    facts: { waitsFor: Schema.String },
    message: ({ waitsFor }) => `the chain is idle: the poster waits for ${waitsFor}`,
    cure: () => "Check that the chain makes final blocks. A chain without empty blocks may just have no users."
  }),
  QuorumMissing: kind({
    severity: "blocking",
    meaning: "Too few validators sign, so `lignum post` registers no checkpoint.",
    facts: { needed: Schema.Int, failing: Schema.Array(Schema.String), disputedFrom },
    message: ({ failing, needed }) =>
      `a checkpoint needs ${countOf(needed, "signature")}, and these validators give none: ${failing.join(", ")}`,
    cure: ({ disputedFrom }) =>
      disputedFrom === undefined ? quorumCure : `Validators have different batches. ${splitCure(disputedFrom)}`,
    usualCure: `${quorumCure} Validators may also have different batches. ${splitCure()}`
  })
} as const
