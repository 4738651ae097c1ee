/**
 * Barretenberg's `bb`, which proves and verifies UltraHonk proofs. Each call is a child process, so that a proof can be
 * killed at once and its memory returns to the system.
 */
import { Effect, FileSystem, Schema } from "effect"
import os from "node:os"
import path from "node:path"
import { lastingScratchFolder } from "../../platform/files/ScratchFolder.ts"
import { runProgram } from "../../platform/process/RunProgram.ts"
import { bbMissing, findBbBinary } from "./BbBinary.ts"
import { isPackaged, readSetup, type Setup, setupFiles, trustedSetup } from "./Setup.ts"

/** The program `bb`, which makes UltraHonk proofs, failed. The message includes its output. */
export class BarretenbergFailed extends Schema.TaggedError<BarretenbergFailed>()("BarretenbergFailed", {
  task: Schema.String,
  detail: Schema.String
}) {
  override get message() {
    return `bb ${this.task} failed: ${this.detail}`
  }
}

/**
 * Where a proof is verified: inside another proof, or on L1. It hides nothing, because all values of a block are
 * public.
 */
export type Verifier = "proof" | "l1"
const targets: Readonly<Record<Verifier, string>> = { proof: "noir-recursive-no-zk", l1: "evm-no-zk" }

/** How much of what `bb` printed goes into an error, in characters. */
const keptOutput = 2_000

/** Matches the output of `bb` that shows a fault of this machine, and not of the proof. */
const troubleHere = /Unable to open file|HTTP request failed|bad_alloc|Resource temporarily unavailable|No space left/

export interface BarretenbergOptions {
  /** Folder of the setup. Default: the canonical one that comes with lignum, for circuits of up to 2^15 gates. */
  readonly setup?: string
  /** Niceness of the child processes, 0 to 19. */
  readonly niceness?: number
}

/** A program with its verifying key. */
export interface ProvingKey {
  /** Path of the compiled program. */
  readonly program: string
  readonly verifier: Verifier
  /** Path of the verifying key. */
  readonly key: string
  /** The key's hash, by which other circuits refer to it. */
  readonly hash: Uint8Array
}

/** A proof as `bb` writes it: its public inputs, 32 bytes each, and its own fields. */
export interface HonkProof {
  readonly publicInputs: Uint8Array
  readonly proof: Uint8Array
}

