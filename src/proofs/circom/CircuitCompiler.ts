/**
 * Compiles circom circuits with the WASM build of circom that comes from npm.
 */
import { Context, Effect, Schema, type Scope } from "effect"
import { createHash } from "node:crypto"
import { createReadStream, existsSync } from "node:fs"
import fs from "node:fs/promises"
import { createRequire } from "node:module"
import path from "node:path"
import { pipeline } from "node:stream/promises"
import { Worker } from "node:worker_threads"
import { buildFolder, packageRoot } from "../../platform/process/Folders.ts"
import type { CompilerMessage, CompilerTask } from "./CircuitCompilerWorker.ts"
import { type CircuitName, type CircuitParameters, mainProgram } from "./CircuitParameters.ts"
import { type CircuitSize, measureCircuit } from "./CircuitSize.ts"
import { moduleUrl } from "../../platform/process/ModuleUrl.ts"

/** Default folder for compiled circuits. */
export const defaultBuildDirectory = path.join(buildFolder, "circuits")

/** Where the circuits' sources are. */
export const circuitsDirectory = path.join(packageRoot, "circuits")

/** circom refused a program, or its output could not be used. The message has circom's output. */
export class CircuitCompileFailed extends Schema.TaggedError<CircuitCompileFailed>()("CircuitCompileFailed", {
  /** The main program. */
  program: Schema.String,
  /** What circom printed. */
  output: Schema.String
}) {
  override get message() {
    return `circom cannot compile ${this.program}:\n${this.output}\n` +
      "Fix the source that it names. A circuit can include files of its own folder, lignum's circuits (\"frame.circom\"), and circomlib (\"circomlib/circuits/bitify.circom\")."
  }
}

/** A compiled circuit: two files and what is known about them. */
export interface CompiledCircuit extends CircuitSize {
  readonly name: string
  /** Path of the constraint system. */
  readonly r1cs: string
  /** Path of the witness generator. */
  readonly wasm: string
  /** Path of the table of signal names, where it was asked for. */
  readonly sym: string | undefined
  /** SHA-256 of both files, hexadecimal. Equal sources give equal hashes, wherever they are compiled. */
  readonly r1csSha256: string
  readonly wasmSha256: string
}

export interface CompileOptions {
  /** Name of the output files. */
  readonly name: string
  /** Path of the main program. It includes files of the circuits' directory by their name, and circomlib. */
  readonly program: string
  /** Directory that the output goes to; it is made if it does not exist. */
  readonly directory: string
  /** Whether to write the table of signal names too. */
  readonly sym?: boolean
  /**
   * Skips the removal of linear constraints, which takes most of the time. The circuit accepts the same inputs, but
   * does not fit any keys.
   */
  readonly unoptimised?: boolean
  /** Receives what circom prints, line by line. */
  readonly onLine?: (line: string) => void
}

/** SHA-256, hexadecimal. */
export const sha256 = (bytes: Uint8Array): string => createHash("sha256").update(bytes).digest("hex")

/** Hash of a file of any size, hexadecimal. */
export const hashFile = async (file: string, algorithm: "sha256" | "blake2b512" = "sha256"): Promise<string> => {
  const hash = createHash(algorithm)
  await pipeline(createReadStream(file), hash)
  return hash.digest("hex")
}

/** Runs circom in a worker thread, passes on each line that it prints, and returns whether it succeeded. */
const runCircom = (task: CompilerTask, onLine: (line: string) => void) =>
  Effect.callback<boolean>((resume) => {
    const worker = new Worker(moduleUrl("./CircuitCompilerWorker.ts", import.meta.url), { workerData: task })
    const end = (succeeded: boolean) => resume(Effect.succeed(succeeded))
    worker.on(
      "message",
      (message: CompilerMessage) => "line" in message ? onLine(message.line) : end(message.succeeded)
    )
    worker.on("error", (error) => {
      onLine(String(error))
      end(false)
    })
    worker.on("exit", () => end(false))
    return Effect.promise(() => worker.terminate())
  })

/**
 * Compiles one circuit, by default with all simplifications on. Takes seconds, on a thread of its own; interrupting it
 * stops the thread.
 *
 * Beside its output folder, the program sees three directories and no more: the circuits, circomlib, and the one of the
 * main program. Its names for them are the same on every machine, and links are resolved beforehand because circom's
 * sandbox does not follow them.
 */
