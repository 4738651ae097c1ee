/**
 * The jobs of a prover (`Jobs.ts`): their ids, inputs, requirements and the validation of their outputs. Inputs and
 * outputs are JSON in UTF-8.
 */
import { Context, Effect, Layer, Option, Result, Schema } from "effect"
import { concat, keccak256 } from "viem/utils"
import { ProverGas } from "../../domain/Amount.ts"
import { BlockRef, Header } from "../../domain/Block.ts"
import { BlockWitness } from "../../domain/BlockWitness.ts"
import { Address, HexBytes, ProofId } from "../../domain/Hash.ts"
import {
  AncestryProof,
  blockStatement,
  concatStatements,
  Proof,
  type ProofSystemId,
  Statement
} from "../../domain/Proof.ts"
import { describeError } from "../../platform/errors/InnermostReason.ts"
import {
  allSystems,
  type OnProgress,
  type ProofSystem,
  ProvingFailed,
  type Submission
} from "../../proofs/ProofSystem.ts"
import { JobId, JobSpec, OutputCheck, OutputInvalid } from "./Jobs.ts"
import type { MemoryRule } from "../../proofs/ProofMemory.ts"
import { ProofFiles } from "../../proofs/ProofFiles.ts"
import { currentBlockNoun } from "../../platform/telemetry/Speaker.ts"
import { rangeText } from "../../domain/BatchWords.ts"

/** Makes an encoder and a decoder between a schema's values and JSON in UTF-8. */
const bytesOf = <S extends Schema.Top & { readonly DecodingServices: never; readonly EncodingServices: never }>(
  schema: S
) => {
  const codec = Schema.fromJsonString(Schema.toCodecJson(schema))
  const encode = Schema.encodeUnknownSync(codec) as (value: S["Type"]) => string
  const decode = Schema.decodeUnknownEffect(codec) as (text: unknown) => Effect.Effect<S["Type"], Schema.SchemaError>
  return {
    encode: (value: S["Type"]): Uint8Array => new TextEncoder().encode(encode(value)),
    decode: (bytes: Uint8Array) => decode(new TextDecoder().decode(bytes))
  }
}

/** Neighbouring proofs, in order. */
export const Neighbours = Schema.NonEmptyArray(Proof)
export type Neighbours = typeof Neighbours.Type

const inputs = {
  block: bytesOf(Schema.Struct({ witness: BlockWitness, prover: Address })),
  ancestry: bytesOf(Schema.Struct({ headers: Schema.NonEmptyArray(Header) })),
  merge: bytesOf(Schema.Struct({
    parts: Neighbours,
    /**
     * The witnesses of all parts but the first, if they are blocks that the new proof proves again. Empty if it merges
     * two proofs.
     */
    witnesses: Schema.Array(BlockWitness),
    merger: Address
  })),
  submission: bytesOf(Schema.Struct({ submitter: Address, proof: Proof, ancestry: Schema.UndefinedOr(AncestryProof) }))
}

/** The part of a block's input that determines its statement. */
const blockClaim = bytesOf(
  Schema.Struct({ witness: Schema.Struct({ parent: Header, header: Header }), prover: Address })
)

export const ProofJobKind = Schema.Literals(["block", "merge", "ancestry", "submission"])
export type ProofJobKind = typeof ProofJobKind.Type

/** The output of a block or merge job. */
export const proofBytes = bytesOf(Proof)
/** The output of an ancestry job. */
export const ancestryBytes = bytesOf(AncestryProof)
/** The output of a submission job. */
export const submissionBytes = bytesOf(HexBytes)

/**
 * Returns the id of the job for a prover's own proof of a block. A redundant proof may use another system than the
 * first (RW-4), and is another job.
 */
export const blockJobId = ({ hash, number }: BlockRef, prover: Address, system: ProofSystemId): JobId =>
  JobId.make(`block:${number}:${hash}:${prover}:${system}`)

export const ancestryJobId = (end: BlockRef, checkpoint: BlockRef): JobId =>
  JobId.make(`ancestry:${end.number}:${end.hash}:${checkpoint.hash}`)

/** Identifies a merge by its last block and its parts. */
export const MergeRef = Schema.Struct({ to: BlockRef, parts: Schema.Array(ProofId) })
export type MergeRef = typeof MergeRef.Type

