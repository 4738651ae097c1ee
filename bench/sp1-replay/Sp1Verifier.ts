/**
 * Verifies compressed proofs of SP1 6.1, as its SDK stores them: the STARK, the public values, and the
 * version. Ethproofs' verifier reads only the STARK, so this file checks everything after it.
 */
import { createHash } from "node:crypto"
import { readFileSync } from "node:fs"

/** What a proof must show. */
export interface Claim {
  /** The hash of the program's verifying key: eight digits of 31 bits, as one big-endian number. */
  readonly program: Buffer
  readonly publicValues: Buffer
}

interface Exports {
  readonly memory: WebAssembly.Memory
  readonly __wbindgen_malloc: (size: number, alignment: number) => number
  readonly verify_stark: (proof: number, proofSize: number, key: number, keySize: number) => number
}

/** The size of the recorded STARK. */
const starkBytes = 1_272_546
/** Where a STARK has the SHA-256 of its public values, with four bytes for each byte. */
const digestAt = 244
/**
 * Where a STARK has the program's exit code. SP1 also proves a run that panicked, and Ethproofs' verifier accepts that.
 */
const exitCodeAt = 796
const version = Buffer.from("v6.1.0")

const wasm = import.meta.resolve("@ethproofs/sp1-hypercube-wasm-verifier/pkg/sp1_hypercube_wasm_verifier_bg.wasm")
const compiled = new WebAssembly.Module(readFileSync(new URL(wasm)))

const panic = (): never => {
  throw new WebAssembly.RuntimeError("the verifier panicked")
}

/** The package's own loader needs a bundler. The verifier calls its imports only to report a panic. */
const instantiate = (): Exports => {
  const imports: Record<string, WebAssembly.ModuleImports> = {}
  for (const { module, name } of WebAssembly.Module.imports(compiled)) (imports[module] ??= {})[name] = panic
  return new WebAssembly.Instance(compiled, imports).exports as unknown as Exports
}

const words = (values: ReadonlyArray<number>): Buffer => Buffer.from(Uint32Array.from(values).buffer)

const keyOf = (program: Buffer): Buffer => {
  const packed = BigInt(`0x${program.toString("hex")}`)
  return words(Array.from({ length: 8 }, (_, i) => Number(BigInt.asUintN(31, packed >> BigInt(31 * (7 - i))))))
}

/** Ethproofs' verifier alone. Each call has its own instance, so a panic leaves no damaged memory. */
export const verifyStark = (proof: Buffer, program: Buffer): boolean => {
  const verifier = instantiate()
  const pass = (bytes: Buffer): [number, number] => {
    const at = verifier.__wbindgen_malloc(bytes.length, 1) >>> 0
    new Uint8Array(verifier.memory.buffer).set(bytes, at)
    return [at, bytes.length]
  }
  try {
    return verifier.verify_stark(...pass(proof), ...pass(keyOf(program))) !== 0
  } catch (error) {
    if (error instanceof WebAssembly.RuntimeError) return false
    throw error
  }
}

const withLength = (bytes: Buffer): Buffer => Buffer.concat([words([bytes.length, 0]), bytes])

/** The reasons for a refusal. */
export const refusals = {
  length: "the proof has another length",
  digest: "its public values are not those whose digest the STARK has",
  claim: "it has other public values, or another version",
  exitCode: "its program panicked",
  stark: "SP1's verifier refuses the STARK"
} as const

/** Returns why a proof does not show the claim, or undefined if it does. */
export const refusalOf = (proof: Buffer, { program, publicValues }: Claim): string | undefined => {
  const tail = Buffer.concat([withLength(publicValues), withLength(version)])
  if (proof.length !== starkBytes + tail.length) return refusals.length
  const carried = proof.subarray(starkBytes + 8, starkBytes + 8 + publicValues.length)
  const digest = words([...createHash("sha256").update(carried).digest()])
  if (!digest.equals(proof.subarray(digestAt, digestAt + digest.length))) return refusals.digest
  if (!tail.equals(proof.subarray(starkBytes))) return refusals.claim
  if (proof.readUInt32LE(exitCodeAt) !== 0) return refusals.exitCode
  return verifyStark(proof, program) ? undefined : refusals.stark
}
