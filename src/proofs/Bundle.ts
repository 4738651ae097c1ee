/**
 * The proofs of neighbouring blocks as one `Proof`. Each stands in `bytes` after its length in four bytes.
 * A large one has only the mark `ffffffff` there, and is the next of the proof's files.
 */
import { Array, Effect, Option } from "effect"
import type { HexBytes } from "../domain/Hash.ts"
import { Proof, Statement } from "../domain/Proof.ts"
import { bytesOfHex, hexOf, loadFile, storeInFile } from "./ProofFiles.ts"
import type { ProofInvalid } from "./ProofSystem.ts"

/** Digits of a length. */
const lengthDigits = 8

const fileMark = "f".repeat(lengthDigits)

/** Makes the `Proof` of one block. More than `inlineUpTo` bytes go into a file. */
export const packBlock = (
  head: Pick<Proof, "system" | "statement">,
  bytes: Uint8Array,
  inlineUpTo: number
): Effect.Effect<Proof> => {
  if (bytes.length > inlineUpTo) return storeInFile({ ...head, bytes: `0x${fileMark}` }, bytes)
  const length = bytes.length.toString(16).padStart(lengthDigits, "0")
  return Effect.succeed(new Proof({ ...head, bytes: `0x${length}${hexOf(bytes).slice(2)}` }))
}

/** Returns the bytes of one block's proof, from the `Proof` itself or from its file. */
export const loadBlockProofBytes = (block: Proof): Effect.Effect<Uint8Array, ProofInvalid> =>
  block.files === undefined ? Effect.succeed(bytesOfHex(`0x${block.bytes.slice(2 + lengthDigits)}`)) : loadFile(block)

/** Concatenates the proofs of two adjacent ranges into one `Proof`. It copies no file. */
export const bundle = (statement: Statement, left: Proof, right: Proof): Proof => {
  const files = [...left.files ?? [], ...right.files ?? []]
  const bytes: HexBytes = `${left.bytes}${right.bytes.slice(2)}`
  return new Proof({ system: left.system, statement, bytes, ...(Array.isArrayNonEmpty(files) && { files }) })
}

/** Splits a bundle into the proofs of its single blocks. Returns none unless there is exactly one for each block. */
export const unbundle = (proof: Proof): Option.Option<ReadonlyArray<Proof>> => {
  const { bytes, statement: { from, leaves }, system } = proof
  const files = [...proof.files ?? []]
  const blocks: Array<Proof> = []
  let at = 2
  for (const leaf of leaves) {
    const length = bytes.slice(at, at + lengthDigits)
    const file = length === fileMark ? files.shift() : undefined
    const end = at + lengthDigits + (file === undefined ? 2 * Number.parseInt(length, 16) : 0)
    if (length.length < lengthDigits || end > bytes.length) return Option.none()
    const statement = new Statement({ from: blocks.at(-1)?.statement.to ?? from, leaves: [leaf] })
    blocks.push(new Proof({ system, statement, bytes: `0x${bytes.slice(at, end)}`, ...(file && { files: [file] }) }))
    at = end
  }
  return at === bytes.length && files.length === 0 ? Option.some(blocks) : Option.none()
}
