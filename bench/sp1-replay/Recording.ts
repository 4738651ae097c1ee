/**
 * A recorded SP1 proof, and the changes that a dishonest prover makes to it.
 */
import { readFileSync } from "node:fs"
import { join } from "node:path"
import type { Claim } from "./Sp1Verifier.ts"

export interface Recording extends Claim {
  readonly proof: Buffer
}

export const readRecording = (folder: string): Recording => ({
  proof: readFileSync(join(folder, "sp1-proof.bin")),
  program: readFileSync(join(folder, "sp1-program_vk.bin")),
  publicValues: readFileSync(join(folder, "sp1-public_values.bin"))
})

const flipped = (proof: Buffer, at: number): Buffer => {
  const copy = Buffer.from(proof)
  copy[at]! ^= 1
  return copy
}

export const variants = {
  "recorded": (proof: Buffer): Buffer => proof,
  "changed-bit": (proof: Buffer): Buffer => flipped(proof, proof.length >> 1),
  // Only the version's 14 bytes follow the public values.
  "changed-public-values": (proof: Buffer): Buffer => flipped(proof, proof.length - 15),
  "appended-bytes": (proof: Buffer): Buffer => Buffer.concat([proof, Buffer.alloc(1_000)])
}

export type Variant = keyof typeof variants
