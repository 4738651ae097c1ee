/**
 * Compiles the L1 contracts with npm's solc, and caches the result on disk.
 */
import { Effect, Option, Record, Result, Schema } from "effect"
import { createHash, randomUUID } from "node:crypto"
import { once } from "node:events"
import fs from "node:fs/promises"
import { createRequire } from "node:module"
import { availableParallelism } from "node:os"
import path from "node:path"
import { Worker } from "node:worker_threads"
import { HexBytes } from "../../../domain/Hash.ts"
import { resolveInside } from "../../../platform/files/ResolveInside.ts"
import { buildFolder, isInstalled, packageRoot } from "../../../platform/process/Folders.ts"
import { moduleUrl } from "../../../platform/process/ModuleUrl.ts"

/** The default folder for compiled contracts. */
export const defaultBuildDirectory = path.join(buildFolder, "contracts")

/** The build that is committed and packaged, so that only a changed contract needs the compiler. A test writes it. */
export const committedBuild: string = path.join(packageRoot, "contracts", "compiled.json")

/** The contracts of a deployment, in the order in which they are deployed. */
export const contractNames = [
  "CheckpointRegistry",
  "Groth16BatchVerifier",
  "UltraHonkVerifier",
  "ProverRegistry",
  "RewardVault",
  "StateUpdate",
  "FeeSignal"
] as const
export type ContractName = typeof contractNames[number]

/**
 * The version of solc, as block explorers write it. A test compares it with the compiler, which takes a second to load.
 */
export const compilerVersion = "v0.8.37+commit.f401782d"

/** The compiler's settings. They equal those of `foundry.toml`, so that the tested code is the deployed code. */
export const compilerSettings = {
  evmVersion: "osaka",
  viaIR: true,
  optimizer: { enabled: true, runs: 10_000 },
  metadata: { bytecodeHash: "none", appendCBOR: false }
} as const

/**
 * The optimizer's settings for the `StateUpdate` contract. With the runs of the other contracts, its code exceeds L1's
 * limit of 24,576 bytes.
 */
export const stateUpdateOptimizer = { enabled: true, runs: 400 } as const

/** The contracts do not compile. Fix the source file in the message. If a file is missing, run `npm ci`. */
export class ContractsDoNotCompile extends Schema.TaggedError<ContractsDoNotCompile>()("ContractsDoNotCompile", {
  /** The output of the compiler, or the error of the file system. */
  output: Schema.String
}) {
  override get message() {
    return `the contracts do not compile:\n${this.output.trim()}\nFix that source file; if a file is missing, check the manifest's \`verifier\`, or run \`npm ci\`.`
  }
}

const Contract = Schema.Struct({
  /** JSON ABI from the compiler. */
  abi: Schema.Array(Schema.Unknown),
  /** Creation code, without the constructor's arguments. */
  bytecode: HexBytes
})

/** The compiled contracts of a deployment. */
export class ContractBuild extends Schema.Class<ContractBuild>("lignum/ContractBuild")({
  /** SHA-256 over the sources, settings and compiler version. It is the key of the cache. */
  hash: Schema.String,
  contracts: Schema.Struct({
    CheckpointRegistry: Contract,
    Groth16BatchVerifier: Contract,
    UltraHonkVerifier: Contract,
    ProverRegistry: Contract,
    RewardVault: Contract,
    StateUpdate: Contract,
    FeeSignal: Contract
  })
}) {}

/** Sources by the names that the compiler uses. */
type Sources = Record<string, { readonly content: string }>

const require = createRequire(import.meta.url)

/**
 * Resolves a Solidity import to a file. Contracts of other projects import those of this package as
 * `lignum/contracts/src/…`.
 *
 * @param folder a proving-key folder. Its contracts may import only its own files, and those of the libraries.
 */
