/**
 * The block circuit of a rollup that has other blocks than payments: compiles it, and checks that nodes and L1 can work
 * with it.
 */
import { Effect, Schema, type Scope } from "effect"
import { createReadStream } from "node:fs"
import fs from "node:fs/promises"
import path from "node:path"
import { text } from "node:stream/consumers"
import {
  type CircuitCompileFailed,
  compileCircuit,
  type CompiledCircuit,
  defaultBuildDirectory
} from "../circom/CircuitCompiler.ts"
import { fileStep, scratchFolder } from "./CircuitKeyFolder.ts"
import { type KeyParameters, type OwnProgram, publicInputNames } from "../circom/CircuitParameters.ts"
import type { KeySetupFailed } from "./CircuitPowersOfTau.ts"
import { expectUsableKey, type KeyTooLarge } from "../circom/CircuitSize.ts"
import { inputSizes } from "../circom/WitnessCalculator.ts"

/** The circuit cannot be a rollup's block circuit. */
export class CircuitUnsuitable extends Schema.TaggedError<CircuitUnsuitable>()("CircuitUnsuitable", {
  program: Schema.String,
  reason: Schema.String,
  remedy: Schema.String
}) {
  override get message() {
    return `${this.program} cannot be the block circuit: ${this.reason}. ${this.remedy}`
  }
}

/**
 * Adds the folder of the rollup's own circuit to the parameters of a manifest or a ceremony.
 *
 * @param circuit path of that circuit. It must be given if the keys are for one, and only then.
 */
export const locateCircuit = (
  parameters: KeyParameters,
  circuit: string | undefined
): Effect.Effect<KeyParameters, CircuitUnsuitable> => {
  const { ancestry, block } = parameters
  if ("program" in block) {
    return circuit === undefined
      ? Effect.fail(
        new CircuitUnsuitable({
          program: "lignum's payment circuit",
          reason: `the keys are for ${block.program}`,
          remedy: "Pass that file with --circuit."
        })
      )
      : Effect.succeed({ block: { program: circuit }, ancestry })
  }
  return circuit === undefined
    ? Effect.succeed(parameters)
    : Effect.fail(
      new CircuitUnsuitable({
        program: circuit,
        reason: "the keys are for lignum's payments",
        remedy: "Leave out --circuit."
      })
    )
}

/** Fields of a header, as `circuits/header.circom` lists them. */
const headerFields = 9
const headerInputs = ["parentHeader", "header"] as const

/** Names of the circuit's public signals, in the order in which a proof carries them. */
const publicSignals = async ({ publicInputs, sym }: CompiledCircuit): Promise<ReadonlyArray<string>> => {
  // The table can be larger than memory, and lists them first: `1,1,119,main.parentHash`.
  const beginning = await text(createReadStream(sym!, { end: 2 ** 16 }))
  return beginning.split("\n").slice(0, publicInputs).map((line) => line.slice(line.indexOf(".") + 1))
}

/** Checks a circuit's public signals and header inputs. Returns the first problem with its remedy, or undefined. */
const faultOf = async (circuit: CompiledCircuit): Promise<Pick<CircuitUnsuitable, "reason" | "remedy"> | undefined> => {
  const found = await publicSignals(circuit)
  const due = publicInputNames.block
  const main = `component main {public [${due.join(", ")}]}`
  if (found.join() !== due.join()) {
    return {
      reason: `its public signals are ${found.join(", ") || "none"}, and L1 expects ${due.join(", ")}`,
      remedy: `Declare these inputs first and in this order, write \`${main}\`, and have no outputs.`
    }
  }
  const sizes = inputSizes(await WebAssembly.compile(Uint8Array.from(await fs.readFile(circuit.wasm))), headerInputs)
  const missing = headerInputs.find((_, index) => sizes[index] !== headerFields)
  return missing &&
    {
      reason: `it has no input ${missing}[${headerFields}], which every node sets`,
      remedy: `Declare \`signal input ${missing}[HEADER_FIELDS()]\`.`
    }
}

/** Compiles a rollup's own block circuit. Refuses one that could not prove blocks, before time goes into its keys. */
export const compileOwnCircuit = Effect.fn("compileOwnCircuit")(function*(
  { program }: OwnProgram,
  onLine: (line: string) => void
): Effect.fn.Return<
  CompiledCircuit,
  CircuitCompileFailed | CircuitUnsuitable | KeySetupFailed | KeyTooLarge,
  Scope.Scope
> {
  const directory = yield* scratchFolder(path.join(defaultBuildDirectory, "own-"))
  const circuit = yield* compileCircuit({ name: "block", program, directory, sym: true, onLine })
  yield* expectUsableKey(program, circuit)
  const fault = yield* fileStep(`reading the compiled ${program}`, () => faultOf(circuit))
  if (fault !== undefined) return yield* new CircuitUnsuitable({ program, ...fault })
  return circuit
})
