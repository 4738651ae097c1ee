/**
 * Keeps a sequencer's blocks within `blockGas`. A larger block may be unprovable, and its fees are owed for ever.
 *
 * Refusing the block would be simpler, but the same inputs would come again, and stop the rollup. So a block gets as
 * many of the waiting inputs as fit, and an input that fits no block is set aside.
 */
import { Effect } from "effect"

interface Executed {
  readonly proverGas: bigint
}

export type Fitting<Block> =
  /** `block` is undefined if the rollup makes none of the first `count` inputs. */
  | { readonly _tag: "Fits"; readonly count: number; readonly block: Block | undefined }
  /** The first input alone leads to this gas. */
  | { readonly _tag: "InputTooLarge"; readonly gas: bigint }
  /** The rollup makes no smaller block of these inputs, and no single one is to blame. */
  | { readonly _tag: "NoBlockFits"; readonly gas: bigint }

/**
 * Halves the range in each step, so 10,000 inputs take at most 16 executions.
 *
 * @param execute a block with so many of the first inputs
 */
export const fitBlock = Effect.fnUntraced(function*<Block extends Executed, E, R>(
  blockGas: bigint,
  inputs: number,
  execute: (count: number) => Effect.Effect<Block | undefined, E, R>
): Effect.fn.Return<Fitting<Block>, E, R> {
  const whole = yield* execute(inputs)
  if (whole === undefined || whole.proverGas <= blockGas) return { _tag: "Fits", count: inputs, block: whole }

  let fits: { readonly count: number; readonly block?: Block | undefined } = { count: -1 }
  let exceeds = { count: inputs, gas: whole.proverGas }
  while (exceeds.count - fits.count > 1) {
    const count = Math.floor((fits.count + exceeds.count) / 2)
    const block = yield* execute(count)
    if (block === undefined || block.proverGas <= blockGas) fits = { count, block }
    else exceeds = { count, gas: block.proverGas }
  }
  if (exceeds.count === 1) return { _tag: "InputTooLarge", gas: exceeds.gas }
  if (fits.block === undefined) return { _tag: "NoBlockFits", gas: exceeds.gas }
  return { _tag: "Fits", count: fits.count, block: fits.block }
})
