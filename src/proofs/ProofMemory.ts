/**
 * The memory that a host needs for a proof. Only the proof system knows it: a rollup chooses its unit of prover gas.
 */

/** What a job proves. */
export type ProofKind = "block" | "merge" | "ancestry" | "submission"

/** MiB for one proof. `gas` is the block's prover gas, and 0 for the other kinds. */
export type MemoryRule = (kind: ProofKind, gas: bigint) => number

/** MiB for each request of a prover. An absent one fits any host. */
export type StatedMemory = Partial<Readonly<Record<"prove" | "merge" | "encode", number>>>

/** What a running prover states. `resident` is what it keeps between requests, and the others come on top of it. */
export type OfferedMemory = StatedMemory & { readonly resident?: number }

const requests = { block: "prove", merge: "merge", submission: "encode" } as const

/** Returns a rule that gives the stated MiB for each kind of proof, with the resident ones. Ancestry proofs need 0. */
export const statedMemory = (memory: OfferedMemory = {}): MemoryRule => (kind) =>
  kind === "ancestry" ? 0 : (memory.resident ?? 0) + (memory[requests[kind]] ?? 0)

/** A circuit's prover gas is its constraints. They take about 100 MB per 2^15, beside an idle thread's 128. */
export const circuitMemory: MemoryRule = (_, gas) => 128 + Number(gas / (2n ** 15n / 100n))

/** A circuit that verifies other proofs takes 2,200 MiB. */
export const recursiveCircuitMemory: MemoryRule = (kind, gas) =>
  kind === "merge" || kind === "submission" ? 2_200 : circuitMemory(kind, gas)
