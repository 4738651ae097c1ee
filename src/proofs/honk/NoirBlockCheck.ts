/**
 * Finds out whether a block can be proven, by executing the Noir block circuit. It needs no setup.
 */
import { Effect, Result } from "effect"
import type { BlockWitness } from "../../domain/BlockWitness.ts"
import { zeroAddress } from "../../domain/Hash.ts"
import { blockInput } from "../circom/CircuitInputs.ts"
import type { HonkManifest } from "./HonkManifest.ts"
import { noirBlockInput } from "./NoirInputs.ts"
import { resolveInside } from "../../platform/files/ResolveInside.ts"
import { loadProgram } from "./NoirProgram.ts"

/**
 * Returns a check that executes the Noir block circuit on a witness, and says whether it holds.
 *
 * @param directory the proving-key folder
 */
export const makeNoirBlockCheck = (directory: string, { circuits: { block } }: HonkManifest) => {
  let execute: ReturnType<typeof loadProgram> | undefined
  return (witness: BlockWitness): Effect.Effect<boolean> => {
    // Any prover will do: the circuit only binds its address.
    const input = blockInput(witness, zeroAddress)
    if (Result.isFailure(input)) return Effect.succeed(false)
    execute ??= loadProgram(Result.getOrThrow(resolveInside(directory, block.program.file)))
    return Effect.promise(() => execute!(noirBlockInput(input.success)).then(() => true, () => false))
  }
}
