/**
 * The part of `lignum prover-gas calibrate` for keys of merged proofs: what an update takes, and the shares that pay
 * for it (RW-2).
 */
import { Console, Effect, Runtime, Schema } from "effect"
import { adviceOnMerging, evenShares, workOf } from "../../domain/contracts/MergingPay.ts"
import { defaultShares } from "../../domain/contracts/Rewards.ts"
import { devnetSchedule } from "../../devnet/payments/ProverGasSchedule.ts"
import { measureMerging } from "../../devnet/calibration/MergingCosts.ts"
import { keyProgress } from "../keys/progress.ts"

/** `--out` was given for UltraHonk keys. */
export class TableForGroth16 extends Schema.TaggedError<TableForGroth16>()("TableForGroth16", {}) {
  override readonly [Runtime.errorExitCode] = 2
  override get message() {
    return "--out saves the prover gas table of a Groth16 circuit: leave it out, or name the folder of Groth16 keys with --keys"
  }
}

export interface MergingFlags {
  readonly keys: string
  readonly setup: string | undefined
  /** Blocks of an update. */
  readonly blocks: number
  readonly json: boolean
}

/** Formats a number of seconds with three significant digits, or as a whole number from 100 on. */
const seconds = (value: number): string => `${value < 100 ? value.toPrecision(3) : Math.round(value)} s`

/**
 * Measures the CPU time of a block proof, a merge and the final proof, and prints it with the reward shares that pay
 * all of that work equally.
 */
export const calibrateMerging = Effect.fnUntraced(function*({ blocks, json, keys, setup }: MergingFlags) {
  const progress = keyProgress(json)
  const { blockGates, costs, transfers } = yield* measureMerging({
    keys,
    ...(setup === undefined ? {} : { setup }),
    onStep: (step, steps, stage) => Effect.sync(() => progress({ step, steps, stage }))
  })
  if (!json && process.stderr.isTTY) process.stderr.write("\n")
  const work = workOf(costs, blocks)
  const all = work.block + work.merging + work.settlement
  const { leaf, merge, submission } = evenShares(defaultShares, costs, blocks)
  // The schedule pays for the block proof alone.
  const transferGas = Math.round((Number(devnetSchedule.transfer) * all) / work.block)
  const advice = adviceOnMerging(blockGates)
  const { blocksPerMerge, ...cpuSeconds } = costs
  if (json)
    return yield* Console.log(
      JSON.stringify({
        transfers,
        blocks,
        blocksPerMerge,
        cpuSeconds,
        shares: { leaf, merge, submission },
        transferGas,
        mergingPays: advice === undefined
      })
    )
  yield* Console.log(
    `CPU time: ${seconds(costs.block)} for a block of ${transfers} transfers, ${
      seconds(costs.merge)
    } for a merge of up to ${1 + blocksPerMerge} blocks, ${seconds(costs.settlement)} for the final proof`
  )
  yield* Console.log(
    `an update of ${blocks} blocks takes ${
      seconds(all / transfers)
    } a transfer; at the price of its block proof alone, a transfer needs ${transferGas} prover gas`
  )
  yield* Console.log(
    `all of this work earns the same with the shares leaf ${leaf}, merge ${merge}, submission ${submission} basis points`
  )
  if (advice !== undefined) yield* Console.log(advice)
})