/** Finds `bb`, checks the setup, and returns its operations. Their temporary files are deleted with the scope. */
export const make = Effect.fn("Barretenberg.make")(
  function*({ niceness = 0, setup: folder = trustedSetup }: BarretenbergOptions = {}) {
    const files = yield* FileSystem.FileSystem
    const installed = yield* Effect.promise(findBbBinary)
    const missing = new BarretenbergFailed({ task: "start", detail: bbMissing })
    // The lean package has neither the program nor its points.
    if (installed === null && isPackaged(folder)) return yield* missing
    const setup: Setup = yield* readSetup(folder)
    const program = setup.isCanonical ? installed : path.join(folder, setupFiles.program)
    if (program === null) return yield* missing
    const failing = (task: string) =>
      Effect.mapError((error: { readonly message: string }) =>
        error instanceof BarretenbergFailed ? error : new BarretenbergFailed({ task, detail: error.message })
      )
    const own = yield* Effect.flatten(lastingScratchFolder(os.tmpdir())).pipe(failing("start"))
    // `bb` writes into the folder of the setup, which may be read-only.
    const links = path.join(own, "setup")
    yield* Effect.gen(function*() {
      yield* files.makeDirectory(links)
      for (const name of [setup.g1File, setupFiles.g2])
        yield* files.symlink(path.resolve(folder, name), path.join(links, name))
    }).pipe(failing("start"))

    /** Runs `bb` to its end, or kills it on interruption. Returns its exit code and what it printed last. */
    const run = (task: string, args: ReadonlyArray<string>, threads = 1) => {
      const variables = { ...process.env, CRS_PATH: links, HARDWARE_CONCURRENCY: String(threads) }
      return runProgram([program, task, ...args], { niceness, variables }).pipe(
        Effect.map(({ exitCode, lastWords, output }) => {
          return { exitCode, printed: `${output.slice(-keptOutput)}${lastWords}`.trim() }
        }),
        failing(task)
      )
    }

    const runOrFail = (task: string, args: ReadonlyArray<string>, threads?: number) =>
      Effect.flatMap(
        run(task, args, threads),
        ({ exitCode, printed }) =>
          exitCode === 0
            ? Effect.void
            : Effect.fail(new BarretenbergFailed({ task, detail: `exit code ${exitCode}: ${printed}` }))
      )

    const jobFolder = files.makeTempDirectoryScoped({ directory: own, prefix: "job-" })

    return {
      setup,
      /** Counts the gates of a program whose proofs other proofs verify. */
      countGates: (program: string): Effect.Effect<number, BarretenbergFailed> =>
        Effect.gen(function*() {
          const { exitCode, printed } = yield* run("gates", ["-b", program, "-t", targets.proof])
          const gates = /"circuit_size": (\d+)/.exec(printed)?.[1]
          return gates === undefined
            ? yield* new BarretenbergFailed({ task: "gates", detail: `exit code ${exitCode}: ${printed}` })
            : Number(gates)
        }),
      /** Makes the verifying key of a program. */
      makeKey: (program: string, verifier: Verifier): Effect.Effect<ProvingKey, BarretenbergFailed> =>
        Effect.gen(function*() {
          const place = path.join(own, `${path.basename(program, ".json")}-${verifier}`)
          yield* runOrFail("write_vk", ["-b", program, "-o", place, "-t", targets[verifier]], os.availableParallelism())
          return {
            program,
            verifier,
            key: path.join(place, "vk"),
            hash: yield* files.readFile(path.join(place, "vk_hash"))
          }
        }).pipe(failing("write_vk")),
      /** Generates the source of the contract `HonkVerifier`, which verifies a program's proofs on L1. */
      contract: ({ key, verifier }: ProvingKey): Effect.Effect<string, BarretenbergFailed> =>
        Effect.gen(function*() {
          const file = path.join(yield* jobFolder, "Verifier.sol")
          yield* runOrFail("write_solidity_verifier", ["--optimized", "-k", key, "-o", file, "-t", targets[verifier]])
          return setup.inContract(yield* files.readFileString(file))
        }).pipe(Effect.scoped, failing("write_solidity_verifier")),
      /**
       * Proves a witness. The proof is not verified yet.
       *
       * @param threads small proofs are cheaper on one
       */
      prove: (
        { key, program, verifier }: ProvingKey,
        witness: Uint8Array,
        threads = 1
      ): Effect.Effect<HonkProof, BarretenbergFailed> =>
        Effect.gen(function*() {
          const job = yield* jobFolder
          const witnessFile = path.join(job, "witness.gz")
          yield* files.writeFile(witnessFile, witness)
          yield* runOrFail(
            "prove",
            ["-b", program, "-w", witnessFile, "-k", key, "-o", job, "-t", targets[verifier]],
            threads
          )
          return {
            publicInputs: yield* files.readFile(path.join(job, "public_inputs")),
            proof: yield* files.readFile(path.join(job, "proof"))
          }
        }).pipe(Effect.scoped, failing("prove")),
      /** Returns whether a proof is valid. Both parts must consist of whole, reduced field elements. */
      verify: (
        { key, verifier }: Pick<ProvingKey, "key" | "verifier">,
        { proof, publicInputs }: HonkProof
      ): Effect.Effect<boolean, BarretenbergFailed> =>
        Effect.gen(function*() {
          const job = yield* jobFolder
          const inputsFile = path.join(job, "public_inputs")
          const proofFile = path.join(job, "proof")
          yield* files.writeFile(inputsFile, publicInputs)
          yield* files.writeFile(proofFile, proof)
          const { exitCode, printed } = yield* run("verify", [
            "-k",
            key,
            "-i",
            inputsFile,
            "-p",
            proofFile,
            "-t",
            targets[verifier]
          ])
          if (exitCode === 0) return true
          // The proof is untrusted. `bb` has many messages for proofs that it cannot read.
          if (exitCode === 1 && !troubleHere.test(printed)) return false
          return yield* new BarretenbergFailed({ task: "verify", detail: `exit code ${exitCode}: ${printed}` })
        }).pipe(Effect.scoped, failing("verify"))
    }
  }
)

export type Barretenberg = Effect.Success<ReturnType<typeof make>>