export const mergeRef = (parts: Neighbours): MergeRef => ({
  to: parts.at(-1)!.statement.to,
  parts: parts.map(({ id }) => id)
})

export const mergeJobId = ({ parts, to }: MergeRef): JobId =>
  JobId.make(`merge:${to.number}:${to.hash}:${keccak256(concat(parts))}`)

export const submissionJobId = ({ ancestry, proof, submitter }: Submission): JobId => {
  const { hash, number } = proof.statement.to
  return JobId.make(`submission:${number}:${hash}:${proof.id}+${ancestry?.checkpointBlock ?? hash}+${submitter}`)
}

const NamedJob = Schema.TemplateLiteralParser([ProofJobKind, ":", Schema.Int, ":", Schema.String])
const decodeName = Schema.decodeUnknownOption(NamedJob)
const decodeRef = Schema.decodeUnknownOption(BlockRef)

/** The subject of a job, read from its id: what it proves, and the last block. */
export const aboutOf = (id: JobId): Option.Option<{ readonly kind: ProofJobKind; readonly block: BlockRef }> =>
  Option.flatMap(
    decodeName(id),
    ([kind, , number, , rest]) =>
      Option.map(decodeRef({ number, hash: rest.split(":")[0] }), (block) => ({ kind, block }))
  )

/** The prover gas of a block's job. Other jobs have none, and so has an input that cannot be read. */
export const proverGasOf = ({ input, kind }: JobSpec): Effect.Effect<bigint> => {
  if (kind !== "block") return Effect.succeed(0n)
  return Effect.match(blockClaim.decode(input), {
    onSuccess: ({ witness }) => witness.header.proverGasUsed,
    onFailure: () => 0n
  })
}

/** Reads from a job's input the first block that a merge or a final proof covers. */
export const firstBlockOf = (
  kind: "merge" | "submission",
  input: Uint8Array
): Effect.Effect<number, Schema.SchemaError> =>
  kind === "merge"
    ? Effect.map(inputs.merge.decode(input), ({ parts }) => parts[0].statement.from.number + 1)
    : Effect.map(inputs.submission.decode(input), ({ proof }) => proof.statement.from.number + 1)

/** The prover gas of 62 transfers, whose circuit has 2^20 constraints. */
export const defaultBigFrom = ProverGas.make(1_000_000n)

/** The prover gas from which a job is big. Only hosts that accept big jobs get it. */
export const BigFrom = Context.Reference<ProverGas>("lignum/BigFrom", { defaultValue: () => defaultBigFrom })

/** The cores that a job requires. A proof uses at least one thread. */
const cores = 1
/**
 * The largest number of MiB that the table can store. No host has that much memory, so a block that claims so much gas
 * waits for the operator.
 */
const maxMemoryMiB = 2 ** 31 - 1

/** Identifies the proof system and its keys. Proofs made with other keys cannot be verified. */
export const proofSystemOf = ({ id, verifyingKeys }: ProofSystem["Service"]): string => `${id}:${verifyingKeys}`

/** The system that a job needs. This process has it, or the error says that it does not. */
const systemFor = (
  systems: ReadonlyArray<ProofSystem["Service"]>,
  { requires: { proofSystem } }: JobSpec
): Result.Result<ProofSystem["Service"], string> =>
  Result.fromNullishOr(
    systems.find((system) => proofSystemOf(system) === proofSystem),
    () => `this host has no keys of ${proofSystem}`
  )

/** A job may go to any host, so its memory does not follow this host's prover. */
const usualMemoryOf = ({ memoryFor, resident }: ProofSystem["Service"]): MemoryRule | undefined =>
  resident?.usualMemoryFor ?? memoryFor

/** Builds a job's specification. Size and memory follow from the prover gas, and priority from the kind. */
const spec = (
  kind: ProofJobKind,
  id: JobId,
  subject: string,
  options: {
    readonly system: ProofSystem["Service"]
    readonly gas: bigint
    readonly bigFrom: bigint
    readonly input: Uint8Array
  }
) =>
  new JobSpec({
    kind,
    id,
    subject,
    size: options.gas < options.bigFrom ? "small" : "big",
    requires: {
      proofSystem: proofSystemOf(options.system),
      cores,
      memory: Math.min(usualMemoryOf(options.system)?.(kind, options.gas) ?? 0, maxMemoryMiB)
    },
    priority: priorities[kind],
    input: options.input
  })

