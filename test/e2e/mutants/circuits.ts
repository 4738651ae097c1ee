/**
 * Mutants of the circuits: a value computed but not constrained, an equation left out, a range one bit wider.
 *
 * A mutant dies by the degrees of freedom, by a public input that no constraint holds, so that it could be exchanged in
 * a finished proof, or by the tests of behaviour: a witness that it takes and the circuits refuse, or the other way
 * round. Hashes and counts of the committed circuits are not compared, because every edit changes them.
 */
import { spawnSync } from "node:child_process"
import fs from "node:fs"
import os from "node:os"
import path from "node:path"
import { fileURLToPath } from "node:url"
import { circuitsDirectory } from "../../../src/proofs/circom/CircuitCompiler.ts"
import {
  type CircuitParameters,
  type CircuitName,
  devnetParameters,
  mainProgram,
  publicInputNames
} from "../../../src/proofs/circom/CircuitParameters.ts"
import { degreesOfFreedom, readConstraintSystem } from "../../proofs/circuits/ConstraintSystem.ts"
import { compileHere } from "./circom.ts"
import type { Kind, Mutant } from "./Kind.ts"

interface CircuitMutant extends Mutant {
  readonly file: string
  readonly source: string
}

/**
 * Private inputs of a block that one component alone uses. Unconstrained, the component's own signal takes the place of
 * the input, which was as free.
 */
const handedOn = [
  "from",
  "to",
  "toOwner",
  "amount",
  "maxProverFee",
  "nonce",
  "publicKey",
  "signatureR8",
  "signatureS",
  "senderBalance",
  "senderSiblings",
  "recipientCreated",
  "recipientBalance",
  "recipientNonce",
  "recipientSiblings"
].map((input) => `block.circom: transfer[i].${input} <== ${input}[i]; as <--`).concat([
  "transfer.circom: signature.S <== signatureS; as <--",
  "transfer.circom: senderUpdate.siblings <== senderSiblings; as <--",
  "transfer.circom: recipientUpdate.siblings <== recipientSiblings; as <--"
])

/** Why no witness can tell some mutants from the circuits, by the name that they have without the line. */
const equivalent: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    handedOn.map((
      name
    ) => [name, "a private input that is used nowhere else; the component's own signal takes its place"])
  ),
  "transfer.circom: component feeWithinCap = Num2Bits(96) one bit wider":
    "cap and fee are below 2^96, so their difference is either below 2^96 or far beyond 97 bits"
}

const files: ReadonlyArray<string> = fs.readdirSync(circuitsDirectory).filter((file) =>
  file.endsWith(".circom") && file !== "poseidon2_constants.circom"
)
const read = (file: string) => fs.readFileSync(path.join(circuitsDirectory, file), "utf8")

/** The text with comments blanked out, so that places stay where they are. */
const codeOf = (source: string): string => source.replaceAll(/\/\/.*/g, (comment) => " ".repeat(comment.length))

const mutantsOf = (file: string): ReadonlyArray<CircuitMutant> => {
  const source = read(file)
  const code = codeOf(source)
  return [...code.matchAll(/<==|===|Num2Bits\(([^;]+)\);/g)].map((match) => {
    const [found, width] = match
    const start = Math.max(...[";", "{", "}"].map((mark) => code.lastIndexOf(mark, match.index))) + 1
    const end = code.indexOf(";", match.index) + 1
    const statement = code.slice(start, end).trim().replaceAll(/\s+/g, " ")
    const replace = (from: number, to: number, text: string) => source.slice(0, from) + text + source.slice(to)
    const [what, mutated] = found === "<=="
      ? [`${statement} as <--`, replace(match.index, match.index + 3, "<--")]
      : found === "==="
      ? [`${statement} left out`, replace(start, end, code.slice(start, end).replaceAll(/\S/g, " "))]
      : [`${statement.slice(0, -1)} one bit wider`, replace(match.index, end, `Num2Bits(${width} + 1);`)]
    const line = source.slice(0, match.index).split("\n").length
    const reason = equivalent[`${file}: ${what}`]
    return {
      file,
      source: mutated,
      name: `${file}:${line}: ${what}`,
      ...(reason === undefined ? {} : { equivalent: reason })
    }
  })
}

/** A folder with the circuits, one of them exchanged, and a main program. */
const withFolder = async <A>(mutant: CircuitMutant | undefined, use: (folder: string) => Promise<A>): Promise<A> => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "lignum-mutant-"))
  try {
    for (const file of fs.readdirSync(circuitsDirectory).filter((name) => name.endsWith(".circom"))) {
      fs.writeFileSync(path.join(folder, file), file === mutant?.file ? mutant.source : read(file))
    }
    return await use(folder)
  } finally {
    fs.rmSync(folder, { recursive: true })
  }
}

const main = (folder: string, name: CircuitName, parameters: CircuitParameters) =>
  fs.writeFileSync(path.join(folder, "main.circom"), mainProgram(name, parameters[name]))

