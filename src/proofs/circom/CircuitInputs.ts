/**
 * Blocks and headers as inputs of the circuits, and statements as their public signals.
 */
import { Result, type Schema } from "effect"
import type { Header } from "../../domain/Block.ts"
import type { BlockWitness } from "../../domain/BlockWitness.ts"
import type { Address } from "../../domain/Hash.ts"
import type { AncestryProof, Statement } from "../../domain/Proof.ts"
import type { AncestryParameters } from "./CircuitParameters.ts"
import type { CircuitInput, Signal } from "./WitnessCalculator.ts"

/** Returns `count` zeros, to pad a circuit's input. */
const zeros = (count: number): ReadonlyArray<bigint> => Array.from({ length: count }, () => 0n)

/** The maximum number of dimensions of an input. */
const maxDimensions = 8

/** Whether a JSON value can be a signal: a decimal or hexadecimal text, a boolean, or a non-negative safe integer. */
const isNumber = (value: Schema.Json) =>
  typeof value === "string"
    ? /^(0x[0-9a-fA-F]{1,64}|\d{1,78})$/.test(value)
    : typeof value === "boolean" || typeof value === "number" && Number.isSafeInteger(value) && value >= 0

/** Reads a private input from a witness: numbers are decimal or hexadecimal texts, integers or booleans. */
const signalOf = (name: string, value: Schema.Json, dimensions = 0): Result.Result<Signal, string> => {
  if (Array.isArray(value) && dimensions < maxDimensions)
    return Result.all(value.map((item) => signalOf(name, item, dimensions + 1)))
  return isNumber(value)
    ? Result.succeed(BigInt(value as string))
    : Result.fail(`input "${name}" of its witness is not a number or an array of numbers`)
}

/**
 * The inputs of the block circuit, or why the witness has none. The node adds the public inputs and both headers to the
 * rollup's own inputs.
 *
 * It does not check that the witness satisfies the circuit: the witness generator does.
 */
export const blockInput = (
  { data, header, parent }: BlockWitness,
  prover: Address
): Result.Result<CircuitInput, string> => {
  if (header.hashing !== undefined)
    return Result.fail("it has a keccak header, and circuits prove only Poseidon2 headers")
  if (typeof data !== "object" || data === null || Array.isArray(data))
    return Result.fail("the data of its witness are not an object with inputs of the circuit")
  const own = Result.all(Object.fromEntries(Object.entries(data).map(([name, value]) => [name, signalOf(name, value)])))
  return Result.map(own, (inputs) => ({
    ...inputs,
    parentHash: BigInt(header.parentHash),
    blockHash: BigInt(header.hash),
    prover: BigInt(prover),
    proverFees: header.proverFees,
    proverGas: header.proverGasUsed,
    parentHeader: parent.fields,
    header: header.fields
  }))
}

/**
 * The inputs of `circuits/ancestry.circom` for one link.
 *
 * @param headers from the older block to the newer one, both included; at most `maxHeaders` + 1.
 */
export const ancestryInput = (headers: ReadonlyArray<Header>, { maxHeaders }: AncestryParameters): CircuitInput => {
  const spanned = headers.slice(1)
  const fields = spanned.map((header) => header.fields)
  const unused = maxHeaders - spanned.length
  return {
    endHash: BigInt(headers[0]!.hash),
    checkpointHash: BigInt(headers.at(-1)!.hash),
    active: [...spanned.map(() => 1n), ...zeros(unused)],
    headers: [...fields, ...Array.from({ length: unused }, () => zeros(fields[0]?.length ?? 0))]
  }
}

/** Public signals of every leaf's proof, in order: [parentHash, blockHash, prover, proverFees, proverGas]. */
export const blockSignals = ({ from, leaves }: Statement): ReadonlyArray<ReadonlyArray<bigint>> =>
  leaves.map((leaf, index) => [
    BigInt(index === 0 ? from.hash : leaves[index - 1]!.blockHash),
    BigInt(leaf.blockHash),
    BigInt(leaf.prover),
    leaf.proverFees,
    leaf.proverGas
  ])

/** Public signals of every link's proof, in order: [endHash, checkpointHash]. */
export const ancestrySignals = ({ checkpointBlock, end, via }: AncestryProof): ReadonlyArray<ReadonlyArray<bigint>> => {
  const hashes = [end, ...via, checkpointBlock].map(BigInt)
  return hashes.slice(1).map((hash, index) => [hashes[index]!, hash])
}