/**
 * The priority of each kind of job. Proofs that an update waits for come first, because its blocks are already proven.
 */
const priorities = { block: 0, merge: 1, ancestry: 2, submission: 2 } as const
/**
 * The priority of redundant proofs. With another system they may take much longer, and settlement does not wait for
 * them.
 */
export const leastPriority = -1

/** A job for a prover's own proof of a block. */
export const blockJob = Effect.fnUntraced(
  function*(system: ProofSystem["Service"], witness: BlockWitness, prover: Address) {
    const { header } = witness
    const gas = header.proverGasUsed
    const { one } = yield* currentBlockNoun
    return spec("block", blockJobId(header.ref, prover, system.id), `the proof of ${one} ${header.number}`, {
      system,
      gas,
      bigFrom: yield* BigFrom,
      input: inputs.block.encode({ witness, prover })
    })
  }
)

/** A job for a proof that the first of these headers is an ancestor of the last. */
export const ancestryJob = Effect.fnUntraced(
  function*(system: ProofSystem["Service"], headers: readonly [Header, ...Array<Header>]) {
    const [first] = headers
    const last = headers[headers.length - 1]!
    const { one } = yield* currentBlockNoun
    return spec(
      "ancestry",
      ancestryJobId(first, last),
      `the ancestry of ${one} ${first.number} up to ${one} ${last.number}`,
      {
        system,
        gas: 0n,
        bigFrom: yield* BigFrom,
        input: inputs.ancestry.encode({ headers })
      }
    )
  }
)

/**
 * Builds a job that works on other proofs: a merge, or a final proof. It is only for proof systems in which that is
 * work.
 */
const recursiveJob = Effect.fnUntraced(function*(
  kind: "merge" | "submission",
  id: JobId,
  system: ProofSystem["Service"],
  { from, to }: Pick<Statement, "from" | "to">,
  input: Uint8Array
) {
  const range = rangeText({ from: from.number, to: to.number }, yield* currentBlockNoun)
  return spec(kind, id, kind === "merge" ? `the merge of ${range}` : `the final proof of ${range}`, {
    system,
    gas: 0n,
    bigFrom: yield* BigFrom,
    input
  })
})

/** A job that makes one proof of neighbours, in the name of `merger`. */
export const mergeJob = (
  system: ProofSystem["Service"],
  parts: Neighbours,
  witnesses: ReadonlyArray<BlockWitness>,
  merger: Address
) =>
  recursiveJob(
    "merge",
    mergeJobId(mergeRef(parts)),
    system,
    { from: parts[0].statement.from, to: parts.at(-1)!.statement.to },
    inputs.merge.encode({ parts, witnesses, merger })
  )

/** A job that makes the final proof of an update. */
export const submissionJob = (system: ProofSystem["Service"], submission: Submission) =>
  recursiveJob(
    "submission",
    submissionJobId(submission),
    system,
    submission.proof.statement,
    inputs.submission.encode(submission)
  )

/**
 * Builds the failure for an input that cannot be decoded. Another version wrote it, or it is damaged, so another host
 * may be able to read it.
 */
const unreadable = (subject: string) => ({ message }: Schema.SchemaError) =>
  new ProvingFailed({ subject, reason: `the input cannot be read: ${message}`, retry: true })

/**
 * Runs a job in this process.
 *
 * @param systems those of this process
 * @returns its output
 */
