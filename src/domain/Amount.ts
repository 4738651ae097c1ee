/**
 * Amounts: always `bigint`, always branded, decimal strings on every wire.
 */
import { Schema } from "effect"

/** In a configuration, people may type such amounts with a unit. */
const InWei = Schema.BigIntFromString.pipe(Schema.annotateEncoded({ typedAs: "wei" }))
const InGas = Schema.BigIntFromString.pipe(Schema.annotateEncoded({ typedAs: "gas" }))

/** Returns the schema of a non-negative bigint below 2^bits, encoded as a decimal string. */
const amount = (bits: number, decimal = Schema.BigIntFromString) =>
  decimal.check(
    Schema.isGreaterThanOrEqualToBigInt(0n),
    Schema.makeFilter((value: bigint) => value < 1n << BigInt(bits) || `below 2^${bits}`)
  )

/** An amount of money in wei, below 2^96: the width that the block circuit and L1 enforce. */
export const Wei = amount(96, InWei).pipe(Schema.brand("Wei"))
export type Wei = typeof Wei.Type

/** Proving effort by the published schedule (FM-1), below 2^64. */
export const ProverGas = amount(64, InGas).pipe(Schema.brand("ProverGas"))
export type ProverGas = typeof ProverGas.Type

/** Price of proving in wei per unit of prover gas, below 2^64. */
export const ProverPrice = amount(64, InWei).pipe(Schema.brand("ProverPrice"))
export type ProverPrice = typeof ProverPrice.Type

/** Wei or prover gas of all blocks of a chain, below 2^128. */
export const ChainTotal = amount(128)

/** A whole number below 2^64 without a unit of money or work. */
export const Uint64 = amount(64)

/** Returns the value, capped at 2^bits - 1. */
const capped = (value: bigint, bits: number): bigint => value < 1n << BigInt(bits) ? value : (1n << BigInt(bits)) - 1n

/** Converts a value to {@link Wei}, capped at the type's maximum. */
export const cappedWei = (value: bigint): Wei => Wei.make(capped(value, 96))

/** Converts a value to {@link ProverGas}, capped at the type's maximum. */
export const cappedGas = (value: bigint): ProverGas => ProverGas.make(capped(value, 64))

/** A block's height. The genesis block may have any. */
export const BlockNumber = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0)).pipe(Schema.brand("BlockNumber"))
export type BlockNumber = typeof BlockNumber.Type

/** The sum of amounts, however large. */
export const sumOf = (amounts: ReadonlyArray<bigint>): bigint => amounts.reduce((sum, each) => sum + each, 0n)

/** The sum of amounts, checked against the width of {@link Wei}. */
export const sumWei = (amounts: ReadonlyArray<bigint>): Wei => Wei.make(sumOf(amounts))
