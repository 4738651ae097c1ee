/**
 * The Groth16 proof system on the curve of snarkjs: one 256-byte proof per block, bundles instead of merges (ST-3,
 * ST-7).
 *
 * L1 verifies a whole bundle in one batched pairing equation, so putting neighbours together costs nothing and pays
 * nothing (RW-2).
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Duration, Effect, Fiber, Layer, Option, Scope } from "effect"
import os from "node:os"
import { bytesToHex, hexToBytes } from "viem/utils"
import { builtInSystems } from "../../domain/BuiltInSystems.ts"
import type { Header } from "../../domain/Block.ts"
import type { HexBytes } from "../../domain/Hash.ts"
import { AncestryProof, blockStatement, concatStatements, Proof } from "../../domain/Proof.ts"
import { ancestryInput, ancestrySignals, blockInput, blockSignals } from "../circom/CircuitInputs.ts"
import type { CircuitKey, CircuitKeys } from "../keys/CircuitKeys.ts"
import type { CircuitName } from "../circom/CircuitParameters.ts"
import { type CircuitProver, type Groth16Workers, workerProver } from "./CircuitProver.ts"
import * as ExternalProver from "./ExternalProver.ts"
import { aggregate } from "./Groth16Aggregation.ts"
import { proofLength } from "./Groth16Encoding.ts"
import type { WorkerCircuit, WorkerKeys, WorkerReply, WorkerRequest } from "./Groth16Worker.ts"
import { ProofInvalid, ProofSystem, ProvingFailed, type Submission } from "../ProofSystem.ts"
import { VerifiedClaims } from "../VerifiedClaims.ts"
import { verifyingKeysHash } from "../keys/VerifierKeys.ts"
import * as WorkerPool from "../WorkerPool.ts"
import { circuitMemory } from "../ProofMemory.ts"
import { retry } from "../../platform/telemetry/Retry.ts"
import { moduleUrl } from "../../platform/process/ModuleUrl.ts"

export interface Groth16Options {
  /** From `loadKeys`: proving keys lie in shared memory, one copy for all threads. */
  readonly keys: CircuitKeys
  /** Proofs at once on threads of this process; as many as there are cores unless said otherwise. */
  readonly workers?: number
  /** Niceness of the threads that prove, 0 to 19; verification is not slowed down. */
  readonly niceness?: number
  /** Leaves the proving step to another program. `workers` is then ignored. */
  readonly externalProver?: ExternalProver.ExternalProverOptions
  /**
   * Blocks that one update may hold: what L1 verifies in one transaction at 57,000 gas a block. The same for every node
   * of a rollup.
   */
  readonly maxLeaves?: number
  /** Bytes of heap and buffers above which a worker is replaced after its proof. */
  readonly workerMemoryLimit?: number
}

const defaultMaxLeaves = builtInSystems.groth16.maxBlocks
const defaultMemoryLimit = 1_000_000_000

/**
 * Worker data that disables snarkjs' emulation of browser workers. That emulation treats any thread as its own, and
 * runs the script in `mod`, which is empty here.
 */
const quietEmulation = { mod: "data:text/javascript," }

/** Prepares a circuit for the workers: compiles its witness generator, and adds the proving key if `provesHere`. */
const workerCircuit = ({ provingKey, verifyingKey, witnessGenerator }: CircuitKey, provesHere: boolean) =>
  Effect.promise(async (): Promise<WorkerCircuit> => ({
    witnessGenerator: await WebAssembly.compile(Uint8Array.from(witnessGenerator)),
    provingKey: provesHere ? provingKey : undefined,
    verifyingKey
  }))

const startWorkers = (name: string, size: number, keys: WorkerKeys, memoryLimit: number, niceness = 0) =>
  WorkerPool.make<WorkerRequest, WorkerReply>({
    name,
    size,
    script: moduleUrl("./Groth16Worker.ts", import.meta.url),
    workerData: { ...quietEmulation, keys, niceness },
    memoryLimit
  })

