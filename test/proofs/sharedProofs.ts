/**
 * Real block proofs for tests that need some, and that do not test the prover. All of them share one proof of each
 * block.
 */
import { Effect, Layer, Schema } from "effect"
import { mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { Proof } from "../../src/domain/Proof.ts"
import { buildFolder } from "../../src/platform/process/Folders.ts"
import { ProofSystem } from "../../src/proofs/ProofSystem.ts"
import { groth16 } from "./fixture.ts"

const folder = join(buildFolder, "test-proofs")
const ProofFile = Schema.fromJsonString(Schema.toCodecJson(Proof))

/**
 * The devnet's proof system. It proves a block only if the build folder has no valid proof of it by the same prover.
 */
export const sharedProofs = Layer.effect(
  ProofSystem,
  Effect.map(ProofSystem, (system) =>
    ProofSystem.of({
      ...system,
      proveBlock: (witness, prover, onProgress) => {
        const file = join(folder, `${witness.header.hash}-${prover}.json`)
        const keep = (proof: Proof) =>
          Effect.sync(() => {
            mkdirSync(folder, { recursive: true })
            writeFileSync(file, Schema.encodeSync(ProofFile)(proof))
          })
        return Effect.try(() => Schema.decodeSync(ProofFile)(readFileSync(file, "utf8"))).pipe(
          Effect.tap(system.verify),
          Effect.catch(() => Effect.tap(system.proveBlock(witness, prover, onProgress), keep))
        )
      }
    }))
).pipe(Layer.provide(groth16({ workers: 1 })))
