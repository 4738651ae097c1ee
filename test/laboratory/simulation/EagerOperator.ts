/**
 * An operator that settles every block at once and at any cost, and polls seldom. It serves tests and
 * benchmarks of one mechanism, which hours of virtual time must not make slow. What a real node earns
 * or survives shows only with the defaults of `Simulation.ts`.
 */
import type { OperatorSettings } from "../../../src/laboratory/SimulatedSettings.ts"
import * as Simulation from "../../../src/laboratory/Simulation.ts"

const gwei = 10n ** 9n

/** Completes settings with those of an eager node. */
export const eager = (settings: OperatorSettings = {}): OperatorSettings => ({
  l1Poll: "12 seconds",
  tick: "10 seconds",
  ...settings,
  settling: {
    blocksPerUpdate: 1,
    patience: "30 minutes",
    maxPriorityFeePerGas: 100n * gwei,
    dailyBudget: 1_000n * 10n ** 18n,
    profitableOnly: false,
    maxLoss: 10n ** 20n,
    replaceAfter: "2 minutes",
    confirmations: 1,
    headStart: 0,
    scalesHeadStart: false,
    ...settings.settling
  }
})

/** Sets an eager operator up; its node is not started yet. */
export const makeOperator = (options: Simulation.OperatorOptions): ReturnType<typeof Simulation.makeOperator> =>
  Simulation.makeOperator({ ...options, ...eager(options) })
