/**
 * Reduces the memory that this process uses.
 */
import { Effect, type Scope, Stream } from "effect"
import { PerformanceObserver } from "node:perf_hooks"
import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"

/** The bytes from which the space for new objects stops growing. Node would let that space take 128 MiB. */
const enoughNewSpace = 24 * 2 ** 20

/** Returns the current size of V8's young generation in bytes, or 0 if V8 does not report it. */
export const newSpaceBytes = (): number =>
  getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space")?.space_size ?? 0

/**
 * Lets V8's space for new objects grow only while it is below `enoughNewSpace`.
 *
 * A running program cannot set that space's limit. Forbidding growth for good fails: V8 shrinks the space to 2 MiB
 * while a node is idle, and the node then spends a sixth of its CPU time on garbage.
 */
const limitNewSpace = (): void => {
  setFlagsFromString(`--semi-space-growth-factor=${newSpaceBytes() < enoughNewSpace ? 2 : 1}`)
}

/**
 * Makes V8 collect garbage early, until the scope closes. The heap may grow by half between collections; on a machine
 * with much memory, Node would let it grow fourfold. Loading would be slower, so use this after loading.
 */
export const useLittleMemory: Effect.Effect<void, never, Scope.Scope> = Effect.suspend(() => {
  const collections = new PerformanceObserver(limitNewSpace)
  collections.observe({ type: "gc" })
  setFlagsFromString("--heap-growing-percent=50")
  limitNewSpace()
  return Effect.addFinalizer(() =>
    Effect.sync(() => {
      collections.disconnect()
      for (const usual of ["--heap-growing-percent=0", "--semi-space-growth-factor=2"]) setFlagsFromString(usual)
    })
  )
})

/** Received bytes between two collections. */
const collectEvery = 8 * 2 ** 20

let collector: NodeJS.GCFunction | undefined

/** Returns V8's `gc` function. V8 exposes it to contexts that are made while the flag is set. */
const takeCollector = (): NodeJS.GCFunction => {
  setFlagsFromString("--expose-gc")
  return runInNewContext("gc")
}

let uncollectedBytes = 0

/**
 * Counts a received chunk, and frees the used ones early. They lie outside the heap and hardly fill it, so V8 would
 * let some 100 MiB of them pile up. A collection of the new objects takes a few milliseconds.
 */
export const countChunk = ({ length }: Uint8Array): void => {
  if ((uncollectedBytes += length) < collectEvery) return
  uncollectedBytes = 0
  collector ??= takeCollector()
  collector({ type: "minor" })
}

/** Frees the used chunks of a long stream early. */
export const freeingChunks = <E, R>(bytes: Stream.Stream<Uint8Array, E, R>): Stream.Stream<Uint8Array, E, R> =>
  Stream.tap(bytes, (chunk) => Effect.sync(() => countChunk(chunk)))
