/** Circuits with the public inputs of the real ones and a single constraint, so that a whole setup takes seconds. */
import { Context } from "effect"
import { MainProgram } from "../../../src/proofs/circom/CircuitCompiler.ts"
import { type CircuitName, publicInputNames } from "../../../src/proofs/circom/CircuitParameters.ts"

const program = (factor: number) => (name: CircuitName): string => {
  const inputs = publicInputNames[name]
  return [
    "pragma circom 2.1.6;",
    "template Small() {",
    ...inputs.map((input) => `  signal input ${input};`),
    "  signal product;",
    `  product <== ${factor} * ${inputs[0]} * ${inputs[1]};`,
    "}",
    `component main {public [${inputs.join(", ")}]} = Small();`,
    ""
  ].join("\n")
}

/** Makes commands use the small circuits. */
export const smallCircuits: Context.Context<never> = Context.make(MainProgram, program(1))
/** The same with another constraint, as in a checkout of other sources. */
export const otherCircuits: Context.Context<never> = Context.make(MainProgram, program(2))

/** Powers of tau that are enough for them. */
export const smallPower = 4

/** A rollup's own circuit with a single constraint, as small as the others. */
export const ownCircuit = (
  equation: string,
  inputs: ReadonlyArray<string> = [...publicInputNames.block, "parentHeader[9]", "header[9]"],
  publicInputs: ReadonlyArray<string> = publicInputNames.block
): string =>
  [
    "pragma circom 2.1.6;",
    "template Own() {",
    ...inputs.map((input) => `  signal input ${input};`),
    `  ${equation}`,
    "}",
    `component main {public [${publicInputs.join(", ")}]} = Own();`,
    ""
  ].join("\n")
