/**
 * Finds out whether a block can be proven, by executing the block circuit. It needs no proving key and takes a fraction
 * of a proof's time, so consensus can check a block that no prover has proven (CP-4).
 */
import { Effect, Result } from "effect"
import type { BlockWitness } from "../domain/BlockWitness.ts"
import { zeroAddress } from "../domain/Hash.ts"
import { blockInput } from "./circom/CircuitInputs.ts"
import { type KeyFileError, readKeyFile, readManifest } from "./keys/CircuitManifest.ts"
import { readHonkManifest } from "./honk/HonkManifest.ts"
import { readKeyFolder } from "./KeyFolder.ts"
import { calculateWitness, WitnessError } from "./circom/WitnessCalculator.ts"

/** Finds out whether a block can be proven. */
export type BlockCheck = (witness: BlockWitness) => Effect.Effect<boolean>

/**
 * Loads the block circuit of a proving-key folder, and returns the check. Undefined for a proof system that is a
 * command, which has no circuit.
 */
export const makeBlockCheck = Effect.fn("makeBlockCheck")(
  function*(directory: string): Effect.fn.Return<BlockCheck | undefined, KeyFileError> {
    const { system } = yield* readKeyFolder(directory)
    if (system === "ultrahonk") {
      const { makeNoirBlockCheck } = yield* Effect.promise(() => import("./honk/NoirBlockCheck.ts"))
      return makeNoirBlockCheck(directory, yield* readHonkManifest(directory))
    }
    if (system !== "groth16") return undefined
    const { circuits: { block } } = yield* readManifest(directory)
    const bytes = yield* readKeyFile(directory, block.witnessGenerator)
    const circuit = yield* Effect.promise(() => WebAssembly.compile(Uint8Array.from(bytes)))

    return (witness) =>
      Effect.sync(() => {
        // Any prover will do: the circuit only binds its address.
        const input = blockInput(witness, zeroAddress)
        if (Result.isFailure(input)) return false
        try {
          calculateWitness(circuit, input.success)
          return true
        } catch (error) {
          if (error instanceof WitnessError) return false
          throw error
        }
      })
  }
)
