/**
 * The size of a compiled circuit, and of the proving key that it takes.
 */
import { Effect, Schema } from "effect"
import { withSections } from "./SectionedFile.ts"

export interface CircuitSize {
  readonly constraints: number
  readonly publicInputs: number
  readonly wires: number
  /** Coefficients of the factors A and B of all constraints. The proving key stores each of them. */
  readonly factorTerms: number
}

const headerSection = 1
const constraintSection = 2
/** A wire's number and its coefficient. */
const termBytes = 4 + 32

/** Reads a circuit's size from its constraint system, which may be larger than memory. */
export const measureCircuit = (r1cs: string): Promise<CircuitSize> =>
  withSections(r1cs, "r1cs", async (file) => {
    const header = await file.read(file.at(headerSection)!, 64)
    const word = (index: number) => header.readUInt32LE(4 + header.readUInt32LE() + 4 * index)
    const constraints = word(6)

    // Each constraint is three sums, A, B and C: the number of terms, then the terms.
    let factorTerms = 0
    let at = file.at(constraintSection)!
    let start = at
    let window: Buffer = Buffer.alloc(0)
    for (let sum = 0; sum < 3 * constraints; sum++) {
      if (at + 4 > start + window.length) {
        start = at
        window = await file.readUpTo(at, 1 << 22)
      }
      const terms = window.readUInt32LE(at - start)
      if (sum % 3 < 2) factorTerms += terms
      at += 4 + termBytes * terms
    }
    return { constraints, publicInputs: word(1) + word(2), wires: word(0), factorTerms }
  })

/**
 * Returns the exponent of the smallest power of two that holds a circuit's constraints, public inputs and the constant
 * one. Its powers of tau need at least that size.
 */
export const powerOf = ({ constraints, publicInputs }: Pick<CircuitSize, "constraints" | "publicInputs">): number =>
  Math.ceil(Math.log2(constraints + publicInputs + 1))

/** Bytes of a circuit's proving key before the first contribution. Each contribution adds less than a kilobyte. */
export const provingKeyBytes = (size: CircuitSize): number => {
  const { factorTerms, publicInputs, wires } = size
  const g1 = 64
  const g2 = 128
  const sections = 10
  const header = 12 + 12 * sections + 4 + (5 * 4 + 2 * 32 + 3 * g1 + 3 * g2) + (64 + 4)
  const coefficients = 4 + (8 + termBytes) * (factorTerms + publicInputs + 1)
  const points = (2 * g1 + g2) * wires + g1 * (publicInputs + 1) + g1 * (wires - publicInputs - 1) +
    g1 * 2 ** powerOf(size)
  return header + coefficients + points
}

/**
 * The maximum size of a proving key, in bytes. Node reads and WebAssembly proves with at most 2 GiB in one piece, and
 * the last MiB is left for contributions.
 */
const largestKey = 2 ** 31 - 2 ** 20

const remedies: Readonly<Record<string, string>> = {
  block: "choose a lower --slots or --depth",
  ancestry: "choose a lower --max-headers"
}

/**
 * The circuit's proving key would be too large to prove with. Let it prove less: smaller blocks, or fewer headers per
 * ancestry proof.
 */
export class KeyTooLarge
  extends Schema.TaggedError<KeyTooLarge>()("KeyTooLarge", { circuit: Schema.String, bytes: Schema.Int })
{
  override get message() {
    const gib = (this.bytes / 2 ** 30).toFixed(1)
    return `the proving key of the ${this.circuit} circuit would have ${gib} GiB, and lignum can use at most 2 GiB: ` +
      `${remedies[this.circuit] ?? "let it prove smaller blocks"}.`
  }
}

/** Refuses a circuit whose proving key would be too large, before hours go into its setup. */
export const expectUsableKey = (circuit: string, size: CircuitSize): Effect.Effect<void, KeyTooLarge> => {
  const bytes = provingKeyBytes(size)
  return bytes <= largestKey ? Effect.void : Effect.fail(new KeyTooLarge({ circuit, bytes }))
}

/**
 * The size of a circuit that repeats one part `times` times, from its sizes with two parts and with four: the first
 * part differs from the others. A circuit that is much too large would run out of memory after long compiling, and this
 * takes seconds.
 */
export const extrapolate = (two: CircuitSize, four: CircuitSize, times: number): CircuitSize => {
  const grown = (field: keyof CircuitSize) => Math.round(two[field] + (times - 2) * (four[field] - two[field]) / 2)
  return {
    constraints: grown("constraints"),
    publicInputs: grown("publicInputs"),
    wires: grown("wires"),
    factorTerms: grown("factorTerms")
  }
}