const ofBlock = files.filter((file) => file !== "ancestry.circom")
const ofAncestry = ["ancestry.circom", "header.circom", "poseidon2.circom"]

/** Small sizes that together use every line of the circuits, the cheapest first. */
const sizes = [
  { name: "ancestry", slots: 1, files: ofAncestry },
  { name: "block", slots: 1, files: ofBlock },
  { name: "block", slots: 2, files: ofBlock },
  { name: "block", slots: 8, files: ofBlock }
] as const
const parametersOf = ({ slots }: (typeof sizes)[number]): CircuitParameters => ({
  block: { ...devnetParameters.block, slots, depth: 2 },
  ancestry: { maxHeaders: 2 }
})

/**
 * Stands for circomlib's signature verifier where degrees of freedom are counted: most of a small circuit's constraints
 * would be its own, and no mutant touches them. It holds every input by one constraint. The tests of behaviour have the
 * real one.
 */
const signatureStandIn = `pragma circom 2.1.6;
template EdDSAPoseidonVerifier() {
    signal input enabled; signal input Ax; signal input Ay; signal input S; signal input R8x; signal input R8y; signal input M;
    enabled * (Ax + 2 * Ay + 3 * S + 4 * R8x + 5 * R8y + 6 * M) === 0;
}
`

interface Freedom {
  readonly degrees: number
  /** Public inputs that are in no constraint. */
  readonly loose: number
}

const freedomOf = (mutant: CircuitMutant | undefined, size: (typeof sizes)[number]): Promise<Freedom> =>
  withFolder(mutant, async (folder) => {
    main(folder, size.name, parametersOf(size))
    fs.writeFileSync(path.join(folder, "signature.circom"), signatureStandIn)
    const transfer = path.join(folder, "transfer.circom")
    fs.writeFileSync(
      transfer,
      fs.readFileSync(transfer, "utf8").replace("circomlib/circuits/eddsaposeidon.circom", "signature.circom")
    )
    const { constraints, labels } = readConstraintSystem(await compileHere(folder))
    const held = new Set(constraints.flatMap(({ a, b, c }) => [...a.wires, ...b.wires, ...c.wires]))
    return {
      degrees: degreesOfFreedom({ constraints: constraints.length, wires: labels.length }),
      loose: publicInputNames[size.name].filter((_, input) => !held.has(input + 1)).length
    }
  })

const known = new Map<(typeof sizes)[number], Promise<Freedom>>()
const freedomOfCircuits = (size: (typeof sizes)[number]): Promise<Freedom> => {
  const freedom = known.get(size) ?? freedomOf(undefined, size)
  known.set(size, freedom)
  return freedom
}

const behaviour = [
  { name: "ancestry", files: ofAncestry, tests: ["Ancestry"] },
  { name: "block", files: ofBlock, tests: ["BlockRefusal.slow", "Block.slow"] }
] as const

const root = fileURLToPath(new URL("../../..", import.meta.url))

/** Runs the tests of behaviour on a mutant of the devnet's circuits, up to the first that fails. */
const failingTest = (mutant: CircuitMutant): Promise<string | undefined> =>
  withFolder(mutant, async (folder) => {
    for (const { name, tests } of behaviour.filter(({ files }) => files.includes(mutant.file))) {
      main(folder, name, devnetParameters)
      await compileHere(folder, { wasm: true })
      fs.renameSync(path.join(folder, "main_js", "main.wasm"), path.join(folder, `${name}.wasm`))
      const { status, stderr, stdout } = spawnSync(
        process.execPath,
        [
          path.join(root, "node_modules", "vitest", "vitest.mjs"),
          "run",
          "--bail=1",
          ...tests.map((test) => `test/proofs/circuits/${test}.test.ts`)
        ],
        { cwd: root, encoding: "utf8", env: { ...process.env, LIGNUM_TEST_CIRCUITS: folder, NO_COLOR: "1" } }
      )
      if (status === 0) continue
      const failed = / FAIL +(.*)/.exec(stdout + stderr)?.[1]
      if (failed === undefined) throw new Error(`the tests of behaviour do not run:\n${stdout}${stderr}`)
      return failed
    }
    return undefined
  })

export const circuits: Kind<CircuitMutant> = {
  mutants: () => files.flatMap(mutantsOf),
  atOnce: 1,
  judge: async (mutant) => {
    for (const size of sizes.filter(({ files }) => files.includes(mutant.file))) {
      const expected = await freedomOfCircuits(size)
      const found = await freedomOf(mutant, size).catch((error: unknown) => String(error))
      if (typeof found === "string")
        return /error\[T\d+\]/.test(found) ? "circom refuses it" : Promise.reject(new Error(found))
      if (found.degrees > expected.degrees) return `${found.degrees} degrees of freedom instead of ${expected.degrees}`
      if (found.loose > expected.loose) return "a public input that can be exchanged"
    }
    // The tests of behaviour take most of a minute, and there is nothing for them to find.
    return mutant.equivalent === undefined ? failingTest(mutant) : undefined
  }
}
