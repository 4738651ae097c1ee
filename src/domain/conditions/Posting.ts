/**
 * Conditions of the program that posts a rollup's checkpoints and pays for its blocks.
 */
import { Schema } from "effect"
import { countOf } from "../CountText.ts"
import { ether, exactEther } from "../Ether.ts"
import { kind } from "./Kind.ts"

export const postingConditions = {
  ProverFeesHigh: kind({
    severity: "warning",
    meaning: "The prover fees of the last 24 hours exceed the rollup's `price.dailyLimit`. They are still paid.",
    /** In wei. */
    facts: { fees: Schema.BigIntFromString, limit: Schema.BigIntFromString },
    message: ({ fees, limit }) =>
      `the prover fees of the last 24 hours are ${ether(fees, limit)}, above the limit of ${ether(limit, fees)}`,
    cure: () =>
      "Look at the load and the price with `lignum watch`. If both are as intended, raise `price.dailyLimit` in rollup.json, and restart the poster. " +
      "If not, cap what the poster pays with `l1.dailyPayments` in the same way, while you look for the cause."
  }),
  PaymentsLimited: kind({
    severity: "warning",
    meaning: "The poster has paid `l1.dailyPayments` in 24 hours. Checkpoints go on, and it pays the rest later.",
    /** In wei. */
    facts: { purpose: Schema.String, limit: Schema.BigIntFromString, unpaid: Schema.BigIntFromString },
    about: "purpose",
    message: ({ limit, purpose, unpaid }) =>
      `the limit of ${ether(limit, unpaid)} for 24 hours is reached, so ${
        ether(unpaid, limit)
      } of ${purpose} are not paid yet`,
    cure: () =>
      "If no validator raises `CheckpointDiffers` or `SourceForked`, the fees are true: raise `l1.dailyPayments` in rollup.json, " +
      "and restart the poster. Otherwise a thief has invented them: follow \"Recover from stolen keys\" in docs/rollup/decisions.md."
  }),
  InputsSetAside: kind({
    severity: "warning",
    meaning: "In the last 24 hours, a sequencer has set aside inputs that alone exceed `blockGas`. Its blocks go on.",
    facts: { count: Schema.Int, blockGas: Schema.BigIntFromString },
    message: ({ blockGas, count }) =>
      `the sequencer has set aside ${countOf(count, "input")} with more prover gas than \`blockGas\`, ${blockGas}`,
    cure: () =>
      "The table `set_aside` of ledger.db keeps them, and no block executes them. " +
      "Let your program refuse such inputs before it calls `submit`."
  }),
  NoBlockFits: kind({
    severity: "blocking",
    meaning: "Each block that a sequencer's `execute` returns exceeds `blockGas`, and no single input is to blame.",
    facts: { gas: Schema.BigIntFromString, blockGas: Schema.BigIntFromString },
    message: ({ blockGas, gas }) => `the smallest next block has ${gas} prover gas, and \`blockGas\` is ${blockGas}`,
    cure: () =>
      "Let `execute` return a smaller block, or raise `blockGas` in rollup.json and run `lignum deploy`. " +
      "That ends the rollup's link, so publish the new link or join.json."
  }),
  BackupSkipped: kind({
    severity: "warning",
    meaning: "A sequencer could not make the regular copy of its ledger. Its blocks go on, and its older copies stay.",
    facts: { file: Schema.String, reason: Schema.String },
    message: ({ file, reason }) => `no new backup of ${file} was made: ${reason}`,
    cure: () =>
      "Make room for one more copy in the folder `backups`, or correct its permissions. The sequencer tries again every minute."
  }),
  PostingPaused: kind({
    severity: "warning",
    expires: "11 minutes",
    meaning: "L1 has reverted three of the poster's transactions of one kind in a row, and no rival explains that.",
    facts: { step: Schema.String, reverts: Schema.Int, reason: Schema.String },
    about: "step",
    message: ({ reason, reverts, step }) => `${step} pauses after ${reverts} reverts in a row: ${reason}`,
    cure: () =>
      "Look up the transaction on L1. If it ran out of gas, put another provider first in `l1.url`. " +
      "The poster tries again within ten minutes, or at once after a restart."
  }),
  DebtNotAccepted: kind({
    severity: "warning",
    meaning: "Blocks from before a recovery have unpaid prover fees, which a thief may have invented. " +
      "The vault pays its oldest debts first, so the poster pays no prover fees. Checkpoints go on.",
    /** In wei. */
    facts: { debt: Schema.BigIntFromString },
    message: ({ debt }) =>
      `blocks from before a recovery have ${exactEther(debt)} of unpaid prover fees, which may be false. ` +
      "Any payment would count towards them, so no prover fees are paid",
    cure: () =>
      "Finish the recovery first, because the fees of the blocks that it skips are not owed. To pay the rest, " +
      "set `l1.acceptedDebt` in rollup.json to the amount that this alarm then shows, and restart the poster. " +
      "The only way not to pay it is to deploy a new rollup."
  })
} as const
