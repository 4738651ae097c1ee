/**
 * Builds development keys on one machine: compiles the circuits, runs phase 2 of the Groth16 setup for each, and checks
 * the result.
 */
import { Effect, type Scope } from "effect"
import fs from "node:fs/promises"
import path from "node:path"
import { type KeysExist, scratchBeside, writeKeyFolder } from "./CircuitKeyFolder.ts"
import type { Beacon, Contribution, KeyManifest } from "./CircuitManifest.ts"
import type { KeyParameters } from "../circom/CircuitParameters.ts"
import { applyBeacon, contribute, makeInitialKey, verifyPhaseTwo } from "./CircuitPhaseTwo.ts"
import { checkPowersOfTau, KeySetupFailed, type PowersOfTauUnusable, releasingCurve } from "./CircuitPowersOfTau.ts"
import { powerOf } from "../circom/CircuitSize.ts"
import { identifyPowersOfTau } from "./ceremony/PublishedPowersOfTau.ts"
import { makePowersOfTau } from "./DevelopmentPowersOfTau.ts"
import { compileBoth, type KeyCircuitError } from "./KeyCircuits.ts"
import { countSteps, type OnKeyProgress } from "./KeyProgress.ts"

export interface BuildKeysOptions {
  readonly parameters: KeyParameters
  /** The new key directory. It must not exist: keys are never overwritten. */
  readonly directory: string
  /**
   * Powers of tau over BN254, prepared for phase 2, at least of the circuits' power. Made afresh where none are given.
   */
  readonly ptau?: string
  /** Contributions to each key, all from this machine. Default 1. */
  readonly contributions?: number
  /** Mixed with the system's own randomness. */
  readonly entropy?: string
  /** Ends the setup of each circuit, after the contributions. */
  readonly beacon?: Beacon
  readonly onProgress?: OnKeyProgress
}

/** A circuit's proving key in the making. */
export interface PhaseTwo {
  /** Path of the finished proving key. */
  readonly provingKey: string
  readonly contributions: ReadonlyArray<Contribution>
}

/**
 * Phase 2 for one constraint system: initial key, contributions, beacon, and snarkjs' check of the whole against powers
 * of tau. Files go to `directory` and are named after `name`; the steps between are removed.
 */
export const runPhaseTwo = Effect.fn("runPhaseTwo")(function*(options: {
  readonly name: string
  readonly r1cs: string
  readonly ptau: string
  readonly directory: string
  readonly contributions: number
  readonly entropy?: string | undefined
  readonly beacon?: Beacon | undefined
  readonly onStage?: ((stage: string) => void) | undefined
  readonly onMessage?: ((message: string) => void) | undefined
}): Effect.fn.Return<PhaseTwo, KeySetupFailed> {
  const { beacon, directory, entropy, name, onMessage, ptau, r1cs } = options
  const file = (step: number | string) => path.join(directory, `${name}-${step}.zkey`)
  const begin = (stage: string) => {
    const step = `${name}: ${stage}`
    options.onStage?.(step)
    return { step, onMessage }
  }
  const initial = file("initial")
  yield* makeInitialKey({ ...begin("initial key"), r1cs, ptau, to: initial })

  const contributions: Array<Contribution> = []
  let latest = initial
  const advance = Effect.fnUntraced(
    function*(contributor: string, next: string, hash: Effect.Effect<string, KeySetupFailed>) {
      contributions.push({ name: contributor, hash: yield* hash })
      if (latest !== initial) yield* Effect.promise(() => fs.rm(latest))
      latest = next
    }
  )
  for (let i = 1; i <= options.contributions; i++) {
    const from = latest
    const to = file(i)
    const contributor = `lignum ${i}`
    yield* advance(contributor, to, contribute({ ...begin(`contribution ${i}`), from, to, name: contributor, entropy }))
  }
  if (beacon !== undefined) {
    const from = latest
    const to = file("beacon")
    yield* advance("beacon", to, applyBeacon({ ...begin("beacon"), from, to, beacon }))
  }

  yield* verifyPhaseTwo({ ...begin("verification"), start: { initial }, ptau, provingKey: latest })
  yield* Effect.promise(() => fs.rm(initial))
  return { provingKey: latest, contributions }
})

const developmentReason =
  "One machine made every contribution, so its owner could have kept the secrets and could forge proofs: never use these keys where value is at stake."

/**
 * Compiles both circuits, builds and verifies their keys, and writes the key directory in one piece: it is there whole
 * or not at all. Takes half a minute of CPU time for small circuits, and two minutes for 2^15 constraints.
 *
 * The result is marked for development only, because all of its contributions come from one machine.
 */
export const buildKeys = Effect.fn("buildKeys")(
  function*(
    options: BuildKeysOptions
  ): Effect.fn.Return<
    KeyManifest,
    KeysExist | KeyCircuitError | PowersOfTauUnusable,
    Scope.Scope
  > {
    const { beacon, directory, entropy, parameters } = options
    const contributions = options.contributions ?? 1
    if (!Number.isInteger(contributions) || contributions < 1) {
      // Without one, delta is publicly known and every statement can be forged.
      return yield* new KeySetupFailed({
        step: "options",
        reason: `${contributions} contributions; at least one is needed`
      })
    }
    const perCircuit = 3 + contributions + (beacon === undefined ? 0 : 1)
    const steps = 2 * (1 + perCircuit) + 1
    const progress = countSteps(steps, options.onProgress)
    const { begin, tell } = progress

    const scratch = yield* scratchBeside(directory)
    // Reject a wrong file before the slow steps. Only the compiled circuits show whether it is large enough.
    if (options.ptau !== undefined) yield* checkPowersOfTau(options.ptau, 1)
    const { ancestry, block } = yield* compileBoth(parameters, progress)
    const power = Math.max(powerOf(block), powerOf(ancestry))

    const ptau = options.ptau ?? path.join(scratch, "fresh.ptau")
    if (options.ptau === undefined) {
      begin(`making powers of tau of power ${power}`)
      yield* makePowersOfTau({ power, file: ptau, onMessage: tell, ...(entropy === undefined ? {} : { entropy }) })
    } else {
      begin("checking the powers of tau")
    }
    const powersOfTau = yield* identifyPowersOfTau(ptau, power)

    const phaseTwo = ({ name, r1cs }: { readonly name: string; readonly r1cs: string }) =>
      runPhaseTwo({
        name,
        r1cs,
        ptau,
        directory: scratch,
        contributions,
        entropy,
        beacon,
        onStage: begin,
        onMessage: tell
      })
    return yield* writeKeyFolder({
      block: { compiled: block, ...yield* phaseTwo(block) },
      ancestry: { compiled: ancestry, ...yield* phaseTwo(ancestry) },
      directory,
      scratch,
      parameters,
      origin: { developmentOnly: true, why: developmentReason, powersOfTau },
      onStage: begin
    })
  },
  Effect.scoped,
  releasingCurve
)
