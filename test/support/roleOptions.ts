/** Settings for tests that build a node without a configuration. */
import { Effect, Layer } from "effect"
import { defaultParameters } from "../../src/domain/contracts/ProtocolParameters.ts"
import { defaultHintRules } from "../../src/domain/planning/peers/Hint.ts"
import { defaultStrategy } from "../../src/domain/planning/Strategy.ts"
import { defaultClaimAtLeast, defaultClaimGasShare } from "../../src/domain/settling/Claiming.ts"
import { AuditorOptions } from "../../src/prover/roles/auditor/RewardClaims.ts"
import { PlannerOptions } from "../../src/prover/roles/planner/PlannerOptions.ts"
import { IsPaused } from "../../src/prover/roles/settler/UpgradeWatch.ts"
import { ProverPrice } from "../../src/domain/Amount.ts"

export const atAnyPrice = {
  reservationPrice: Effect.succeed(ProverPrice.make(0n)),
  lossAllowance: () => 0n,
  shares: defaultParameters.shares,
  bonus: defaultParameters,
  strategy: defaultStrategy,
  peers: [],
  hints: defaultHintRules,
  blocksPerUpdate: 64,
  maxBlocks: Number.POSITIVE_INFINITY
}

export const usualClaims = { claimAtLeast: defaultClaimAtLeast, claimGasShare: defaultClaimGasShare }

export const racing = { when: "race", redundancy: true, revertUnproven: true, scalesHeadStart: false } as const

export const eagerRoles = Layer.mergeAll(
  Layer.succeed(PlannerOptions, atAnyPrice),
  Layer.succeed(AuditorOptions, usualClaims),
  Layer.succeed(IsPaused, false)
)