export const compileCircuit = Effect.fn("compileCircuit")(function*(
  options: CompileOptions
): Effect.fn.Return<CompiledCircuit, CircuitCompileFailed, Scope.Scope> {
  const { directory, name, program } = options
  const output: Array<string> = []
  const failed = (cause?: unknown) =>
    new CircuitCompileFailed({
      program,
      output: [...output, ...(cause === undefined ? [] : [String(cause)])].join("\n")
    })
  const attempt = <A>(task: () => Promise<A>) => Effect.tryPromise({ try: task, catch: failed })

  // circom writes into a temporary folder. Finished files are moved into place, so that two compilations never mix
  // their files.
  yield* attempt(() => fs.mkdir(directory, { recursive: true }))
  const scratch = yield* Effect.acquireRelease(
    attempt(() => fs.mkdtemp(path.join(directory, ".compiling-"))),
    (scratch) => Effect.promise(() => fs.rm(scratch, { recursive: true, force: true }))
  )

  const task = yield* attempt(async (): Promise<CompilerTask> => {
    const circomlib = path.dirname(createRequire(import.meta.url).resolve("circomlib/package.json"))
    const circuits = await fs.realpath(circuitsDirectory)
    const main = await fs.realpath(program)
    const ownCircuit = main.startsWith(circuits + path.sep)
    return {
      arguments: [
        ownCircuit ? `/circuits/${path.relative(circuits, main)}` : `/program/${path.basename(main)}`,
        options.unoptimised === true ? "--O1" : "--O2",
        "--r1cs",
        "--wasm",
        ...(options.sym === true ? ["--sym"] : []),
        "-l",
        "/circuits",
        "-l",
        "/packages",
        "-o",
        "/output"
      ],
      directories: {
        ...(ownCircuit ? {} : { "/program": path.dirname(main) }),
        "/circuits": circuits,
        "/packages/circomlib": await fs.realpath(circomlib),
        "/output": await fs.realpath(scratch)
      }
    }
  })

  const succeeded = yield* runCircom(task, (line) => {
    if (line.trim() === "") return
    output.push(line)
    options.onLine?.(line)
  })
  if (!succeeded) return yield* failed()

  const stem = path.basename(program, ".circom")
  return yield* attempt(async () => {
    const place = async (from: string, extension: string) => {
      const to = path.join(directory, `${name}.${extension}`)
      await fs.rename(path.join(scratch, from), to)
      return to
    }
    const wasm = await place(`${stem}_js/${stem}.wasm`, "wasm")
    const r1cs = await place(`${stem}.r1cs`, "r1cs")
    const sym = options.sym === true ? await place(`${stem}.sym`, "sym") : undefined
    return {
      name,
      r1cs,
      wasm,
      sym,
      ...await measureCircuit(r1cs),
      r1csSha256: await hashFile(r1cs),
      wasmSha256: await hashFile(wasm)
    }
  })
}, Effect.scoped)

/** The program for a circuit of the given sizes. Tests put tiny circuits here, whose setup takes seconds. */
export const MainProgram = Context.Reference<typeof mainProgram>("lignum/MainProgram", {
  defaultValue: () => mainProgram
})

/** A compiled circuit in the build folder: its files' hashes, and a hash of everything that it was compiled from. */
const Kept = Schema.fromJsonString(Schema.Struct({
  sources: Schema.String,
  constraints: Schema.Int,
  publicInputs: Schema.Int,
  wires: Schema.Int,
  factorTerms: Schema.Int,
  r1csSha256: Schema.String,
  wasmSha256: Schema.String
}))

/**
 * SHA-256 over everything that a compiled circuit depends on: the program, the circuits, and the versions of circomlib
 * and circom.
 */
const hashSources = async (program: string): Promise<string> => {
  const require = createRequire(import.meta.url)
  const circuits = (await fs.readdir(circuitsDirectory)).filter((file) => file.endsWith(".circom")).sort()
  const files = [
    ...circuits.map((file) => path.join(circuitsDirectory, file)),
    require.resolve("circomlib/package.json"),
    require.resolve("circom2/package.json")
  ]
  return sha256(Buffer.from([program, ...await Promise.all(files.map((file) => hashFile(file)))].join("\n")))
}

/** Returns the cached circuit in a folder, if it was compiled from the same sources and is not damaged. */
const readCachedCircuit = async (
  directory: string,
  name: string,
  sources: string
): Promise<CompiledCircuit | undefined> => {
  const r1cs = path.join(directory, `${name}.r1cs`)
  const wasm = path.join(directory, `${name}.wasm`)
  const sym = path.join(directory, `${name}.sym`)
  try {
    const { sources: compiledFrom, ...kept } = Schema.decodeUnknownSync(Kept)(
      await fs.readFile(path.join(directory, `${name}.json`), "utf8")
    )
    const isWhole = compiledFrom === sources && await hashFile(r1cs) === kept.r1csSha256 &&
      await hashFile(wasm) === kept.wasmSha256
    return isWhole ? { name, r1cs, wasm, sym: existsSync(sym) ? sym : undefined, ...kept } : undefined
  } catch {
    return undefined
  }
}

/**
 * Compiles one of the project's circuits for the given sizes, or returns the cached result. Its main program and the
 * output go to a directory below `directory` that is named after the sizes, so that builds of different sizes stay
 * apart.
 */
export const compileSized = Effect.fn("compileSized")(function*<Name extends CircuitName>(
  name: Name,
  parameters: CircuitParameters[Name],
  options: Partial<Pick<CompileOptions, "directory" | "onLine" | "sym">> = {}
): Effect.fn.Return<CompiledCircuit, CircuitCompileFailed> {
  const sizes = Object.values(parameters).join("-")
  const { directory: parent = defaultBuildDirectory, ...rest } = options
  const directory = path.join(parent, `${name}-${sizes}`)
  const program = path.join(directory, `${name}-main.circom`)
  const text = (yield* MainProgram)(name, parameters)
  const attempt = <A>(task: () => Promise<A>) =>
    Effect.tryPromise({ try: task, catch: (error) => new CircuitCompileFailed({ program, output: String(error) }) })
  const sources = yield* attempt(() => hashSources(text))
  const kept = yield* attempt(() => readCachedCircuit(directory, name, sources))
  if (kept !== undefined && (kept.sym !== undefined || options.sym !== true)) return kept
  yield* attempt(async () => {
    await fs.mkdir(directory, { recursive: true })
    await fs.writeFile(program, text)
  })
  const compiled = yield* compileCircuit({ name, program, directory, ...rest })
  yield* attempt(() =>
    fs.writeFile(path.join(directory, `${name}.json`), Schema.encodeSync(Kept)({ sources, ...compiled }))
  )
  return compiled
})
