/**
 * Computes witnesses with the committed witness generators, and tells which line of circom refused one.
 *
 * `LIGNUM_TEST_CIRCUITS` names a folder with other circuits and their generators, so that the same tests judge mutants.
 */
import { Effect } from "effect"
import fs from "node:fs"
import path from "node:path"
import { circuitsDirectory } from "../../../src/proofs/circom/CircuitCompiler.ts"
import { devnetKeysDirectory, readKeyFile, readManifest } from "../../../src/proofs/keys/CircuitManifest.ts"
import type { CircuitName } from "../../../src/proofs/circom/CircuitParameters.ts"
import { devnetParameters } from "../../../src/proofs/circom/CircuitParameters.ts"
import { compileBlock } from "../../../src/proofs/honk/NoirCompiler.ts"
import { noirBlockInput } from "../../../src/proofs/honk/NoirInputs.ts"
import { loadProgram } from "../../../src/proofs/honk/NoirProgram.ts"
import { calculateWitness, type CircuitInput } from "../../../src/proofs/circom/WitnessCalculator.ts"

const mutant = process.env["LIGNUM_TEST_CIRCUITS"]

const loadGenerator = (name: CircuitName): Promise<Uint8Array> =>
  mutant !== undefined ? fs.promises.readFile(path.join(mutant, `${name}.wasm`)) : Effect.runPromise(
    Effect.flatMap(
      readManifest(devnetKeysDirectory),
      ({ circuits }) => readKeyFile(devnetKeysDirectory, circuits[name].witnessGenerator)
    )
  )

/** Compiled generators, by their names or bytes. */
const modules = new Map<CircuitName | Uint8Array, Promise<WebAssembly.Module>>()

/** The witness in snarkjs' format. Rejects if the generator finds a broken constraint. */
export const computeWitness = async (
  generator: CircuitName | Uint8Array,
  inputs: CircuitInput
): Promise<Uint8Array> => {
  const known = modules.get(generator)
  const module = known ??
    Promise.resolve(typeof generator === "string" ? loadGenerator(generator) : generator).then((bytes) =>
      WebAssembly.compile(Uint8Array.from(bytes))
    )
  modules.set(generator, module)
  return calculateWitness(await module, inputs)
}

const libraries = [
  mutant ?? circuitsDirectory,
  ...["../node_modules/circomlib/circuits", "../examples/bridge"].map((folder) => path.join(circuitsDirectory, folder))
]
const sourceOf = new Map<string, ReadonlyArray<string>>()
for (const library of libraries) {
  for (const file of fs.readdirSync(library).filter((name) => name.endsWith(".circom"))) {
    const lines = fs.readFileSync(path.join(library, file), "utf8").split("\n")
    for (const [, template] of lines.join("\n").matchAll(/^template (\w+)/gm)) {
      if (!sourceOf.has(template!)) sourceOf.set(template!, lines)
    }
  }
}

/**
 * The circom lines at which a witness was refused, innermost first: the broken constraint, then the lines of the
 * templates around it that handed it its inputs. Throws where the witness was accepted.
 */
export const refusal = async (
  generator: CircuitName | Uint8Array,
  inputs: CircuitInput
): Promise<ReadonlyArray<string>> => {
  const error: unknown = await computeWitness(generator, inputs).then(() => undefined, (error: unknown) => error)
  if (error === undefined) throw new Error("the circuit accepted a witness that it must refuse")
  const trace = [...String(error).matchAll(/template (\w+)_\d+ line: (\d+)/g)]
  if (trace.length === 0) throw error
  return trace.map(([, template, line]) => sourceOf.get(template!)![Number(line) - 1]!.trim())
}

let noir: Promise<ReturnType<typeof loadProgram>> | undefined

/** Why the Noir circuit refuses a block with these inputs of the circom circuit; undefined if it accepts the block. */
export const noirRefusal = async (inputs: CircuitInput): Promise<string | undefined> => {
  const execute = await (noir ??= Effect.runPromise(compileBlock(devnetParameters.block)).then(loadProgram))
  return execute(noirBlockInput(inputs)).then(() => undefined, (error: unknown) => String(error))
}
