/**
 * The proof system that a test's prover has installed: the modelled one, the rollup's, or one of its own.
 */
import { Duration, Effect, type Layer, Scope } from "effect"
import type { L1 } from "../../chains/l1/L1.ts"
import type { BlockWitness } from "../../domain/BlockWitness.ts"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import type { ProofSystem } from "../../proofs/ProofSystem.ts"
import { layer as modelledLayer, modelProofSystems, modelVerifyingKeys } from "../ModelProofs.ts"
import { judgedBy, type System, testSystem } from "./OwnProofs.ts"
import { buildSystem, type Release } from "./Releases.ts"
import { durationOf, maxBlocksIn, type TestWorld } from "./TestWorld.ts"

export interface Installation {
  /** Always the same object, because a simulated node keeps its ports through a restart. */
  readonly system: System
  /** Makes L1 know the system by its name. */
  readonly named: (l1: L1["Service"]) => L1["Service"]
  /** Installs the rollup's newest release. The node must be stopped. */
  readonly upgrade: Effect.Effect<void>
  /** How long the modelled system's workers have worked, in sum. */
  readonly busyTime: Effect.Effect<Duration.Duration>
}

/** The time for any block, or a function of a block's prover gas. */
export type ProvingTime = Duration.Input | ((proverGas: bigint) => Duration.Input)

const blockTimeOf = Effect.fnUntraced(function*(provingTime: ProvingTime) {
  const timeOf = (gas: bigint): Effect.Effect<Duration.Duration, ConfigurationUnusable> => {
    if (typeof provingTime !== "function") return durationOf("provingTime", provingTime)
    const time = provingTime(gas)
    // Effect reads NaN as zero, and a quotient such as `gas / 30_000n` as nanoseconds. Proofs would then be free.
    const isSlip = typeof time === "bigint" || Number.isNaN(time)
    return durationOf(`provingTime(${gas}n)`, isSlip ? Infinity : time)
  }
  yield* timeOf(1n)
  return ({ header }: BlockWitness): Duration.Duration => Effect.runSync(timeOf(header.proverGasUsed))
})

interface Choices<E> {
  readonly name: string
  readonly workers: number
  readonly provingTime?: ProvingTime | undefined
  readonly proofSystem?: Layer.Layer<ProofSystem, E> | undefined
}

/** Installs the prover's own system if it has one, with the keys that L1 takes now. */
export const install = Effect.fnUntraced(function*<E>(
  { mergeTime, releases, terms }: TestWorld,
  { name, proofSystem, provingTime, workers }: Choices<E>
): Effect.fn.Return<Installation, ConfigurationUnusable | E, Scope.Scope> {
  const scope = yield* Effect.scope
  const hasRollupSystem = (yield* releases.newest).proofSystem !== undefined
  if (hasRollupSystem && provingTime !== undefined) {
    const reason = "it sets only the modelled proof system's time, so give this prover a slower `proofSystem` instead"
    return yield* new ConfigurationUnusable({ path: "the option `provingTime`", reason })
  }
  if (!hasRollupSystem && proofSystem !== undefined) {
    yield* Effect.logWarning(
      "L1 may trust this prover's own verifier: give `TestRollup.layer` the rollup's `proofSystem`"
    )
  }
  const blockTime = yield* blockTimeOf(provingTime ?? "10 seconds")
  const own = proofSystem && (yield* buildSystem(proofSystem))
  let worked = 0
  const onWorked = (millis: number): void => void (worked += millis)
  const machines = { seed: name, capacity: workers, blockTime, onWorked, maxLeaves: maxBlocksIn(terms) }

  const modelled = (keys: string): Effect.Effect<System, never, Scope.Scope> => {
    const model = buildSystem(modelledLayer({ ...machines, keysOf: () => keys, ...mergeTime && { mergeTime } }))
    // The model's circuits would need terabytes for a chain's batch.
    return Effect.map(model, (system) => ({ ...system, memoryFor: () => 0 }))
  }
  const systemOf = Effect.fnUntraced(
    function*({ keys, proofSystem, verifierOf }: Release, preferred: System | undefined) {
      const program = preferred ?? (proofSystem && (yield* buildSystem(proofSystem))) ?? own
      const system = program === undefined ? yield* modelled(keys) : judgedBy(verifierOf(program), keys, program)
      return { ...system, verifyingKeys: modelVerifyingKeys(testSystem, keys) }
    }
  )

  const system: System = yield* systemOf(yield* releases.newest, own)
  const upgrade = Effect.gen(function*() {
    const next = yield* Scope.provide(systemOf(yield* releases.newest, undefined), scope)
    for (const member of Object.keys(system)) Reflect.deleteProperty(system, member)
    Object.assign(system, next)
  })
  const busyTime = hasRollupSystem || own !== undefined
    ? Effect.die(new Error("`busyTime` counts only the modelled proofs: measure inside your `proofSystem`"))
    : Effect.sync(() => Duration.millis(worked))
  const named: Installation["named"] = (l1) => ({ ...l1, proofSystems: { [system.id]: modelProofSystems[testSystem] } })
  return { system, upgrade, busyTime, named }
})
