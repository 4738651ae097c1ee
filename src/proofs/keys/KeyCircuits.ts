/**
 * Compiles the circuits that keys are for: the block circuit of lignum's payments or of another rollup, and the
 * ancestry circuit.
 */
import { Effect, type Scope } from "effect"
import { type CircuitCompileFailed, type CompiledCircuit, compileSized } from "../circom/CircuitCompiler.ts"
import type { CircuitName, CircuitParameters, KeyParameters } from "../circom/CircuitParameters.ts"
import type { KeySetupFailed } from "./CircuitPowersOfTau.ts"
import { expectUsableKey, extrapolate, type KeyTooLarge } from "../circom/CircuitSize.ts"
import type { KeyProgress } from "./KeyProgress.ts"
import { type CircuitUnsuitable, compileOwnCircuit } from "./OwnCircuit.ts"

/** Why the circuits for keys may not compile. */
export type KeyCircuitError = CircuitCompileFailed | CircuitUnsuitable | KeySetupFailed | KeyTooLarge

/**
 * The number of repeated parts up to which a circuit is compiled directly. A larger one is first measured at small
 * sizes.
 */
const compiledAtOnce = 16

/**
 * Compiles a circuit that repeats its largest part. Refuses sizes whose proving key would be too large, within seconds.
 */
const compileRepeated = Effect.fnUntraced(function*<Name extends CircuitName>(
  name: Name,
  times: number,
  sized: (times: number) => CircuitParameters[Name],
  onLine: (line: string) => void
) {
  const compile = (parts: number) => compileSized(name, sized(parts), { onLine })
  if (times > compiledAtOnce) yield* expectUsableKey(name, extrapolate(yield* compile(2), yield* compile(4), times))
  const compiled = yield* compile(times)
  yield* expectUsableKey(name, compiled)
  return compiled
})

/** Compiles one circuit for keys. */
export const compileForKeys = Effect.fn("compileForKeys")(function*(
  name: CircuitName,
  { ancestry, block }: KeyParameters,
  { begin, tell }: KeyProgress
): Effect.fn.Return<CompiledCircuit, KeyCircuitError, Scope.Scope> {
  begin(`compiling the ${name} circuit`)
  if (name === "ancestry")
    return yield* compileRepeated(name, ancestry.maxHeaders, (maxHeaders) => ({ maxHeaders }), tell)
  if ("program" in block) return yield* compileOwnCircuit(block, tell)
  return yield* compileRepeated(name, block.slots, (slots) => ({ ...block, slots }), tell)
})

/** Compiles both circuits for keys. */
export const compileBoth = Effect.fnUntraced(function*(parameters: KeyParameters, progress: KeyProgress) {
  return {
    block: yield* compileForKeys("block", parameters, progress),
    ancestry: yield* compileForKeys("ancestry", parameters, progress)
  }
})
