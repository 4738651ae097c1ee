/**
 * The places in the manual that released programs print. Alert rules and old logs outlive an upgrade, so each place
 * must stay, even after today's programs have stopped printing it.
 */
export const releasedPlaces: Readonly<Record<string, ReadonlyArray<string>>> = {
  "SECURITY.md": ["unsafe-incentives"],
  "docs/prover/hosts.md": [],
  "docs/prover/keys.md": ["after-a-theft"],
  "docs/prover/maintenance.md": ["a-new-program"],
  "docs/prover/troubleshooting.md": [
    "a-host-is-down",
    "a-proof-keeps-failing",
    "a-transaction-is-stuck",
    "it-proves-but-earns-nothing",
    "l1s-balances-differ",
    "the-disk-is-full"
  ],
  "docs/prover/your-prover.md": [],
  "docs/reference/conditions.md": [],
  "docs/reference/configuration.md": [],
  "docs/reference/metrics.md": [],
  "docs/rollup/ceremony.md": [],
  "docs/rollup/costly-blocks.md": [],
  "docs/rollup/decisions.md": [
    "false-fees",
    "install-a-new-program",
    "recover-from-a-false-block",
    "recover-from-stolen-keys",
    "revert-useless-checkpoints",
    "wind-the-rollup-down"
  ],
  "docs/rollup/deployment.md": [],
  "docs/rollup/ledger.md": [],
  "docs/rollup/proof-systems.md": [],
  "docs/rollup/prover-protocol.md": [],
  "docs/rollup/recovery.md": [
    "a-batch-is-too-large",
    "a-batch-that-cannot-be-proven",
    "a-block-that-cannot-be-read",
    "a-checkpoint-with-false-values",
    "a-lost-signing-record",
    "a-wrong-joinjson",
    "l1s-finality-stops",
    "restart-the-ledger",
    "the-chain-rolls-back",
    "the-chains-finality-stops"
  ],
  "docs/rollup/sequencer.md": [],
  "docs/rollup/simulate.md": [],
  "docs/rollup/sources.md": [],
  "docs/rollup/terms.md": ["provers-vote-for-a-higher-price"],
  "docs/rollup/watch.md": [
    "checkpoints-do-not-settle",
    "no-checkpoints-reach-l1",
    "replace-the-paying-account",
    "settlement-falls-behind",
    "troubleshooting"
  ],
  "docs/rollup/zkvm.md": [],
  "docs/start/upgrading.md": ["let-a-deployed-rollup-close-its-last-batch"]
}
