import { assert, describe, it } from "@effect/vitest"
import { Effect, Result } from "effect"
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { blockInput } from "../../../src/proofs/circom/CircuitInputs.ts"
import { makeBlockProver } from "../../../src/proofs/honk/HonkProver.ts"
import { compileBlock } from "../../../src/proofs/honk/NoirCompiler.ts"
import { counterBlocks, counterRules } from "../counter.ts"
import { alice } from "../fixture.ts"

const rules = readFileSync(counterRules.program, "utf8")

/** Why the compiler refuses rules, which may have a module `tree`. */
const refusal = Effect.fnUntraced(function*(text: string, tree = "") {
  const folder = yield* Effect.acquireRelease(
    Effect.sync(() => mkdtempSync(join(tmpdir(), "lignum-rules-"))),
    (folder) => Effect.sync(() => rmSync(folder, { recursive: true }))
  )
  const program = join(folder, "counting.nr")
  writeFileSync(program, text)
  mkdirSync(join(folder, "counting"))
  writeFileSync(join(folder, "counting", "tree.nr"), tree)
  const { message } = yield* Effect.flip(compileBlock({ program }, join(folder, "build")))
  return message.replaceAll(`${folder}/`, "")
}, Effect.scoped)

describe("a rollup's own rules", () => {
  it.live("prove the rollup's blocks, and no others", () =>
    Effect.gen(function*() {
      const { prove, verify, witness } = yield* makeBlockProver(counterRules)
      const { header, parent } = counterBlocks(3n, 4n)[1]!
      const witnessOf = (data: BlockWitness["data"]) =>
        witness(Result.getOrThrow(blockInput(new BlockWitness({ parent, header, data }), alice)))
      const proof = yield* prove(yield* witnessOf({ counter: 3, increments: 4 }))
      assert.isTrue(
        yield* verify([
          BigInt(parent.hash),
          BigInt(header.hash),
          BigInt(alice),
          header.proverFees,
          header.proverGasUsed
        ], proof)
      )
      assert.match(
        (yield* Effect.flip(witnessOf({ counter: 3, increments: 5 }))).reason,
        /the state after does not match/
      )
      assert.match((yield* Effect.flip(witnessOf({ counter: 3 }))).reason, /increments/)
    }).pipe(Effect.scoped))

  it.live("are refused with the file and line of an error", () =>
    Effect.gen(function*() {
      assert.match(
        yield* refusal(`mod tree;\n${rules}`, "// größer\nfn grow() -> Field { seed }"),
        /^counting\/tree\.nr:2: cannot find `seed`/m
      )
      assert.match(yield* refusal(`mod leaf;\n${rules}`), /counting\/leaf\.nr: the file or folder does not exist/)
    }))

  it.live("are refused if no block can keep them, or a prover could choose a value", () =>
    Effect.gen(function*() {
      const checking = (more: string) => rules.replace("pub fn check(self) {", `$& ${more}`)
      assert.match(
        yield* refusal(checking(`assert(1 == 2, "never");`)),
        /^counting\.nr:19: this never holds, so no block could be proven: never$/m
      )
      const half = "unconstrained fn half(x: Field) -> Field { x / 2 }"
      assert.match(
        yield* refusal(`${checking("assert(unsafe { half(self.counter) } != 7);")}\n${half}`),
        /^counting\.nr:19: no constraint ties this value to the inputs, so provers could choose it$/m
      )
    }))

  it.live("are refused if they lack what every block has", () =>
    Effect.gen(function*() {
      assert.match(
        yield* refusal(rules.replace("fn check", "fn verify")),
        /^counting\.nr needs a `pub struct Block` .* `pub fn check\(self\)`: No method named 'check'/m
      )
    }))
})