const resolveImport = (name: string, folder: string | undefined): string => {
  const libraryAt = (library: string): string => path.dirname(require.resolve(`${library}/package.json`))
  const [root, rest] = name.startsWith("solady/")
    ? [path.join(libraryAt("solady"), "src"), name.slice("solady/".length)]
    : name.startsWith("@openzeppelin/contracts/")
    ? [libraryAt("@openzeppelin/contracts"), name.slice("@openzeppelin/contracts/".length)]
    : path.isAbsolute(name)
    ? [folder ?? path.sep, name]
    : [path.join(packageRoot, "contracts", "src"), path.resolve(packageRoot, name.replace(/^lignum\//, ""))]
  return folder === undefined ? path.resolve(root, rest) : Result.getOrThrow(resolveInside(root, rest))
}

/** The file of a deployment's contract. */
const sourceOf = (name: ContractName) => `contracts/src/${name}.sol`

/** Collects sources and all their direct and indirect imports. */
const collectSources = async (files: ReadonlyArray<string>, folder?: string): Promise<Sources> => {
  const sources: Sources = {}
  const collect = async (name: string): Promise<void> => {
    if (name in sources) return
    const content = await fs.readFile(resolveImport(name, folder), "utf8")
    sources[name] = { content }
    for (const [, imported] of content.matchAll(/^\s*import\s[^;]*?"([^"]+)";/gms)) {
      await collect(imported!.startsWith(".") ? path.posix.join(path.posix.dirname(name), imported!) : imported!)
    }
  }
  for (const file of files) await collect(file)
  return sources
}

/**
 * solc's standard JSON input for the contracts of some files, which have the files' names.
 * Each contract is compiled by itself.
 */
const standardInput = (sources: Sources, files: ReadonlyArray<string>): string =>
  JSON.stringify({
    language: "Solidity",
    sources: Object.fromEntries(Object.entries(sources).sort(([a], [b]) => (a < b ? -1 : 1))),
    settings: {
      ...compilerSettings,
      ...files.includes(sourceOf("StateUpdate")) ? { optimizer: stateUpdateOptimizer } : {},
      outputSelection: Object.fromEntries(
        files.map((file) => [file, { [path.basename(file, ".sol")]: ["abi", "evm.bytecode.object"] }])
      )
    }
  })

/** The parts of solc's standard JSON output that are used. */
const CompilerOutput = Schema.Struct({
  errors: Schema.optionalKey(Schema.Array(Schema.Struct({ severity: Schema.String, formattedMessage: Schema.String }))),
  contracts: Schema.optionalKey(
    Schema.Record(
      Schema.String,
      Schema.Record(
        Schema.String,
        Schema.Struct({
          abi: Schema.Array(Schema.Unknown),
          evm: Schema.Struct({ bytecode: Schema.Struct({ object: Schema.String }) })
        })
      )
    )
  )
})

const Code = Schema.Struct({ object: Schema.String })

/** The parts of solc's output that are used for a generated contract. */
const GeneratedOutput = Schema.fromJsonString(Schema.Struct({
  errors: CompilerOutput.fields.errors,
  contracts: Schema.optionalKey(
    Schema.Record(
      Schema.String,
      Schema.Record(Schema.String, Schema.Struct({ evm: Schema.Struct({ bytecode: Code, deployedBytecode: Code }) }))
    )
  )
}))

/** Returns a `ContractsDoNotCompile` error with this output. */
const failed = (output: string) => new ContractsDoNotCompile({ output })

/** Runs a promise, and turns its rejection into a `ContractsDoNotCompile`. */
const attempt = <A>(task: () => Promise<A>): Effect.Effect<A, ContractsDoNotCompile> =>
  Effect.tryPromise({ try: task, catch: (error) => failed(String(error)) })

/** The key of the cache for a compiler's input. */
const hashOf = (input: string): string => {
  const { version } = require("solc/package.json") as { readonly version: string }
  return createHash("sha256").update(`solc ${version}\n${input}`).digest("hex")
}

/** Reads a file of the cache. A damaged file counts as missing, and is replaced. */
const readCached = <A>(file: string, schema: Schema.Decoder<A>): Effect.Effect<Option.Option<A>> =>
  attempt(async () => JSON.parse(await fs.readFile(file, "utf8")) as unknown).pipe(
    Effect.flatMap(Schema.decodeUnknownEffect(schema)),
    Effect.option
  )

/** Writes a temporary file and renames it, so that parallel or killed processes leave no incomplete file. */
const writeCached = (file: string, value: unknown): Effect.Effect<void, ContractsDoNotCompile> =>
  attempt(async () => {
    const temporary = `${file}.${randomUUID()}.tmp`
    await fs.mkdir(path.dirname(file), { recursive: true })
    await fs.writeFile(temporary, JSON.stringify(value))
    await fs.rename(temporary, file)
  })

// The compiler runs for seconds without yielding, so it gets its own thread.
const startCompiler = Effect.acquireRelease(
  Effect.sync(() => new Worker(moduleUrl("./ContractBuildWorker.ts", import.meta.url))),
  (compiler) => Effect.promise(() => compiler.terminate())
)

/** Posts a standard JSON input to the solc worker, and returns its output. Fails if the worker exits first. */
const requestCompilation = (compiler: Worker, input: string) =>
  Effect.tryPromise({
    try: async (signal) => {
      const answer = once(compiler, "message", { signal }) as Promise<[string]>
      const end = once(compiler, "exit", { signal }).then(([code]) =>
        Promise.reject(new Error(`the compiler ended with code ${code}`))
      )
      compiler.postMessage(input)
      return (await Promise.race([answer, end]))[0]
    },
    catch: (error) => failed(String(error))
  })

/**
 * Gives solc a standard JSON input, and returns its output. Each input is compiled once, because the default folder
 * keeps the outputs without errors. A folder that is read-only costs only time.
 */
export const runCompiler = Effect.fnUntraced(function*(input: string): Effect.fn.Return<string, ContractsDoNotCompile> {
  const file = path.join(defaultBuildDirectory, `${hashOf(input)}.output.json`)
  const kept = yield* readCached(file, Schema.String)
  if (Option.isSome(kept)) return kept.value
  const output = yield* Effect.scoped(Effect.flatMap(startCompiler, (compiler) => requestCompilation(compiler, input)))
  if (!output.includes(`"severity":"error"`)) yield* Effect.ignore(writeCached(file, output))
  return output
})

/** Compiles the contract that has its file's name, and returns its ABI and creation code. Fails with solc's errors. */
const compileOne = Effect.fnUntraced(function*(sources: Sources, file: string) {
  const output = yield* Schema.decodeUnknownEffect(Schema.fromJsonString(CompilerOutput))(
    yield* runCompiler(standardInput(sources, [file]))
  ).pipe(
    Effect.mapError((error) => failed(error.message))
  )
  const errors = (output.errors ?? []).filter(({ severity }) => severity === "error")
  if (errors.length > 0) return yield* failed(errors.map(({ formattedMessage }) => formattedMessage).join("\n"))
  const name = path.basename(file, ".sol")
  const contract = output.contracts?.[file]?.[name]
  if (contract === undefined) return yield* failed(`${file} has no contract ${name}`)
  return { abi: contract.abi, bytecode: `0x${contract.evm.bytecode.object}` } as const
})

/** The maximum number of concurrent compilers. Each needs half a gigabyte. */
const maxCompilers = 4

/** Compiles the contracts on one thread per core, at most `maxCompilers`. */
const compile = Effect.fnUntraced(function*(hash: string, sources: Sources) {
  const each = Record.fromIterableWith(contractNames, (name) => [name, compileOne(sources, sourceOf(name))])
  const contracts = yield* Effect.all(each, { concurrency: Math.min(availableParallelism(), maxCompilers) })
  return yield* Schema.decodeUnknownEffect(ContractBuild)({ hash, contracts }).pipe(
    Effect.mapError((error) => failed(error.message))
  )
})

/** A contract's creation code, and the compiler's standard JSON input that gives it. */
export interface ContractSource {
  readonly file: string
  readonly name: string
  readonly input: string
  readonly bytecode: HexBytes
}

/**
 * Returns a function that removes this machine's folders from the paths of a rollup's files, because the input gets
 * published. If a source imports a file by its absolute path, all paths stay unchanged.
 */
const publicNames = (sources: Sources): (name: string) => string => {
  const own = Object.keys(sources).filter((name) => path.isAbsolute(name))
  const isImportedByPath = own.some((name) =>
    Object.values(sources).some(({ content }) => content.includes(`"${name}"`))
  )
  if (own.length === 0 || isImportedByPath) return (name) => name
  let root = path.dirname(own[0]!)
  while (own.some((name) => path.relative(root, name).startsWith("../"))) root = path.dirname(root)
  return (name) => path.isAbsolute(name) ? `app/${path.relative(root, name)}` : name
}

interface SourceOptions {
  /** The proving-key folder that has the contract, and that its imports must not leave. */
  readonly folder?: string
  /** Other texts for some of the imported files, by the ends of their names. */
  readonly instead?: Readonly<Record<string, string>>
}

/** Like {@link compileContract}, and also returns the compiler's input. */
export const compileSource = Effect.fnUntraced(
  function*(given: string, { folder, instead = {} }: SourceOptions = {}) {
    const collected = yield* attempt(() => collectSources([given], folder))
    const otherText = (name: string) => Object.entries(instead).find(([end]) => `/${name}`.endsWith(`/${end}`))?.[1]
    const found = Record.map(collected, ({ content }, name) => ({ content: otherText(name) ?? content }))
    const publicName = publicNames(found)
    const file = publicName(given)
    const sources = Record.mapKeys(found, publicName)
    const input = standardInput(sources, [file])
    const withPaths = ({ output }: ContractsDoNotCompile): ContractsDoNotCompile =>
      failed(Object.keys(found).reduce((text, name) => text.replaceAll(publicName(name), () => name), output))
    const { bytecode } = yield* Effect.mapError(compileOne(sources, file), withPaths)
    return { file, name: path.basename(file, ".sol"), input, bytecode } satisfies ContractSource
  }
)

/** Returns the compiler inputs from which {@link buildContracts} has made its result. */
export const sourcesOfBuild = (build: ContractBuild): Effect.Effect<Array<ContractSource>, ContractsDoNotCompile> =>
  Effect.map(attempt(() => collectSources(contractNames.map(sourceOf))), (sources) =>
    contractNames.map((name) => {
      const file = sourceOf(name)
      return { file, name, input: standardInput(sources, [file]), bytecode: build.contracts[name].bytecode }
    }))

/**
 * Compiles a contract that belongs to a rollup. It has the name of its file, and may import files beside it, solady,
 * OpenZeppelin, and this package's contracts as `lignum/contracts/src/…`.
 *
 * @param file absolute path, or `lignum/contracts/src/…`
 * @returns its creation code
 */
export const compileContract = Effect.fn("compileContract")(function*(file: string) {
  return (yield* compileSource(file)).bytecode
})

/**
 * Compiles a contract whose source another program generated.
 *
 * @returns its {@link ContractSource}, and its code on L1
 */
export const compileGenerated = Effect.fn("compileGenerated")(function*(content: string, name: string) {
  const input = JSON.stringify({
    language: "Solidity",
    sources: { generated: { content } },
    settings: {
      ...compilerSettings,
      // Its author measured it this way, and most of it is assembly.
      viaIR: false,
      outputSelection: { generated: { [name]: ["evm.bytecode.object", "evm.deployedBytecode.object"] } }
    }
  })
  const answer = yield* runCompiler(input)
  const output = yield* Effect.mapError(
    Schema.decodeUnknownEffect(GeneratedOutput)(answer),
    (error) => failed(error.message)
  )
  const code = output.contracts?.generated?.[name]?.evm
  if (code === undefined)
    return yield* failed((output.errors ?? []).map(({ formattedMessage }) => formattedMessage).join("\n"))
  const codes = { bytecode: `0x${code.bytecode.object}`, deployed: `0x${code.deployedBytecode.object}` } as const
  return { ...codes, file: "generated", name, input }
})

/**
 * Returns the compiled contracts. Compiles them only if sources, settings or compiler differ from those of the
 * committed build and of the cached ones.
 *
 * @param options.directory the folder of the cache. With one, a checkout ignores the committed build
 * @param options.onCompile runs before a compilation, which takes a minute
 */
export const buildContracts = Effect.fn("buildContracts")(function*(
  options: { readonly directory?: string; readonly onCompile?: Effect.Effect<void> } = {}
): Effect.fn.Return<ContractBuild, ContractsDoNotCompile> {
  const directory = options.directory ?? defaultBuildDirectory
  const files = contractNames.map(sourceOf)
  const sources = yield* attempt(() => collectSources(files))
  const hash = hashOf(JSON.stringify(compilerSettings) + standardInput(sources, files))
  const file = path.join(directory, `${hash}.json`)

  for (const place of isInstalled || options.directory === undefined ? [committedBuild, file] : [file]) {
    const kept = yield* readCached(place, ContractBuild)
    if (Option.isSome(kept) && kept.value.hash === hash) return kept.value
  }

  // Create the folder first, so that an unwritable one fails before the compilation.
  yield* attempt(() => fs.mkdir(directory, { recursive: true }))
  yield* options.onCompile ?? Effect.void
  const build = yield* compile(hash, sources)
  yield* writeCached(file, build)
  return build
})