/** Returns the cache key of a verified claim: its circuit, public signals and proof. */
const claimText = (circuit: CircuitName, signals: ReadonlyArray<bigint>, proof: string) =>
  `${circuit} ${signals.join(" ")} ${proof}`

type Signals = ReadonlyArray<ReadonlyArray<bigint>>

/**
 * Makes the function that verifies bundles. It runs on its own thread, so that neither proving nor the event loop
 * delays it, and caches valid claims.
 */
const makeVerification = Effect.fn("Groth16.makeVerification")(function*(verifiers: Groth16Workers) {
  const scope = yield* Scope.Scope
  const verified = new VerifiedClaims()

  /** Succeeds when `bytes` is one proof for each list of public signals, all valid. */
  return Effect.fn("Groth16.verifyBundle")(function*(circuit: CircuitName, signals: Signals, bytes: HexBytes) {
    const digits = 2 * proofLength
    if (bytes.length !== 2 + digits * signals.length) {
      return yield* new ProofInvalid({
        reason: `${signals.length} proofs take ${proofLength * signals.length} bytes, not ${(bytes.length - 2) / 2}`
      })
    }
    const claims = signals.map((each, index) => {
      const proof = bytes.slice(2 + digits * index, 2 + digits * (index + 1))
      return { signals: each, proof, text: claimText(circuit, each, proof) }
    })
    const unknown = claims.filter(({ text }) => !verified.has(text))
    if (unknown.length > 0) {
      const request: WorkerRequest = {
        _tag: "Verify",
        circuit,
        claims: unknown.map((claim) => ({ signals: claim.signals, proof: hexToBytes(`0x${claim.proof}`) }))
      }
      // Runs in a fiber of its own: a caller that is interrupted must not end the thread that other callers wait for.
      // It takes very little time.
      const refutation = yield* verifiers.run(request).pipe(
        // The limit ends a thread that hangs, and the next attempt gets a new one.
        Effect.timeout("1 minute"),
        retry({ what: "verify a proof", pause: { first: "200 millis", longest: "5 seconds" }, times: 5 }),
        Effect.orDie,
        Effect.forkIn(scope),
        Effect.flatMap(Fiber.join)
      )
      if (refutation !== undefined) return yield* new ProofInvalid({ reason: String(refutation) })
    }
    for (const { text } of claims) verified.add(text)
  })
})

const toProvingFailed = (subject: string) => (error: { readonly message: string; readonly retry?: boolean }) =>
  new ProvingFailed({ subject, reason: error.message, retry: error.retry ?? false })

