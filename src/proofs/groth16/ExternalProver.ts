/**
 * A prover with rapidsnark's command line: `<command> <zkey> <wtns> <proof.json> <public.json>`.
 *
 * It only proves. The witness is computed on our threads before it, and what it writes is decoded and verified like an
 * untrusted proof.
 */
import { Effect, FileSystem, Schema, Semaphore } from "effect"
import { tmpdir } from "node:os"
import path from "node:path"
import { scratchFolders } from "../../platform/files/ScratchFolder.ts"
import { explainEnd, findProgram, runProgram } from "../../platform/process/RunProgram.ts"
import type { CircuitName } from "../circom/CircuitParameters.ts"
import { circuitNames } from "../circom/CircuitParameters.ts"
import { type CircuitProver, expectBytes, type Groth16Workers, notProved, NotProved } from "./CircuitProver.ts"
import { encodeProof, MalformedProof } from "./Groth16Encoding.ts"

/**
 * The external prover cannot be used: the command is `missing`, its `files` cannot be written, it ended with an `exit`
 * code other than 0, or its `output` is not a proof. Fix the cause in `detail`, or take the prover out of the
 * configuration: the built-in one proves the same.
 */
export class ExternalProverFailed extends Schema.TaggedError<ExternalProverFailed>()("ExternalProverFailed", {
  command: Schema.String,
  fault: Schema.Literals(["missing", "files", "exit", "output"]),
  detail: Schema.String
}) {
  readonly cure =
    "Give the path of a program with rapidsnark's command line, or remove the external prover from the configuration to prove with the built-in one."

  override get message() {
    const what = {
      missing: "cannot be started",
      files: "cannot be given its files",
      exit: "failed",
      output: "wrote no usable proof"
    }[this.fault]
    return `the external prover ${this.command} ${what}: ${this.detail}. ${this.cure}`
  }
}

export interface ExternalProverOptions {
  /** Path of the program, or its name on PATH. */
  readonly command: string
  /** Proofs at once; such provers use every core for one. */
  readonly concurrency?: number
}

const Coordinate = Schema.String.check(Schema.isPattern(/^(0|[1-9][0-9]{0,77})$/))
const Pair = Schema.Tuple([Coordinate, Coordinate])

/** `proof.json` as snarkjs and rapidsnark write it; rapidsnark leaves the curve out. */
const ProofFile = Schema.fromJsonString(Schema.Struct({
  pi_a: Schema.Tuple([Coordinate, Coordinate, Coordinate]),
  pi_b: Schema.Tuple([Pair, Pair, Pair]),
  pi_c: Schema.Tuple([Coordinate, Coordinate, Coordinate]),
  protocol: Schema.Literal("groth16")
}))
const decodeProofFile = Schema.decodeUnknownEffect(ProofFile)

/** The bytes of a proof that a program wrote as `proof.json`. */
export const readProofFile = Effect.fnUntraced(
  function*(text: string): Effect.fn.Return<Uint8Array, MalformedProof | Schema.SchemaError> {
    // rapidsnark 0.0.7 fills the file up with zero bytes.
    const [json] = text.split("\0", 1)
    const proof = yield* decodeProofFile(json)
    try {
      return encodeProof({ ...proof, curve: "bn128" })
    } catch (error) {
      if (error instanceof MalformedProof) return yield* Effect.fail(error)
      throw error
    }
  }
)

/** The longest output to read, in bytes. A proof takes about 800. */
const longestProofFile = 16_384

/** How much of standard output goes into an error, in characters. */
const keptOutput = 2_000

/**
 * Returns the path of a command's executable file.
 *
 * @throws ExternalProverFailed when there is no such program.
 */
export const find = Effect.fnUntraced(function*(command: string): Effect.fn.Return<string, ExternalProverFailed> {
  return (yield* findProgram(command)) ?? (yield* new ExternalProverFailed({
    command,
    fault: "missing",
    detail: command.includes(path.sep)
      ? "there is no executable file of this path"
      : "no executable of this name is on PATH"
  }))
})

/**
 * Makes a prover that runs the external program. It writes the proving keys into a temporary folder, which is deleted
 * with the scope.
 *
 * @param program the result of {@link find}
 * @param workers compute the witnesses
 */
export const make = Effect.fn("ExternalProver.make")(function*(
  program: string,
  concurrency: number,
  provingKeys: Readonly<Record<CircuitName, Uint8Array>>,
  workers: Groth16Workers
) {
  const files = yield* FileSystem.FileSystem
  const failed = (fault: ExternalProverFailed["fault"], detail: string) =>
    new ExternalProverFailed({ command: program, fault, detail })
  const failing = (fault: ExternalProverFailed["fault"]) =>
    Effect.mapError((error: { readonly message: string }) => failed(fault, error.message))

  const makeFolder = failing("files")(yield* scratchFolders(tmpdir()))
  const directory = yield* makeFolder
  const keyFile = (circuit: CircuitName) => path.join(directory, `${circuit}.zkey`)
  for (const circuit of circuitNames)
    yield* files.writeFile(keyFile(circuit), provingKeys[circuit]).pipe(failing("files"))

  const run = Effect.fnUntraced(function*(...args: ReadonlyArray<string>) {
    const result = yield* failing("exit")(runProgram([program, ...args]))
    const lastWords = result.lastWords || result.output.trim().slice(-keptOutput)
    if (result.exitCode !== 0) return yield* failed("exit", explainEnd({ ...result, lastWords }))
  })

  const readProof = (file: string) =>
    Effect.gen(function*() {
      const { size } = yield* files.stat(file).pipe(failing("output"))
      if (size > longestProofFile) return yield* failed("output", `proof.json has ${size} bytes`)
      const text = yield* files.readFileString(file).pipe(failing("output"))
      return yield* readProofFile(text).pipe(failing("output"))
    })

  /** One proof, in a directory of its own. */
  const proveWitness = (circuit: CircuitName, witness: Uint8Array) =>
    Effect.gen(function*() {
      const job = yield* makeFolder
      const witnessFile = path.join(job, "witness.wtns")
      const proofFile = path.join(job, "proof.json")
      yield* files.writeFile(witnessFile, witness).pipe(failing("files"))
      // The public signals that it writes are ignored: they are recomputed from the statement.
      yield* run(keyFile(circuit), witnessFile, proofFile, path.join(job, "public.json"))
      return yield* readProof(proofFile)
    }).pipe(Effect.scoped)

  const turns = yield* Semaphore.make(concurrency)

  const prover: CircuitProver = {
    capacity: concurrency,
    prove: (circuit, input, onProgress) =>
      Effect.gen(function*() {
        const witness = yield* workers.run({ _tag: "Witness", circuit, input }, onProgress).pipe(
          Effect.mapError(notProved),
          Effect.flatMap(expectBytes)
        )
        yield* onProgress(0.1, `proving with ${path.basename(program)}`)
        return yield* proveWitness(circuit, witness).pipe(
          Effect.mapError((error) => new NotProved({ reason: error.message, retry: true }))
        )
      }).pipe(turns.withPermit)
  }
  return prover
})
