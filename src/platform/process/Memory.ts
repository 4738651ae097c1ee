/**
 * Reduces the memory that this process uses.
 */
import { Effect, Stream } from "effect"
import { setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"

/**
 * Makes V8 collect garbage early. The heap may grow by half between collections; on a machine with much memory, Node would let it grow
 * fourfold. The space for new objects stays as large as it was when the program had loaded, so call this after loading.
 */
export const useLittleMemory = (): void => {
  setFlagsFromString("--heap-growing-percent=50")
  setFlagsFromString("--semi-space-growth-factor=1")
}

/** Bytes of a stream between two collections. */
const collectEvery = 8 * 2 ** 20

let collector: NodeJS.GCFunction | undefined

/** V8 gives its collector to contexts that are made while the flag is set. */
const takeCollector = (): NodeJS.GCFunction => {
  setFlagsFromString("--expose-gc")
  return runInNewContext("gc")
}

/**
 * Frees the used chunks of a long stream early. They lie outside the heap and hardly fill it, so V8 would
 * let some 100 MiB of them pile up. A collection of the new objects takes a few milliseconds.
 */
export const freeingChunks = <E, R>(bytes: Stream.Stream<Uint8Array, E, R>): Stream.Stream<Uint8Array, E, R> =>
  Stream.suspend(() => {
    let waiting = 0
    return Stream.tap(bytes, ({ length }) =>
      Effect.sync(() => {
        if ((waiting += length) < collectEvery) return
        waiting = 0
        collector ??= takeCollector()
        collector({ type: "minor" })
      }))
  })