/** Starts the prover and verifier threads, and returns the Groth16 proof system. They stop with the scope. */
const make = Effect.fn("Groth16.make")(function*(options: Groth16Options) {
  const { externalProver, keys, maxLeaves = defaultMaxLeaves, workerMemoryLimit = defaultMemoryLimit } = options
  const { parameters } = keys.manifest.circuits.ancestry
  const program = externalProver === undefined ? undefined : yield* ExternalProver.find(externalProver.command)
  const provesHere = program === undefined
  const workerKeys: WorkerKeys = {
    block: yield* workerCircuit(keys.block, provesHere),
    ancestry: yield* workerCircuit(keys.ancestry, provesHere)
  }
  const size = provesHere ? options.workers ?? os.availableParallelism() : externalProver?.concurrency ?? 1
  const [workers, verifiers] = yield* Effect.all([
    startWorkers("prover", size, workerKeys, workerMemoryLimit, options.niceness),
    startWorkers("verifier", 1, workerKeys, workerMemoryLimit)
  ], { concurrency: 2 })
  const circuits: CircuitProver = provesHere
    ? workerProver(workers)
    : yield* ExternalProver.make(
      program,
      size,
      { block: keys.block.provingKey, ancestry: keys.ancestry.provingKey },
      workers
    )
  const verifyBundle = yield* makeVerification(verifiers)
  const keysHash = verifyingKeysHash({ block: keys.block.verifyingKey, ancestry: keys.ancestry.verifyingKey })

  const verify = Effect.fn("Groth16.verify")(function*(proof: Proof) {
    if (proof.system !== "groth16") return yield* new ProofInvalid({ reason: `it is a ${proof.system} proof` })
    if (proof.statement.leaves.length > maxLeaves) {
      return yield* new ProofInvalid({
        reason: `it covers ${proof.statement.leaves.length} blocks, more than the ${maxLeaves} of one update`
      })
    }
    yield* verifyBundle("block", blockSignals(proof.statement), proof.bytes)
  })

  const verifyAncestry = Effect.fn("Groth16.verifyAncestry")(function*(proof: AncestryProof) {
    if (proof.system !== "groth16") return yield* new ProofInvalid({ reason: `it is a ${proof.system} proof` })
    if (proof.via.length >= maxLeaves) return yield* new ProofInvalid({ reason: `it has more than ${maxLeaves} links` })
    yield* verifyBundle("ancestry", ancestrySignals(proof), proof.bytes)
  })

  // The built-in prover would give an invalid proof for the same inputs again, so only an external one is retried.
  const unverified = (subject: string) => (error: ProofInvalid) =>
    new ProvingFailed({ subject, reason: `what came out does not verify: ${error.reason}`, retry: !provesHere })

  const proveBlock: ProofSystem["Service"]["proveBlock"] = Effect.fn("Groth16.proveBlock")(
    function*(witness, prover, onProgress) {
      const { header, parent } = witness
      const subject = `block ${header.number}`
      const input = yield* Effect.fromResult(blockInput(witness, prover)).pipe(
        Effect.mapError((reason) => new ProvingFailed({ subject, reason, retry: false }))
      )
      yield* onProgress({ fraction: 0, stage: "waiting" })
      const bytes = yield* circuits.prove(
        "block",
        input,
        (fraction, stage) => onProgress({ fraction: fraction * provingShare, stage })
      ).pipe(
        Effect.mapError(toProvingFailed(subject))
      )
      yield* onProgress({ fraction: provingShare, stage: "verification" })
      const proof = new Proof({
        system: "groth16",
        statement: blockStatement(parent, header, prover),
        bytes: bytesToHex(bytes)
      })
      yield* verify(proof).pipe(Effect.mapError(unverified(subject)))
      yield* onProgress({ fraction: 1, stage: "done" })
      return proof
    }
  )

  const proveAncestry: ProofSystem["Service"]["proveAncestry"] = Effect.fn("Groth16.proveAncestry")(
    function*(headers, onProgress) {
      const subject = `ancestry of block ${headers.at(-1)?.number ?? "?"} back to block ${headers[0]?.number ?? "?"}`
      const broken = chainFault(headers)
      if (broken !== undefined) return yield* new ProvingFailed({ subject, reason: broken, retry: false })
      yield* onProgress({ fraction: 0, stage: "waiting" })
      const links = linksOf(headers, parameters.maxHeaders)
      const fractions = links.map(() => 0)
      const bytes = yield* Effect.forEach(
        links,
        (link, index) =>
          circuits.prove("ancestry", ancestryInput(link, parameters), (fraction, stage) => {
            fractions[index] = fraction
            return onProgress({
              fraction: provingShare * fractions.reduce((sum, each) => sum + each, 0) / links.length,
              stage: `link ${index + 1} of ${links.length}: ${stage}`
            })
          }).pipe(Effect.mapError(toProvingFailed(subject))),
        { concurrency: "unbounded" }
      )
      yield* onProgress({ fraction: provingShare, stage: "verification" })
      const proof = new AncestryProof({
        system: "groth16",
        end: headers[0]!.hash,
        via: links.slice(1).map((link) => link[0]!.hash),
        checkpointBlock: headers.at(-1)!.hash,
        bytes: concat(bytes.map((each) => bytesToHex(each)))
      })
      yield* verifyAncestry(proof).pipe(Effect.mapError(unverified(subject)))
      yield* onProgress({ fraction: 1, stage: "done" })
      return proof
    }
  )

  const merge: ProofSystem["Service"]["merge"] = Effect.fn("Groth16.merge")(function*(left, right) {
    const ends = (proof: Proof) => `${proof.statement.from.number} to ${proof.statement.to.number}`
    const subject = `merge of blocks after ${ends(left)} and after ${ends(right)}`
    const statement = concatStatements(left.statement, right.statement)
    if (Option.isNone(statement)) {
      return yield* new ProvingFailed({
        subject,
        reason: "the second does not start where the first ends",
        retry: false
      })
    }
    const proof = new Proof({ system: "groth16", statement: statement.value, bytes: concat([left.bytes, right.bytes]) })
    // This is free for leaves that were verified here before. For the others, it saves the gas of a revert on L1.
    yield* verify(proof).pipe(Effect.mapError(toProvingFailed(subject)))
    return proof
  })

  const forL1 = ({ ancestry, proof, submitter }: Submission) => aggregate(keysHash, submitter, proof, ancestry)

  return ProofSystem.of({
    id: "groth16",
    verifyingKeys: keysHash,
    capacity: circuits.capacity,
    memoryFor: circuitMemory,
    timeLimit: timeLimitFor(Math.max(keys.block.provingKey.length, keys.ancestry.provingKey.length)),
    mergeWork: false,
    updateWork: false,
    maxLeaves,
    proveBlock,
    proveAncestry,
    merge,
    // A bundle has no merges.
    mergersOf: () => [],
    verify,
    verifyAncestry,
    proveForL1: (submission) => Effect.succeed(forL1(submission)),
    verifyForL1: (submission, bytes) =>
      bytes === forL1(submission)
        ? Effect.void
        : Effect.fail(new ProofInvalid({ reason: "it is not the sum of its proofs" }))
  })
})

