/**
 * Frees the used chunks of requests and answers early. They lie outside the heap and hardly fill it, so V8 would let
 * some 100 MiB of them pile up. A collection of the new objects takes about a millisecond.
 */
import { setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"
import { mebibyte } from "./Load.ts"

const collectEveryBytes = 8 * mebibyte

setFlagsFromString("--expose-gc")
const collect: NodeJS.GCFunction = runInNewContext("gc")

let uncollectedBytes = 0

/** Counts a received chunk, and collects the garbage after each `collectEveryBytes`. */
export const countChunk = ({ length }: Buffer): void => {
  if ((uncollectedBytes += length) < collectEveryBytes) return
  uncollectedBytes = 0
  collect({ type: "minor" })
}
