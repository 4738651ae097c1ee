/**
 * Writes a key directory in one piece: it is there whole or not at all.
 */
import { Effect, Schema, type Scope } from "effect"
import fs from "node:fs/promises"
import { createRequire } from "node:module"
import path from "node:path"
import type { CompiledCircuit } from "../circom/CircuitCompiler.ts"
import { type Contribution, encodeManifest, type KeyManifest, writeKeyFile } from "./CircuitManifest.ts"
import { type CircuitName, circuitOptions, type KeyParameters, withoutFolder } from "../circom/CircuitParameters.ts"
import { KeySetupFailed, setupStep } from "./CircuitPowersOfTau.ts"
import { publishFolder } from "../../platform/files/DurableFile.ts"
import { makeFolderSync } from "../../platform/files/Ownership.ts"

/** Keys are never overwritten. Move the file or folder away, or choose another name. */
export class KeysExist extends Schema.TaggedError<KeysExist>()("KeysExist", { path: Schema.String }) {
  override get message() {
    return `${this.path} exists, and keys are never overwritten: move it away, or choose another name.`
  }
}

/** Runs a step of the setup that works on files. */
export const fileStep = <A>(step: string, task: () => Promise<A>): Effect.Effect<A, KeySetupFailed> =>
  Effect.tryPromise({
    try: task,
    catch: (error) => new KeySetupFailed({ step, reason: error instanceof Error ? error.message : String(error) })
  })

/**
 * Makes a temporary folder whose path begins with `prefix`, and its parent if necessary. It is deleted with the scope.
 */
export const scratchFolder = (prefix: string): Effect.Effect<string, KeySetupFailed, Scope.Scope> =>
  Effect.acquireRelease(
    fileStep("making a directory", async () => {
      makeFolderSync(path.dirname(prefix))
      return fs.mkdtemp(prefix)
    }),
    (scratch) => Effect.promise(() => fs.rm(scratch, { recursive: true, force: true }))
  )

/**
 * Makes a temporary folder beside `target`, so that the last step is a rename within one file system. Fails if `target`
 * exists.
 */
export const scratchBeside = Effect.fnUntraced(function*(target: string) {
  const taken = yield* Effect.promise(() => fs.access(target).then(() => true, () => false))
  if (taken) return yield* new KeysExist({ path: target })
  return yield* scratchFolder(`${path.resolve(target)}.building-`)
})

/** The installed version of a package, found from its entry point because some packages hide their package.json. */
const installedVersion = async (name: string): Promise<string> => {
  const require = createRequire(import.meta.url)
  for (let directory = require.resolve.paths(name)!; directory.length > 0; directory = directory.slice(1)) {
    const text = await fs.readFile(path.join(directory[0]!, name, "package.json"), "utf8").catch(() => undefined)
    if (text !== undefined) return (JSON.parse(text) as { readonly version: string }).version
  }
  throw new Error(`${name} is not installed`)
}

/** A circuit whose setup is done. */
export interface FinishedCircuit {
  readonly compiled: CompiledCircuit
  /** Path of the proving key. */
  readonly provingKey: string
  readonly contributions: ReadonlyArray<Contribution>
}

/** Writes the keys of both circuits and their manifest to a new directory. Uses the scratch folder meanwhile. */
export const writeKeyFolder = Effect.fn("writeKeyFolder")(function*(
  { directory, onStage, origin, parameters, scratch, ...circuits }: Readonly<Record<CircuitName, FinishedCircuit>> & {
    readonly directory: string
    readonly scratch: string
    readonly parameters: KeyParameters
    /** What the manifest says of the setup. */
    readonly origin: Pick<KeyManifest, "developmentOnly" | "why" | "powersOfTau" | "ceremony">
    readonly onStage?: (stage: string) => void
  }
): Effect.fn.Return<KeyManifest, KeySetupFailed> {
  const output = path.join(scratch, "keys")
  yield* fileStep("making a directory", () => fs.mkdir(output))
  const write = Effect.fnUntraced(function*({ compiled, contributions, provingKey }: FinishedCircuit) {
    const { name } = compiled
    const step = `${name}: writing`
    onStage?.(step)
    const verifyingKey = yield* setupStep(step, (logger, { zKey }) => zKey.exportVerificationKey(provingKey, logger))
    return yield* fileStep(step, async () => ({
      constraints: compiled.constraints,
      publicInputs: compiled.publicInputs,
      wires: compiled.wires,
      r1csSha256: compiled.r1csSha256,
      provingKey: await writeKeyFile(output, `${name}.zkey.br`, await fs.readFile(provingKey)),
      witnessGenerator: await writeKeyFile(output, `${name}.wasm.br`, await fs.readFile(compiled.wasm)),
      verifyingKey: await writeKeyFile(
        output,
        `${name}.vkey.json`,
        Buffer.from(`${JSON.stringify(verifyingKey, undefined, 2)}\n`)
      ),
      contributions
    }))
  })
  const block = yield* write(circuits.block)
  const ancestry = yield* write(circuits.ancestry)

  return yield* fileStep("writing the manifest", async () => {
    const packages = ["circom2", "circomlib", "snarkjs"]
    const versions = await Promise.all(packages.map(async (name) => [name, await installedVersion(name)] as const))
    const named = withoutFolder(parameters)
    const manifest: KeyManifest = {
      version: 1,
      ...origin,
      circuits: {
        block: { parameters: named.block, ...block },
        ancestry: { parameters: named.ancestry, ...ancestry }
      },
      toolchain: { ...Object.fromEntries(versions), node: process.versions.node },
      rebuild: ["npm ci", `npm run lignum -- keys build --directory keys ${circuitOptions(named)}`]
    }
    await fs.writeFile(path.join(output, "manifest.json"), encodeManifest(manifest))
    await publishFolder(output, path.resolve(directory))
    return manifest
  })
})
