/**
 * Inputs of the Noir circuits, made from those of the circom circuits: both prove the same statement from the same
 * values.
 */
import type { CircuitInput, Signal } from "../circom/WitnessCalculator.ts"

/** A value as noir_js takes it: numbers are decimal strings. */
export type NoirValue = string | ReadonlyArray<NoirValue> | { readonly [name: string]: NoirValue }
export type NoirInput = Readonly<Record<string, NoirValue>>

/** Fields of the header in hash order, as `Header` in `circuits/noir/header.nr` has them. */
const headerFields = [
  "parent_hash",
  "number",
  "state_root",
  "transactions_root",
  "inbox",
  "prover_gas_used",
  "prover_price",
  "prover_fees",
  "signal_and_time"
]

/** Converts a circom signal, or nested arrays of signals, to the decimal strings that noir_js takes. */
const value = (signal: Signal): NoirValue => typeof signal === "bigint" ? signal.toString() : signal.map(value)

/** Translates the fields of a header to the `Header` of `circuits/noir/header.nr`. */
export const headerInput = (fields: ReadonlyArray<Signal>): NoirValue =>
  Object.fromEntries(fields.map((field, index) => [headerFields[index]!, value(field)]))

/** `toOwner` is `to_owner` in Noir. */
const noirName = (name: string): string => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)

const publicInputs = new Set(["parentHash", "blockHash", "prover", "proverFees", "proverGas"])

/** Translates the inputs of a block to the `Block` of the rollup's rules. */
export const noirBlock = ({ header, parentHeader, ...others }: CircuitInput): NoirValue => ({
  parent: headerInput(parentHeader as ReadonlyArray<Signal>),
  header: headerInput(header as ReadonlyArray<Signal>),
  ...Object.fromEntries(
    Object.entries(others).flatMap(([name, signal]) => publicInputs.has(name) ? [] : [[noirName(name), value(signal)]])
  )
})

/** Translates the inputs of a block to those of `circuits/noir/block.nr`. */
export const noirBlockInput = (input: CircuitInput): NoirInput => {
  const { blockHash, parentHash, prover, proverFees, proverGas } = input
  return {
    parent_hash: value(parentHash!),
    block_hash: value(blockHash!),
    _prover: value(prover!),
    prover_fees: value(proverFees!),
    prover_gas: value(proverGas!),
    block: noirBlock(input)
  }
}
