/**
 * The scenarios in the order in which they are played, each with what happens and the expected outcome.
 */
export const scenarioSummaries = {
  fallback: "no prover races; the turn-holder settles and earns submission share and bounty",
  redundancy: "two provers prove all blocks; the loser of the race earns the redundancy share",
  "other-redundancy": "the same with a redundant proof by another proof system, on a development setup",
  refund: "at 10 gwei, the fund refunds gas, and shares roll over to a redundant proof",
  "led-runs": "provers book runs of blocks; an absent leader's run is settled later",
  copycat: "the turn-holder submits copied proofs; L1 reverts them, and it earns nothing",
  unprovable: "a block cannot be proven; it is reverted after the deadline, and updates go on",
  successor: "a verifier is switched off; an upgrade replaces it, and nothing is lost",
  takeover: "a verifier is switched off; provers go on with the other proof system",
  "cost-shock": "proving costs five times as much; prices rise, and no block is reverted",
  reorg: "L1 drops five blocks; every node rolls back, and all is settled again, once",
  "host-loss": "the proving host and the settler's host are killed; other hosts take over",
  "rolling-restart": "an operator's hosts restart in turn; no proof is lost or made twice",
  "host-chaos": "hosts freeze and die, and Postgres crashes; updates go on, each paid once"
} as const

export type ScenarioName = keyof typeof scenarioSummaries

export const scenarioNames = Object.keys(scenarioSummaries) as ReadonlyArray<ScenarioName>
