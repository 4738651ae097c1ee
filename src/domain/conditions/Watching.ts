/**
 * Conditions of a rollup as a whole, which anyone can find on L1. Times are in milliseconds, and amounts in wei.
 */
import { Schema } from "effect"
import { ether } from "../Ether.ts"
import { Address } from "../Hash.ts"
import { spanText } from "../SpanText.ts"
import { kind } from "./Kind.ts"

const when = (left: number): string => left > 0 ? `in ${spanText(left)}` : "now"

export const watchingConditions = {
  SettlementOverdue: kind({
    severity: "blocking",
    meaning: "The oldest unsettled block has been final for over twice the time in which it should settle, usually " +
      "`settleWithin` of rollup.json. The message says which step that block has reached, and what the validators and L1 show of the cause.",
    facts: {
      block: Schema.String,
      wait: Schema.Finite,
      planned: Schema.Finite,
      place: Schema.String,
      causes: Schema.Array(Schema.String),
      cures: Schema.Array(Schema.String)
    },
    message: ({ block, causes, place, planned, wait }) => {
      const late = `${block} has been final for ${spanText(wait)}, and should settle within ${spanText(planned)}`
      return [`${late}: it ${place}`, ...causes].join("; ")
    },
    cure: ({ cures }) => cures.join(" "),
    usualCure: "The alarm says who must act: the team, a validator's operator or the provers. " +
      "Run `lignum watch --once` to read it, and see \"Troubleshooting\" in docs/rollup/watch.md."
  }),
  BacklogGrowing: kind({
    severity: "warning",
    meaning: "Blocks come faster than they settle, and the oldest checkpoint has waited for longer than `targetLag`, 30 minutes by default.",
    facts: { blocks: Schema.Int, within: Schema.Finite, lag: Schema.Finite },
    message: ({ blocks, lag, within }, { many }) => {
      return `the backlog has grown by ${blocks} ${many} in ${spanText(within)}, and the lag is ${spanText(lag)}`
    },
    cure: () =>
      "Ask the provers what `lignum status` says. If their machines are busy, add provers. " +
      "If it says that a proof pays less than their reservation price, raise the price: for an existing L2, with `lignum terms change --price`. " +
      "If nothing waits for a proof, updates are the bottleneck: have them raise `settling.maxBlocks`, up to the proof system's limit."
  }),
  TurnsNear: kind({
    severity: "warning",
    meaning: "No prover has settled the waiting blocks for 2.5 hours by default. After twice that time, the rollup's " +
      "`idleFallback`, L1 offers a bounty to one prover after another. The alarm stays on during those turns.",
    facts: { idle: Schema.Finite, left: Schema.Finite },
    message: ({ idle, left }, { many }) => {
      const turns = left > 0 ? `begin ${when(left)}` : "have begun"
      return `no prover has settled the waiting ${many} for ${spanText(idle)}: turns ${turns}`
    },
    cure: () => "Check that provers can reach the validators or the sequencer, and that the price covers their cost. Ask them what `lignum status` says."
  }),
  EarlyRevert: kind({
    severity: "warning",
    meaning: "The governor has announced the revert of all unsettled checkpoints, without waiting for " +
      "`proofDeadline`, the time that provers usually have to settle them.",
    facts: { tip: Schema.Int, left: Schema.Finite },
    message: ({ left, tip }, { one }) =>
      `the governor has announced a revert: \`lignum post\` reverts the checkpoints after ${one} ${tip} ${when(left)}, ` +
      "unless an update comes first",
    cure: () => "If that is planned, keep `lignum post` running. If not, ask the governor's owners, and get a prover to settle."
  }),
  RevertNear: kind({
    severity: "blocking",
    meaning: "Nothing has settled for so long, 14.5 hours by default, that L1 may soon drop the unsettled checkpoints. Or such a revert is announced.",
    facts: { tip: Schema.Int, left: Schema.Finite, isAnnounced: Schema.Boolean },
    message: ({ isAnnounced, left, tip }, { one }) =>
      (isAnnounced ? "a revert is announced: " : "") +
      `anyone can revert the checkpoints after ${one} ${tip} ${when(left)}, unless an update comes first`,
    cure: () =>
      "Get a prover to settle, or start one with `lignum init` and `lignum node`. Any update restarts the clock. " +
      "If the provers fail at the next batch, follow \"A batch that cannot be proven\" in docs/rollup/recovery.md."
  }),
  VerifiersOff: kind({
    severity: "blocking",
    meaning: "All verifiers are switched off. L1 settles nothing and reverts nothing.",
    facts: {},
    message: (_, { one }) => `all verifiers are switched off, so no ${one} can be settled`,
    cure: () => "The governor or the validators must install a successor with a working verifier: see docs/rollup/decisions.md."
  }),
  SuccessorPending: kind({
    severity: "warning",
    meaning: "The rollup has decided to replace the contract that verifies proofs, and the new one is not installed yet.",
    facts: { contract: Address, left: Schema.Finite, skipsProofsTo: Schema.optionalKey(Schema.Int) },
    message: ({ contract, left, skipsProofsTo }, { one }) =>
      `a decision has named ${contract} as the next contract that verifies proofs: anyone can install it ${when(left)}` +
      (skipsProofsTo === undefined ? "" : `. It skips the proofs up to ${one} ${skipsProofsTo}`),
    cure: () => "If that is planned, give the provers the new keys. If not, withdraw it: see docs/rollup/decisions.md."
  }),
  CheckpointsStalled: kind({
    severity: "warning",
    meaning: "A checkpoint is late by four planned intervals or an hour, and L1 has had none for half of `targetLag`, " +
      "the time within which a checkpoint should settle.",
    facts: { age: Schema.Finite },
    message: ({ age }) => `L1 has registered no checkpoint for ${spanText(age)}`,
    cure: () => "Check that the rollup makes blocks, and read the log of `lignum post` or of the sequencer."
  }),
  FundRunningOut: kind({
    severity: "warning",
    meaning: "The settlement fund holds less than a full update takes at the present base fee.",
    facts: { holds: Schema.BigIntFromString, needed: Schema.BigIntFromString },
    message: ({ holds, needed }) => `the settlement fund holds ${ether(holds)}, and a full update takes ${ether(needed)}`,
    cure: () => "Check that the paying account has ether: it refills the fund. Any account can call `fundSettlement()` on the vault."
  }),
  PayerRunningOut: kind({
    severity: "warning",
    meaning: "The account that pays for the rollup lasts for less than three days, or cannot pay the gas of ten checkpoints.",
    facts: { account: Address, holds: Schema.BigIntFromString, left: Schema.NullOr(Schema.Finite) },
    message: ({ holds, left }) =>
      `the paying account holds ${ether(holds)}, ` +
      (left === null ? "less than the gas of ten checkpoints" : `which lasts about ${spanText(left)}`),
    cure: ({ account }) => `Send ether to ${account}. Without it, checkpoints stop.`
  }),
  FeesUnpaid: kind({
    severity: "warning",
    meaning: "The vault owes prover fees for settled blocks.",
    facts: { owed: Schema.BigIntFromString },
    message: ({ owed }, { many }) => `the vault owes ${ether(owed)} to provers for settled ${many}`,
    cure: () =>
      "Run `lignum post` or the sequencer with the paying account. If it runs, its log says what is left, or why it does not pay. " +
      "Any account can pay with the vault's `fund()`. That credits 16 debts at most, and `payDebts(n)` up to n more. " +
      "After a theft of keys, first read \"False fees\" in docs/rollup/decisions.md."
  })
} as const
