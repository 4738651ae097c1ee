/**
 * The runbook of each condition that takes more than one step to resolve. Paths are relative to the package.
 */
import type { Condition } from "../Condition.ts"

type Code = Condition["_tag"]

const runbooks: Readonly<Record<string, ReadonlyArray<Code>>> = {
  "docs/prover/maintenance.md#a-new-program": ["SuccessorNamed", "HostLacksKeys"],
  "docs/prover/maintenance.md#clone-a-machine": ["PeerKeyShared"],
  "docs/prover/troubleshooting.md#a-host-is-down": ["NoWorkers", "JobsStuck"],
  "docs/prover/troubleshooting.md#a-proof-keeps-failing": ["JobQuarantined", "ProverFailing"],
  "docs/prover/troubleshooting.md#a-transaction-is-stuck": ["ForeignTransaction"],
  "docs/prover/troubleshooting.md#it-proves-but-earns-nothing": ["ProofsReplaced"],
  "docs/prover/troubleshooting.md#l1s-balances-differ": ["MoneyDiffers"],
  "docs/prover/troubleshooting.md#the-disk-is-full": ["DiskLow", "DiskUnusable"],
  "docs/reference/link.md#the-links-server-moves": ["LinkSilent"],
  "docs/rollup/decisions.md#false-fees": ["DebtNotAccepted"],
  "docs/rollup/decisions.md#install-a-new-program": ["RefundTooLow", "SuccessorPending", "VerifiersOff"],
  "docs/rollup/decisions.md#revert-useless-checkpoints": ["EarlyRevert"],
  "docs/rollup/recovery.md#a-batch-that-cannot-be-proven": ["RevertNear"],
  "docs/rollup/recovery.md#a-block-that-cannot-be-read": ["SourcePruned"],
  "docs/rollup/recovery.md#a-checkpoint-with-false-values": ["CheckpointDiffers"],
  "docs/rollup/recovery.md#a-lost-signing-record": ["SigningRecordIncomplete"],
  "docs/rollup/recovery.md#an-l2-node-is-down": ["L2Unreadable", "SourceDown"],
  "docs/rollup/recovery.md#checkpoints-do-not-settle": ["TurnsNear"],
  "docs/rollup/recovery.md#l1s-finality-stops": ["L1FinalityStalled"],
  "docs/rollup/recovery.md#no-checkpoints-reach-l1": [
    "CheckpointsStalled",
    "PostingStalled",
    "QuorumMissing",
    "ValidatorSilent"
  ],
  "docs/rollup/recovery.md#restart-the-ledger": ["RestartIgnored", "SourceRestarted", "TotalsTooLow"],
  "docs/rollup/recovery.md#settlement-falls-behind": ["BacklogGrowing"],
  "docs/rollup/recovery.md#settlement-is-late": ["SettlementLate", "SettlementOverdue"],
  "docs/rollup/recovery.md#the-chain-rolls-back": ["SourceForked"],
  "docs/rollup/recovery.md#the-chains-finality-stops": ["FinalityStalled"],
  "docs/rollup/sequencer.md#restore-a-backup": ["BackupSkipped"],
  "docs/rollup/terms.md#provers-vote-for-a-higher-price": ["PriceAtCeiling", "PriceRaised"],
  "docs/rollup/watch.md#2-keep-the-account-funded": ["PayerRunningOut"]
}

/** Returns the path and anchor of the docs section that resolves a condition, or undefined if there is none. */
export const runbookOf = (code: Code): string | undefined =>
  Object.keys(runbooks).find((link) => runbooks[link]!.includes(code))

/** Adds the link to a cure, unless the cure already leads to that section. */
export const withRunbook = (code: Code, cure: string): string => {
  const link = runbookOf(code)
  return link === undefined || cure.includes(link) ? cure : `${cure} Runbook: ${link}`
}