export const perform = Effect.fnUntraced(function*(
  systems: ReadonlyArray<ProofSystem["Service"]>,
  spec: JobSpec,
  onProgress: OnProgress
): Effect.fn.Return<Uint8Array, ProvingFailed> {
  const { input, kind, subject } = spec
  const system = yield* Effect.mapError(
    Effect.fromResult(systemFor(systems, spec)),
    (reason) => new ProvingFailed({ subject, reason, retry: true })
  )
  const read = <A>(decoded: Effect.Effect<A, Schema.SchemaError>) => Effect.mapError(decoded, unreadable(subject))
  switch (kind) {
    case "block": {
      const { prover, witness } = yield* read(inputs.block.decode(input))
      return proofBytes.encode(yield* system.proveBlock(witness, prover, onProgress))
    }
    case "ancestry": {
      const { headers } = yield* read(inputs.ancestry.decode(input))
      return ancestryBytes.encode(yield* system.proveAncestry(headers, onProgress))
    }
    case "merge": {
      const { merger, parts: [first, ...rest], witnesses } = yield* read(inputs.merge.decode(input))
      if (witnesses.length === 0) return proofBytes.encode(yield* system.merge(first, rest[0]!, merger, onProgress))
      const blocks = witnesses.map((witness, i) => ({ witness, prover: rest[i]!.statement.leaves[0].prover }))
      if (system.append === undefined)
        return yield* new ProvingFailed({
          subject,
          reason: "the proof system cannot add blocks to a proof",
          retry: false
        })
      return proofBytes.encode(yield* system.append.prove(first, blocks, merger, onProgress))
    }
    case "submission":
      return submissionBytes.encode(yield* system.proveForL1(yield* read(inputs.submission.decode(input)), onProgress))
    default:
      return yield* new ProvingFailed({
        subject,
        reason: `this version of lignum does not know jobs of the kind ${kind}`,
        retry: true
      })
  }
})

const sameStatement = Schema.toEquivalence(Statement)

/** Validates that an output proves exactly what its job requires (OC-1). */
const check = Effect.fnUntraced(
  function*(systems: ReadonlyArray<ProofSystem["Service"]>, spec: JobSpec, output: Uint8Array) {
    const { id, input, kind } = spec
    const invalid = ({ message }: { readonly message: string }) => new OutputInvalid({ job: id, reason: message })
    const system = yield* Effect.mapError(
      Effect.fromResult(systemFor(systems, spec)),
      (message) => invalid({ message })
    )
    const other = invalid({ message: "it proves something else than the job asks for" })
    if (kind === "ancestry") {
      const { headers } = yield* Effect.mapError(inputs.ancestry.decode(input), invalid)
      const proof = yield* Effect.mapError(ancestryBytes.decode(output), invalid)
      if (proof.end !== headers[0].hash || proof.checkpointBlock !== headers[headers.length - 1]!.hash)
        return yield* other
      return yield* Effect.mapError(system.verifyAncestry(proof), invalid)
    }
    if (kind === "submission") {
      const submission = yield* Effect.mapError(inputs.submission.decode(input), invalid)
      return yield* Effect.mapError(
        system.verifyForL1(submission, yield* Effect.mapError(submissionBytes.decode(output), invalid)),
        invalid
      )
    }
    const asked = kind === "block"
      ? Effect.map(
        blockClaim.decode(input),
        ({ prover, witness: { header, parent } }) => blockStatement(parent, header, prover)
      )
      : Effect.flatMap(
        inputs.merge.decode(input),
        ({ parts: [first, ...rest] }) =>
          Effect.fromOption(concatStatements(first.statement, ...rest.map(({ statement }) => statement)))
      )
    const statement = yield* Effect.mapError(asked, invalid)
    const proof = yield* Effect.mapError(proofBytes.decode(output), invalid)
    if (!sameStatement(proof.statement, statement)) return yield* other
    return yield* Effect.mapError(system.verify(proof), invalid)
  }
)

/** Converts a verifier's crash into an `OutputInvalid` with `noVerdict`, which says nothing about the output. */
const withoutVerdict = (job: JobId, defect: unknown): OutputInvalid => {
  return new OutputInvalid({ job, reason: describeError(defect), noVerdict: true })
}

/** Verifies outputs with this process's proof systems. */
export const proofCheck: Layer.Layer<OutputCheck, never, ProofSystem> = Layer.effect(
  OutputCheck,
  Effect.gen(function*() {
    const systems = yield* allSystems
    const files = yield* ProofFiles
    return OutputCheck.of((spec, output) =>
      check(systems, spec, output).pipe(
        Effect.provideService(ProofFiles, files),
        // A defect would end the host's other jobs, too.
        Effect.catchDefect((defect) => Effect.fail(withoutVerdict(spec.id, defect)))
      )
    )
  })
)
