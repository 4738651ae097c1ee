/**
 * Cases of a decoder: each is named by seed, decoder and number, and is always the same.
 */
import { type SeededRandom, seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import type { Target } from "./Decoder.ts"
import { type Json, jsonOf, print } from "./Json.ts"
import { changeBytes, changeStructure, changeValue, pick, type Surroundings } from "./Mutations.ts"

/** A change to a sample, by its place among the changes of its case. */
interface Change {
  readonly of: "value" | "structure" | "bytes"
  readonly at: number
}

export interface Case {
  /** What is changed: a sample, or a message that was a defect once, which stays as it is. */
  readonly message: unknown
  readonly changes: ReadonlyArray<Change>
}

export interface Cases {
  readonly caseOf: (number: number) => Case
  /** @param changes those of the case, or some of them */
  readonly bytesOf: (number: number, changes?: ReadonlyArray<Change>) => Uint8Array
  readonly sampleBytes: ReadonlyArray<Uint8Array>
}

/** All values within a document. */
const partsOf = (json: Json): ReadonlyArray<Json> => {
  if (json.kind === "array") return [json, ...json.items.slice(0, 4).flatMap(partsOf)]
  return json.kind === "object" ? [json, ...json.members.flatMap(([, value]) => partsOf(value))] : [json]
}

const drawChanges = (random: SeededRandom): ReadonlyArray<Change> => {
  if (random.chance(2, 5)) return Array.from({ length: pick(random, [1, 1, 1, 2]) }, (_, at) => ({ of: "value", at }))
  const structure = pick(random, [0, 1, 1, 1, 1, 2, 2, 3, 5])
  const bytes = structure === 0 ? 1 + random.integer(3) : random.chance(1, 8) ? 1 : 0
  return Array.from({ length: structure + bytes }, (_, at) => ({ of: at < structure ? "structure" : "bytes", at }))
}

/** Samples that are tried as they are, and taken to pieces. */
export const looked = 24

export const casesOf = (
  decoder: string,
  seed: number | string,
  { longest = 128 * 1_024, mended = [], samples, words = [], write }: Target
): Cases => {
  const encode = write ?? ((message: Json) => Buffer.from(print(message)))
  const first = samples.slice(0, looked).map(jsonOf)
  const sampleBytes = first.map(encode)
  const around: Surroundings = {
    donors: [...first.flatMap(partsOf), ...words.flatMap((word) => Array.from({ length: 4 }, () => jsonOf(word)))],
    longest
  }
  const caseOf = (number: number): Case => {
    if (number < mended.length) return { message: mended[number], changes: [] }
    const random = seededRandom(seed, decoder, number)
    return { message: pick(random, samples), changes: drawChanges(random) }
  }
  return {
    caseOf,
    sampleBytes,
    bytesOf: (number, changes) => {
      const { changes: all, message } = caseOf(number)
      const wanted = changes ?? all
      const randomOf = ({ at }: Change) => seededRandom(seed, decoder, number, "change", at)
      const document = wanted.filter((change) => change.of !== "bytes").reduce(
        (json, change) =>
          change.of === "value" ? changeValue(randomOf(change), json) : changeStructure(randomOf(change), json, around),
        jsonOf(message)
      )
      return wanted.filter((change) => change.of === "bytes").reduce((bytes, change) => {
        const random = randomOf(change)
        return changeBytes(random, bytes, pick(random, sampleBytes))
      }, encode(document))
    }
  }
}
