/**
 * Compiles the Noir circuits with the WASM build of the compiler that comes from npm.
 */
import { Effect, Schema } from "effect"
import { createHash } from "node:crypto"
import fs from "node:fs/promises"
import { createRequire, findPackageJSON } from "node:module"
import path from "node:path"
import { Worker } from "node:worker_threads"
import { buildFolder, packageRoot } from "../../platform/process/Folders.ts"
import { systemFault } from "../../platform/errors/SystemFault.ts"
import type { BlockParameters, BlockProgram } from "../circom/CircuitParameters.ts"
import type { NoirError, NoirOutcome, NoirSources } from "./NoirCompilerWorker.ts"
import { moduleUrl } from "../../platform/process/ModuleUrl.ts"

/** Folder of the Noir sources. */
const sourcesDirectory = path.join(packageRoot, "circuits", "noir")

/** Default folder for compiled programs. */
const defaultBuildDirectory = path.join(buildFolder, "noir")

/** The Noir compiler refused the sources, or a file could not be read or written. The message has the details. */
export class NoirCompileFailed
  extends Schema.TaggedError<NoirCompileFailed>()("NoirCompileFailed", { output: Schema.String })
{
  override get message() {
    return `the Noir circuits cannot be compiled:\n${this.output}`
  }
}

const require = createRequire(import.meta.url)

/**
 * Reads the constants of circomlib's Poseidon for five inputs. They are written there as functions of the state's size:
 * `function POSEIDON_C(t) { if (t==2) { return [ … ]; } else if … }`.
 */
const readPoseidonConstants = async (): Promise<string> => {
  const text = await fs.readFile(require.resolve("circomlib/circuits/poseidon_constants.circom"), "utf8")
  const typeOf = (value: unknown): string => Array.isArray(value) ? `[${typeOf(value[0])}; ${value.length}]` : "Field"
  return ["C", "M", "P", "S"].map((name) => {
    const body = text.slice(text.indexOf(`function POSEIDON_${name}(`))
    const start = body.indexOf("return", body.indexOf("t==6")) + "return".length
    const list = body.slice(start, body.indexOf(";", start)).replaceAll(/\s+/g, "")
    return `pub global POSEIDON_${name}: ${typeOf(JSON.parse(list.replaceAll(/0x[0-9a-f]+/g, "0")))} = ${list};`
  }).join("\n")
}

/** Returns the number of inner nodes of the smallest quaternary tree with room for `leaves` leaves. */
const innerNodes = (leaves: number): number => {
  let room = 1
  while (room < leaves) room *= 4
  return (room - 1) / 3
}

interface Program {
  /** Its file, without the ending. */
  readonly name: string
  /** The file of the rollup's own rules, without the ending. Their modules are in the folder of this name. */
  readonly rules?: string
  /** Modules that are not in files. */
  readonly generated: NoirSources
}

/** Whether a module belongs to the rules. */
const isOfRules = (module: string): boolean => /^rules[./]/.test(module)

/** Where a module is read from. The compiler knows the program itself as `main.nr`, and the rules as `rules.nr`. */
const pathOf = (module: string, { name, rules }: Program): string => {
  if (rules !== undefined && isOfRules(module)) return rules + module.slice("rules".length)
  return path.join(sourcesDirectory, module === "main.nr" ? `${name}.nr` : module)
}

/** Reads a program with the modules that it and its modules declare. */
const readSources = async (program: Program): Promise<NoirSources> => {
  const sources: Record<string, string> = {}
  const read = async (module: string, folder: string) => {
    const source = program.generated[module] ?? await fs.readFile(pathOf(module, program), "utf8")
    sources[module] = source
    for (const [, name] of source.matchAll(/^(?:pub(?:\(crate\))? )?mod (\w+);/gm))
      await read(`${folder}${name}.nr`, `${folder}${name}/`)
  }
  await read("main.nr", "")
  return sources
}

/** Reads all Noir sources that come with lignum. Generated modules and a rollup's own rules are not among them. */
export const noirSources = async (): Promise<ReadonlyArray<string>> => {
  const names = (await fs.readdir(sourcesDirectory, { recursive: true })).filter((name) => name.endsWith(".nr")).sort()
  return Promise.all(names.map((name) => fs.readFile(path.join(sourcesDirectory, name), "utf8")))
}

/** Compiles Noir sources on a new thread, and returns the program, its errors, or why the compiler failed. */
const runCompiler = (sources: NoirSources) =>
  Effect.callback<NoirOutcome>((resume) => {
    // The compiler prints its temporary folder. That is kept from this process's output.
    const worker = new Worker(moduleUrl("./NoirCompilerWorker.ts", import.meta.url), {
      workerData: sources,
      stdout: true
    })
    worker.on("message", (outcome: NoirOutcome) => resume(Effect.succeed(outcome)))
    worker.on("error", (error) => resume(Effect.succeed({ failure: String(error) })))
    worker.on("exit", () => resume(Effect.succeed({ failure: "the compiler ended without a result" })))
    return Effect.promise(() => worker.terminate())
  })

/** Runs a file operation, and converts its error into `NoirCompileFailed`. */
const attempt = <A>(task: () => Promise<A>) =>
  Effect.tryPromise({
    try: task,
    catch: (error) => {
      const fault = systemFault(error)
      return new NoirCompileFailed({ output: fault === undefined ? String(error) : `${fault.path}: ${fault.reason}` })
    }
  })

/**
 * Lists errors with their places. One that is not in a rollup's own rules means that the rules lack what the program
 * expects of them.
 */
