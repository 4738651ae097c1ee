/**
 * Which circuits there are, and what they can be built for.
 */
import { Schema } from "effect"
import path from "node:path"

/** Returns the schema of an integer from `minimum` to `maximum`, both included. */
const wholeBetween = (minimum: number, maximum: number) => Schema.Int.check(Schema.isBetween({ minimum, maximum }))

/** The circuits that settlement needs: one proves a block, one that a block descends from another (ST-2). */
export const CircuitName = Schema.Literals(["block", "ancestry"])
export type CircuitName = typeof CircuitName.Type

/** Every circuit, in the order in which they are built and listed. */
export const circuitNames: ReadonlyArray<CircuitName> = ["block", "ancestry"]

/** The maximum number of levels of the account tree. */
export const maxDepth = 16

/**
 * Size and constants of the block circuit. A transfer costs about 9,900 constraints at depth 4, and 1,080 more with
 * every further level; keys and proving time grow with the next power of two.
 */
export const BlockParameters = Schema.Struct({
  /** Transfers that a block can hold; a power of two. */
  slots: wholeBetween(1, 1024).check(
    Schema.makeFilter((slots: number) => Number.isInteger(Math.log2(slots)) || "a power of two")
  ),
  /** Levels of the account tree: it has room for 4^depth accounts. */
  depth: wholeBetween(2, maxDepth),
  /** The L2 chain that transfers are signed for. */
  chainId: Schema.BigIntFromString.check(
    Schema.isGreaterThanOrEqualToBigInt(0n),
    Schema.isLessThanBigInt(1n << 64n)
  ),
  /** Prover gas of one transfer (FM-1). */
  transferGas: wholeBetween(1, 2 ** 32)
}).check(
  Schema.makeFilter(({ slots, transferGas }: { readonly slots: number; readonly transferGas: number }) =>
    slots * transferGas <= 2 ** 32 || "slots and transferGas whose product is at most 2^32, so that fees fit 96 bits"
  )
)
export type BlockParameters = typeof BlockParameters.Type

/**
 * A rollup's own program, which takes the place of the payments: its path where keys are built, and its file's name in
 * their manifest.
 */
export const OwnProgram = Schema.Struct({ program: Schema.String })
export type OwnProgram = typeof OwnProgram.Type

/** What a block circuit proves. */
export const BlockProgram = Schema.Union([BlockParameters, OwnProgram])
export type BlockProgram = typeof BlockProgram.Type

/** Size of the ancestry circuit: about 795 constraints a header. */
export const AncestryParameters = Schema.Struct({
  /** Headers that one proof spans at most; longer distances take several proofs. */
  maxHeaders: wholeBetween(1, 1024)
})
export type AncestryParameters = typeof AncestryParameters.Type

/** Sizes of both circuits of the payment rollup. */
export const CircuitParameters = Schema.Struct({ block: BlockParameters, ancestry: AncestryParameters })
export type CircuitParameters = typeof CircuitParameters.Type

/** What the keys of both circuits are for. */
export const KeyParameters = Schema.Struct({ block: BlockProgram, ancestry: AncestryParameters })
export type KeyParameters = typeof KeyParameters.Type

/** The parameters as a manifest has them: without the folder of the rollup's own program. */
export const withoutFolder = ({ ancestry, block }: KeyParameters): KeyParameters => ({
  block: "program" in block ? { program: path.basename(block.program) } : block,
  ancestry
})

/** The sizes that the keys in `circuits/keys/devnet` are for; the chain id is "lgnm" in ASCII. */
export const devnetParameters: CircuitParameters = {
  block: { slots: 2, depth: 4, chainId: 1_818_717_805n, transferGas: 11_000 },
  ancestry: { maxHeaders: 8 }
}

/** Public inputs of each circuit, in the order in which a proof carries them. */
export const publicInputNames = {
  block: ["parentHash", "blockHash", "prover", "proverFees", "proverGas"],
  ancestry: ["endHash", "checkpointHash"]
} as const satisfies Record<CircuitName, ReadonlyArray<string>>

const instances: { readonly [Name in CircuitName]: (parameters: CircuitParameters[Name]) => string } = {
  block: ({ chainId, depth, slots, transferGas }) => `BlockProof(${slots}, ${depth}, ${chainId}, ${transferGas})`,
  ancestry: ({ maxHeaders }) => `Ancestry(${maxHeaders})`
}

/** The circom program that stands for one circuit of the given size. */
export const mainProgram = <Name extends CircuitName>(name: Name, parameters: CircuitParameters[Name]): string =>
  [
    "// SPDX-License-Identifier: GPL-3.0-or-later",
    "pragma circom 2.1.6;",
    "",
    `include "${name}.circom";`,
    "",
    `component main {public [${publicInputNames[name].join(", ")}]} = ${instances[name](parameters)};`,
    ""
  ].join("\n")

/** Formats the options of `lignum keys` that select these circuits. */
export const circuitOptions = ({ ancestry, block }: KeyParameters): string =>
  [
    "program" in block
      ? `--circuit ${block.program}`
      : `--slots ${block.slots} --depth ${block.depth} --chain-id ${block.chainId} --transfer-gas ${block.transferGas}`,
    `--max-headers ${ancestry.maxHeaders}`
  ].join(" ")
