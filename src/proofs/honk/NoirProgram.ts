/**
 * Executes a compiled Noir program.
 */
import { Noir } from "@noir-lang/noir_js"
import type { AbiType, CompiledCircuit } from "@noir-lang/types"
import { readFileSync } from "node:fs"
import type { NoirInput, NoirValue } from "./NoirInputs.ts"

/** The value 0 of a type. */
const zeroOf = (type: AbiType): NoirValue => {
  switch (type.kind) {
    case "array":
      return Array.from({ length: type.length }, () => zeroOf(type.type))
    case "struct":
      return Object.fromEntries(type.fields.map((field) => [field.name, zeroOf(field.type)]))
    default:
      return "0"
  }
}

/** Pads every array in a value with zeros, up to the length that its type declares. */
const fill = (type: AbiType, value: NoirValue): NoirValue => {
  if (typeof value === "string") return value
  if (Array.isArray(value)) {
    const items = value as ReadonlyArray<NoirValue>
    return type.kind === "array"
      ? [
        ...items.map((item) => fill(type.type, item)),
        ...Array.from({ length: Math.max(0, type.length - items.length) }, () => zeroOf(type.type))
      ]
      : value
  }
  const types = new Map(type.kind === "struct" ? type.fields.map((field) => [field.name, field.type]) : [])
  return Object.fromEntries(
    Object.entries(value).map(([name, field]) => [name, types.has(name) ? fill(types.get(name)!, field) : field])
  )
}

/** Loads a compiled program. Its function returns the witness, and throws if the inputs break a rule. */
export const loadProgram = (file: string): (input: NoirInput) => Promise<Uint8Array> => {
  const program = JSON.parse(readFileSync(file, "utf8")) as CompiledCircuit
  const noir = new Noir(program)
  const inputs: AbiType = { kind: "struct", path: "", fields: program.abi.parameters }
  return async (input) => (await noir.execute(fill(inputs, input) as Parameters<Noir["execute"]>[0])).witness
}
