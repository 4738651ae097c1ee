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
  /** The first `count` inputs fit. `block` is undefined if the rollup makes no block of them. */
  | { readonly _tag: "Fits"; readonly count: number; readonly block: Block | undefined }
  /** The input at this index alone leads to this gas. */
  | { readonly _tag: "InputTooLarge"; readonly index: number; readonly gas: bigint }
  /** The rollup makes no smaller block of these inputs, and no single one is to blame. */
  | { readonly _tag: "NoBlockFits"; readonly gas: bigint }

/**
 * Finds the longest prefix of the inputs whose block fits `blockGas`, or the input that fits no block. It bisects, so
 * 10,000 inputs take at most 17 executions.
 *
 * @param execute makes a block with these inputs
 */
export const fitBlock = Effect.fnUntraced(function*<Input, Block extends Executed, E, R>(
  blockGas: bigint,
  inputs: ReadonlyArray<Input>,
  execute: (inputs: ReadonlyArray<Input>) => Effect.Effect<Block | undefined, E, R>
): Effect.fn.Return<Fitting<Block>, E, R> {
  const whole = yield* execute(inputs)
  if (whole === undefined || whole.proverGas <= blockGas) return { _tag: "Fits", count: inputs.length, block: whole }

  let fits: { readonly count: number; readonly block?: Block | undefined } = { count: -1 }
  let exceeds = { count: inputs.length, gas: whole.proverGas }
  while (exceeds.count - fits.count > 1) {
    const count = Math.floor((fits.count + exceeds.count) / 2)
    const block = yield* execute(inputs.slice(0, count))
    if (block === undefined || block.proverGas <= blockGas) fits = { count, block }
    else exceeds = { count, gas: block.proverGas }
  }
  if (exceeds.count === 1) return { _tag: "InputTooLarge", index: 0, gas: exceeds.gas }
  if (fits.block !== undefined) return { _tag: "Fits", count: fits.count, block: fits.block }
  // The inputs before it make no block, so this one would never become the first.
  const index = exceeds.count - 1
  const alone = index < 0 ? undefined : yield* execute(inputs.slice(index, index + 1))
  if (alone !== undefined && alone.proverGas > blockGas) return { _tag: "InputTooLarge", index, gas: alone.proverGas }
  return { _tag: "NoBlockFits", gas: exceeds.gas }
})
