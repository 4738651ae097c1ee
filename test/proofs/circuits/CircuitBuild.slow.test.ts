import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import fs from "node:fs/promises"
import os from "node:os"
import path from "node:path"
import { compileSized } from "../../../src/proofs/circom/CircuitCompiler.ts"
import { devnetParameters } from "../../../src/proofs/circom/CircuitParameters.ts"
import { smallCircuits } from "./smallCircuits.ts"

it.live("a circuit is compiled once from the same sources, and again if a file is damaged", () =>
  Effect.gen(function*() {
    const directory = yield* Effect.acquireRelease(
      Effect.promise(() => fs.mkdtemp(path.join(os.tmpdir(), "lignum-circuits-"))),
      (scratch) => Effect.promise(() => fs.rm(scratch, { recursive: true }))
    )
    const compile = Effect.gen(function*() {
      const lines: Array<string> = []
      const circuit = yield* compileSized("ancestry", devnetParameters.ancestry, {
        directory,
        onLine: (line) => lines.push(line)
      })
      return { circuit, ran: lines.length > 0 }
    })
    const first = yield* compile
    assert.isTrue(first.ran)
    assert.deepStrictEqual(yield* compile, { circuit: first.circuit, ran: false })
    yield* Effect.promise(() => fs.appendFile(first.circuit.r1cs, "x"))
    assert.deepStrictEqual(yield* compile, first)
  }).pipe(Effect.provide(smallCircuits)))

it.live("the devnet's circuits compile to what their keys were made for", () =>
  Effect.gen(function*() {
    // Later tests find them in the build folder, with the names of their wires.
    const { constraints } = yield* compileSized("block", devnetParameters.block, { sym: true })
    assert.isAtMost(constraints, 23_000)
    yield* compileSized("ancestry", devnetParameters.ancestry, { sym: true })
  }))
