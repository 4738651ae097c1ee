/**
 * Finds the zkVMs of a rollup whose speed is only assumed or stated. The permanent size of updates follows from it.
 */
import { Effect } from "effect"
import { isDevelopmentChain } from "../../domain/DevelopmentChain.ts"
import { gasText } from "../../domain/Gas.ts"
import { shellCommand } from "../../domain/ShellCommand.ts"
import { type Figures, readFigures } from "../../proofs/command/Measurement.ts"
import { holdsMock } from "../../proofs/command/VerifierFile.ts"
import type { RollupFile } from "./RollupFile.ts"

/**
 * The factor by which a full batch may exceed the measured one, if that batch told no rate. Its gas then took
 * at most a third of its time, so a full batch takes at most a sixth longer.
 */
const maxExtrapolation = 1.5

/** Says why a folder's figures are no basis for the rollup, with the remedy. Undefined if they are one. */
const whyUnmeasured = ({ blockGas, source }: RollupFile, keys: string, figures: Figures): string | undefined => {
  const { command, durations, gasPerSecond, measurement } = figures
  if (command === undefined) {
    if (source === undefined || (gasPerSecond !== undefined && durations?.encode !== undefined)) return undefined
    return `the speed of the proofs in ${keys} is assumed, and lignum cannot measure a library. ` +
      "Time it, and state `gasPerSecond` and `durations` in its manifest"
  }
  const blocks = source === undefined ? ["--witnesses", "FILE"] : ["--source", "URL"]
  const measure = shellCommand("lignum", "check", "prover", keys, ...blocks)
  if (measurement === undefined) {
    return `the proofs of ${keys} were never measured, and permanent values follow from their speed. ` +
      `Run ${measure} on a machine like your provers'`
  }
  const { batchGas } = measurement
  if (source === undefined || measurement.gasPerSecond || maxExtrapolation * batchGas >= blockGas) return undefined
  return `the proofs of ${keys} were measured with at most ${gasText(batchGas)}, which was too little to tell their ` +
    `speed. Send more traffic to the L2, and run ${measure} again`
}

/**
 * Returns a sentence for each of a rollup's proving-key folders that needs a measurement. Mocks, the built-in proof
 * systems and development chains need none.
 *
 * @param at returns the path of a file beside the configuration
 */
export const findUnmeasured = Effect.fnUntraced(function*(
  file: RollupFile,
  at: (name: string) => string
): Effect.fn.Return<ReadonlyArray<string>> {
  const found: Array<string> = []
  for (const { keys } of isDevelopmentChain(file.l1.chainId) ? [] : file.proofSystems) {
    const figures = yield* Effect.orElseSucceed(readFigures(at(keys)), () => undefined)
    const reason = figures && whyUnmeasured(file, keys, figures)
    if (reason !== undefined && !(yield* Effect.orElseSucceed(holdsMock(at(keys)), () => false))) found.push(reason)
  }
  return found
})
