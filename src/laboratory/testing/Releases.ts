/**
 * The proof system and the keys of a test's rollup, which an upgrade replaces (ST-10).
 */
import { Context, Effect, Layer, Schema, Scope } from "effect"
import { ProofSystem } from "../../proofs/ProofSystem.ts"
import { upgradeKeys } from "../ModelFaults.ts"
import type { ModelChain } from "../ModelChain.ts"
import { simulatedAccount } from "../Simulation.ts"
import type { System } from "./OwnProofs.ts"

/** What the rollup's team has published. */
export interface Release {
  /** The model's name for the keys. */
  readonly keys: string
  /** Undefined while the test has given the rollup none. */
  readonly proofSystem: Layer.Layer<ProofSystem> | undefined
  /** The system that decides for L1 about the proofs of a prover's system. */
  readonly verifierOf: (system: System) => System
}

export interface Releases {
  /** The one whose proofs L1 takes. */
  readonly newest: Effect.Effect<Release>
  /** Installs new keys on L1. Without a proof system, the rollup keeps the one that it has. */
  readonly upgrade: <E>(proofSystem: Layer.Layer<ProofSystem, E> | undefined) => Effect.Effect<void, E, ModelChain>
}

/** The option `proofSystem`. */
export const SystemOption = Schema.optional(Schema.Unknown.check(
  Schema.makeFilter((value) => Layer.isLayer(value) || "a layer, such as `Layer.effect(ProofSystem, …)`")
))

/** Builds a system that shares nothing with others of the same layer. */
export const buildSystem = <E>(layer: Layer.Layer<ProofSystem, E>): Effect.Effect<System, E, Scope.Scope> => {
  return Effect.map(Layer.build(Layer.fresh(layer)), Context.get(ProofSystem))
}

/** Without a system of the rollup, each name and keys belong to the first system that brings them. */
const firstComers = (): Release["verifierOf"] => {
  const verifiers = new Map<string, System>()
  return (system) => {
    const name = `${system.id} ${system.verifyingKeys}`
    return verifiers.getOrInsert(name, system)
  }
}

export const makeReleases = Effect.fnUntraced(function*<E>(
  first: Layer.Layer<ProofSystem, E> | undefined
): Effect.fn.Return<Releases, E, Scope.Scope> {
  const scope = yield* Effect.scope
  const publish = Effect.fnUntraced(
    function*<E2>(before: Release, proofSystem: Layer.Layer<ProofSystem, E2> | undefined) {
      if (proofSystem === undefined) return before
      const verifier = yield* Effect.provideService(buildSystem(proofSystem), Scope.Scope, scope)
      // A layer that could be built for L1 can be built for a prover, too.
      const release: Release = { ...before, proofSystem: Layer.orDie(proofSystem), verifierOf: () => verifier }
      return release
    }
  )
  let newest = yield* publish({ keys: "", proofSystem: undefined, verifierOf: firstComers() }, first)
  let upgrades = 0
  return {
    newest: Effect.sync(() => newest),
    upgrade: Effect.fnUntraced(function*(proofSystem) {
      newest = { ...yield* publish(newest, proofSystem), keys: ` of upgrade ${++upgrades}` }
      yield* upgradeKeys(simulatedAccount(1_000 + upgrades), newest.keys)
    })
  }
})