/**
 * Returns the timeout of a proof: 15 seconds for each MB of its key, and at least 5 minutes. A slow machine needs about
 * half a second for each MB.
 */
const timeLimitFor = (keyBytes: number): Duration.Duration =>
  Duration.max(Duration.minutes(5), Duration.seconds(Math.ceil(15 * keyBytes / 1e6)))

/** Share of a block's progress that is over when the proof comes out and is yet to be verified. */
const provingShare = 0.99

const concat = (parts: ReadonlyArray<HexBytes>): HexBytes => `0x${parts.map((part) => part.slice(2)).join("")}`

/** Returns why the headers are not a chain of two or more blocks, or undefined if they are. */
const chainFault = (headers: ReadonlyArray<Header>): string | undefined => {
  if (headers.length < 2) return "a block needs no proof that it descends from itself"
  const stray = headers.find((header, index) => index > 0 && header.parentHash !== headers[index - 1]!.hash)
  return stray === undefined ? undefined : `header ${stray.number} does not name the one before as its parent`
}

/**
 * Splits a chain of headers into links of at most `maxHeaders` steps. Each link starts with the last header of the
 * previous one.
 */
const linksOf = (headers: ReadonlyArray<Header>, maxHeaders: number): ReadonlyArray<ReadonlyArray<Header>> =>
  Array.from(
    { length: Math.ceil((headers.length - 1) / maxHeaders) },
    (_, link) => headers.slice(link * maxHeaders, (link + 1) * maxHeaders + 1)
  )

/**
 * Proves and verifies with the given keys. Workers are ready when the layer is built, and gone with its scope.
 *
 * Fails when a worker cannot start (the keys are not usable: build them again) or when the external prover is missing.
 *
 * ```ts
 * const proofs = Layer.unwrap(Effect.map(loadKeys(directory), (keys) => Groth16.layer({ keys })))
 * ```
 */
export const layer = (
  options: Groth16Options
): Layer.Layer<ProofSystem, WorkerPool.WorkerLost | ExternalProver.ExternalProverFailed> =>
  Layer.effect(ProofSystem, make(options)).pipe(Layer.provide(NodeServices.layer))