const explain = (errors: ReadonlyArray<NoirError>, program: Program): string => {
  const { rules } = program
  const placeOf = ({ places }: NoirError) =>
    rules === undefined ? places[0] : places.find(({ file }) => isOfRules(file))
  const lines = errors.flatMap((error) => {
    const place = placeOf(error)
    if (place !== undefined) return [`${pathOf(place.file, program)}:${place.line}: ${error.message}`]
    return rules === undefined ? [error.message] : []
  })
  const other = errors.find((error) => placeOf(error) === undefined)
  if (rules !== undefined && other !== undefined) {
    lines.push(
      `${rules}.nr needs a \`pub struct Block\` with \`pub parent: Header\` and \`pub header: Header\`, and its method \`pub fn check(self)\`: ${other.message}`
    )
  }
  return lines.join("\n")
}

/**
 * Compiles a program, or finds it in the build folder. Returns its path, whose name is a hash of everything that it was
 * compiled from. The compiler has a thread of its own.
 */
const compile = Effect.fnUntraced(
  function*(program: Program, directory: string): Effect.fn.Return<string, NoirCompileFailed> {
    const sources = yield* attempt(() => readSources(program))
    const compiler = yield* attempt(() =>
      fs.readFile(findPackageJSON("@noir-lang/noir_wasm", import.meta.url)!, "utf8")
    )
    const hash = createHash("sha256").update(JSON.stringify([compiler, sources])).digest("hex")
    const file = path.join(directory, `${program.name}-${hash.slice(0, 32)}.json`)
    if (yield* attempt(() => fs.access(file).then(() => true, () => false))) return file
    const outcome = yield* runCompiler(sources)
    if ("errors" in outcome) return yield* new NoirCompileFailed({ output: explain(outcome.errors, program) })
    if ("failure" in outcome) return yield* new NoirCompileFailed({ output: outcome.failure })
    yield* attempt(async () => {
      await fs.mkdir(directory, { recursive: true })
      // Two compilations at once write the same program.
      const unfinished = `${file}.${process.pid}`
      await fs.writeFile(unfinished, outcome.program)
      await fs.rename(unfinished, file)
    })
    return file
  }
)

/** The generated module with the sizes and the chain of a rollup's payments. */
const parametersModule = ({ chainId, depth, slots, transferGas }: BlockParameters) =>
  Effect.map(attempt(readPoseidonConstants), (constants) =>
    [
      `pub global SLOTS: u32 = ${slots};`,
      `pub global DEPTH: u32 = ${depth};`,
      `pub global NODES: u32 = ${innerNodes(slots)};`,
      `pub global CHAIN_ID: Field = ${chainId};`,
      `pub global TRANSFER_GAS: Field = ${transferGas};`,
      constants
    ].join("\n"))

/** The rules of a rollup's blocks, as a part of the programs that check them. */
const rulesOf = Effect.fnUntraced(
  function*(parameters: BlockProgram): Effect.fn.Return<Omit<Program, "name">, NoirCompileFailed> {
    if ("program" in parameters) return { rules: parameters.program.replace(/\.nr$/, ""), generated: {} }
    return { generated: { "rules/parameters.nr": yield* parametersModule(parameters) } }
  }
)

/** Compiles the block program. Takes some ten seconds for payments. */
export const compileBlock = Effect.fn("compileBlock")(
  function*(parameters: BlockProgram, directory: string = defaultBuildDirectory) {
    return yield* compile({ name: "block", ...yield* rulesOf(parameters) }, directory)
  }
)

/** Hashes of verifying keys, by which circuits refer to each other. */
export interface KeyHashes {
  readonly block: Uint8Array
  readonly merge: Uint8Array
  /** Undefined if the rollup's blocks are too large for the append circuit. */
  readonly append: Uint8Array | undefined
}

/** Writes the hash of a verifying key for Noir. A missing key becomes 0, which is the hash of no key. */
const field = (hash: Uint8Array | undefined): string => hash === undefined ? "0" : `0x${hash.toHex()}`

/** Compiles the program that merges two proofs. */
export const compileMerge = ({ block }: Pick<KeyHashes, "block">, directory: string = defaultBuildDirectory) =>
  compile({ name: "merge", generated: { "keys.nr": `pub global BLOCK_KEY: Field = ${field(block)};` } }, directory)

/** Compiles the program that adds up to `blocks` blocks to a proof. */
export const compileAppend = Effect.fn("compileAppend")(function*(
  { block, blocks, parameters }: Pick<KeyHashes, "block"> & {
    readonly parameters: BlockProgram
    readonly blocks: number
  },
  directory: string = defaultBuildDirectory
) {
  const { generated, ...rules } = yield* rulesOf(parameters)
  const keys = [`pub global BLOCK_KEY: Field = ${field(block)};`, `pub global BLOCKS: u32 = ${blocks};`]
  return yield* compile(
    { name: "append", ...rules, generated: { ...generated, "keys.nr": keys.join("\n") } },
    directory
  )
})

/**
 * Compiles the program whose proofs L1 verifies.
 *
 * @param headers the maximum number of headers between END and a checkpoint
 */
export const compileSettlement = (
  { append, block, merge }: KeyHashes,
  headers: number,
  directory: string = defaultBuildDirectory
) =>
  compile({
    name: "settle",
    generated: {
      "keys.nr": [
        `pub global BLOCK_KEY: Field = ${field(block)};`,
        `pub global MERGE_KEY: Field = ${field(merge)};`,
        `pub global APPEND_KEY: Field = ${field(append)};`,
        `pub global HEADERS: u32 = ${headers};`
      ].join("\n")
    }
  }, directory)
