/**
 * How a proof system gets the file of a large witness. Jobs carry only the file's size and hash.
 */
import { Context, Effect, type Scope } from "effect"
import type { Header } from "../domain/Block.ts"
import type { BlockWitness, WitnessFileRef } from "../domain/BlockWitness.ts"
import { ProvingFailed } from "./ProofSystem.ts"

/** Puts a block's witness file on this host's disk until the scope closes. Returns its path. */
export type FetchWitnessFile = (
  header: Header,
  file: WitnessFileRef
) => Effect.Effect<string, ProvingFailed, Scope.Scope>

/** Where this process gets witness files. A node downloads them from its ledger. */
export const WitnessFiles = Context.Reference<FetchWitnessFile>("lignum/WitnessFiles", {
  defaultValue: () => ({ number }) =>
    Effect.fail(
      new ProvingFailed({
        subject: `block ${number}`,
        reason: "its witness has a file, and this process knows no ledger to download it from",
        retry: true
      })
    )
})

/**
 * Returns the absolute path of a witness's file, or undefined if it has none. The file has the size and the hash that
 * the witness states, and is deleted when the scope closes.
 *
 * A node waits for as long as its ledger is unreachable, so call this outside a prover's time limit.
 */
export const witnessFile = (
  { file, header }: BlockWitness
): Effect.Effect<string | undefined, ProvingFailed, Scope.Scope> =>
  file === undefined ? Effect.undefined : Effect.flatMap(WitnessFiles, (fetch) => fetch(header, file))
