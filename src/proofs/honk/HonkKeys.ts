/**
 * The keys of a rollup's UltraHonk circuits: a folder with the compiled programs, their verifying keys and the code of
 * the L1 verifier.
 *
 * The merge and append circuits contain the block circuit's key, and the settlement circuit contains all three keys. So
 * a change of one circuit changes all later keys, and all are built together.
 */
import { Effect, Schema } from "effect"
import fs from "node:fs/promises"
import { findPackageJSON } from "node:module"
import path from "node:path"
import { hexToBytes, keccak256 } from "viem/utils"
import { defaultHonkHeaders } from "../../domain/BuiltInSystems.ts"
import { compileGenerated } from "../../chains/l1/contracts/ContractBuild.ts"
import { buildFolder } from "../../platform/process/Folders.ts"
import { onceOnMachine } from "../../platform/process/MachineLock.ts"
import { sha256 } from "../circom/CircuitCompiler.ts"
import { KeyFileMissing, readKeyFile, writeKeyFile } from "../keys/CircuitManifest.ts"
import type { BlockProgram } from "../circom/CircuitParameters.ts"
import * as Barretenberg from "./Barretenberg.ts"
import {
  encodeHonkManifest,
  type HonkManifest,
  manifestFile,
  mergePoints,
  readHonkManifest,
  verifierSourceFile
} from "./HonkManifest.ts"
import { compileAppend, compileBlock, compileMerge, compileSettlement, noirSources } from "./NoirCompiler.ts"
import { setupFiles, SetupUnusable } from "./Setup.ts"
import { publishFolder } from "../../platform/files/DurableFile.ts"

/** What is built, in this order. There is no append circuit for large blocks. */
export const honkKeyStages = [
  "the block circuit",
  "the merge circuit",
  "the append circuit",
  "the settlement circuit",
  "the L1 verifier"
] as const

/** The block circuit has more gates than the setup has points. */
class BlockTooLarge extends Schema.TaggedError<BlockTooLarge>()("BlockTooLarge", {
  gates: Schema.Int,
  setup: Schema.String,
  points: Schema.Int
}) {
  override get message() {
    const needed = 2 ** Math.ceil(Math.log2(this.gates))
    return `a block takes ${this.gates} gates, and the setup in ${this.setup} has points for ${this.points}: put less into a block, or get ${needed} points with \`lignum crs fetch\``
  }
}

/** Keys as the prover uses them. */
export interface HonkKeys {
  readonly manifest: HonkManifest
  readonly block: Barretenberg.ProvingKey
  readonly merge: Barretenberg.ProvingKey
  readonly append: Barretenberg.ProvingKey | undefined
  readonly settle: Barretenberg.ProvingKey
}

/**
 * The gates for blocks in the append circuit. With the gates that verify a proof, it is about as large as the merge
 * circuit.
 */
const gatesForBlocks = 800_000

/** The gates that the append circuit takes for the digests of a block, beside those of the block circuit. */
const gatesForDigests = 10_000

/**
 * The maximum number of blocks that one proof appends. More would hardly save work, and the first of them would wait
 * longer.
 */
const maxUsefulAppended = 8

/** Returns how many blocks one proof can append. It is 0 if fewer than two fit, because a merge then costs no more. */
const maxAppendedOf = (blockGates: number): number => {
  const fitting = Math.min(Math.floor(gatesForBlocks / (blockGates + gatesForDigests)), maxUsefulAppended)
  return fitting < 2 ? 0 : fitting
}

/** The verifying keys' targets. L1 verifies settlement proofs, and the other proofs are verified inside proofs. */
const verifiers = { block: "proof", merge: "proof", append: "proof", settle: "l1" } as const satisfies Record<
  keyof HonkManifest["circuits"],
  Barretenberg.Verifier
>

export interface HonkKeysOptions {
  /** New folder for the keys. */
  readonly directory: string
  /** The payments of a block, or the path of the rollup's own rules. */
  readonly parameters: BlockProgram
  /** Folder of the setup, with two million points. */
  readonly setup: string
  /** The maximum number of headers between the last block of an update and its checkpoint. */
  readonly maxHeaders?: number
  readonly onProgress?: (stage: typeof honkKeyStages[number]) => Effect.Effect<void>
}

/** Builds the keys of all circuits and the L1 verifier. Takes about a minute on two cores, and 2 GB of memory. */
export const buildHonkKeys = Effect.fn("buildHonkKeys")(function*(options: HonkKeysOptions) {
  const { directory, maxHeaders = defaultHonkHeaders, onProgress = () => Effect.void, parameters } = options
  const barretenberg = yield* Barretenberg.make({ setup: options.setup })
  const { folder, isCanonical, points } = barretenberg.setup
  if (points < mergePoints) {
    return yield* new SetupUnusable({ path: folder, reason: `merges need ${mergePoints} points, and it has ${points}` })
  }
  yield* onProgress("the block circuit")
  const blockProgram = yield* compileBlock(parameters)
  const blockGates = yield* barretenberg.countGates(blockProgram)
  if (blockGates > points) return yield* new BlockTooLarge({ gates: blockGates, setup: folder, points })
  const block = yield* barretenberg.makeKey(blockProgram, verifiers.block)
  yield* onProgress("the merge circuit")
  const merge = yield* Effect.flatMap(
    compileMerge({ block: block.hash }),
    (program) => barretenberg.makeKey(program, verifiers.merge)
  )
  const maxAppended = maxAppendedOf(blockGates)
  const makeAppend = Effect.andThen(
    onProgress("the append circuit"),
    Effect.flatMap(
      compileAppend({ block: block.hash, blocks: maxAppended, parameters }),
      (program) => barretenberg.makeKey(program, verifiers.append)
    )
  )
  const append = maxAppended === 0 ? undefined : yield* makeAppend
  yield* onProgress("the settlement circuit")
  const settle = yield* Effect.flatMap(
    compileSettlement({ block: block.hash, merge: merge.hash, append: append?.hash }, maxHeaders),
    (program) => barretenberg.makeKey(program, verifiers.settle)
  )
  yield* onProgress("the L1 verifier")
  const source = yield* barretenberg.contract(settle)
  const contract = yield* compileGenerated(source, "HonkVerifier")

  const unfinished = `${directory}.${process.pid}`
  const write = async (): Promise<HonkManifest> => {
    await fs.rm(unfinished, { recursive: true, force: true })
    await fs.mkdir(unfinished, { recursive: true })
    const circuit = async (name: keyof HonkManifest["circuits"], { hash, key, program }: Barretenberg.ProvingKey) => ({
      program: await writeKeyFile(unfinished, `${name}.json`, await fs.readFile(program)),
      verifyingKey: await writeKeyFile(unfinished, `${name}.vk`, await fs.readFile(key)),
      keyHash: hash.toHex()
    })
    const manifest: HonkManifest = {
      version: 3,
      system: "ultrahonk",
      developmentOnly: !isCanonical,
      parameters: "program" in parameters ? { program: path.basename(parameters.program) } : parameters,
      blockGates,
      maxHeaders,
      maxAppended,
      circuits: {
        block: await circuit("block", block),
        merge: await circuit("merge", merge),
        ...(append === undefined ? {} : { append: await circuit("append", append) }),
        settle: await circuit("settle", settle)
      },
      verifier: await writeKeyFile(unfinished, "verifier.bin", hexToBytes(contract.bytecode)),
      verifyingKeysHash: keccak256(contract.deployed)
    }
    await fs.writeFile(path.join(unfinished, verifierSourceFile), source)
    await fs.writeFile(path.join(unfinished, manifestFile), encodeHonkManifest(manifest))
    await publishFolder(unfinished, directory)
    return manifest
  }
  return yield* Effect.tryPromise({
    try: write,
    catch: (error) => new KeyFileMissing({ path: directory, reason: String(error) })
  })
}, Effect.scoped)

/**
 * Checks the programs and verifying keys of a proving-key folder against its manifest, and returns their paths and the
 * keys' hashes. The L1 verifier's code is not read.
 */
export const loadHonkKeys = Effect.fn("loadHonkKeys")(function*(directory: string) {
  const manifest = yield* readHonkManifest(directory)
  const { append, block, merge, settle } = manifest.circuits
  const load = Effect.fnUntraced(
    function*({ keyHash, program, verifyingKey }: typeof block, verifier: Barretenberg.Verifier) {
      for (const file of [program, verifyingKey]) yield* readKeyFile(directory, file)
      return {
        program: path.join(directory, program.file),
        verifier,
        key: path.join(directory, verifyingKey.file),
        hash: Buffer.from(keyHash, "hex")
      } satisfies Barretenberg.ProvingKey
    }
  )
  return {
    manifest,
    block: yield* load(block, verifiers.block),
    merge: yield* load(merge, verifiers.merge),
    append: append === undefined ? undefined : yield* load(append, verifiers.append),
    settle: yield* load(settle, verifiers.settle)
  } satisfies HonkKeys
})

/** Folder of keys that are built when they are first needed. */
const builtKeys = path.join(buildFolder, "ultrahonk")

/** Finds the keys for these circuits and this setup in the build folder, or builds them there. Returns their folder. */
export const cachedHonkKeys = Effect.fn("cachedHonkKeys")(
  function*(options: Omit<HonkKeysOptions, "directory" | "maxHeaders">) {
    // The name of the block program is a hash of the rules and the compiler.
    const block = path.basename(yield* compileBlock(options.parameters))
    const parts = yield* Effect.promise(async () => [
      block,
      ...await noirSources(),
      await fs.readFile(findPackageJSON("@aztec/bb.js/platform", import.meta.url)!, "utf8"),
      await fs.readFile(path.join(options.setup, setupFiles.g2), "hex"),
      JSON.stringify([gatesForBlocks, gatesForDigests, maxUsefulAppended, defaultHonkHeaders])
    ])
    const directory = path.join(builtKeys, sha256(Buffer.from(parts.join("\n"))).slice(0, 32))
    yield* onceOnMachine(directory, "proof", buildHonkKeys({ ...options, directory }))
    return directory
  }
)
