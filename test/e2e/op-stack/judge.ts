/** SP1's program `op-evm`, compiled natively, behind the example's source and the code that completes a witness. */
import { Effect, Stream } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { askWithParts, WitnessParts } from "../../../src/proofs/command/MissingParts.ts"
import { partsFrom } from "../../../src/prover/witnesses/LedgerParts.ts"
import { openSource } from "../../../src/rollup/sources/openSource.ts"
import { partFinder } from "../../../src/rollup/validator/PartServer.ts"
import { buildJudge } from "../evm/builds.ts"
import { converseWith } from "../evm/lines.ts"
import { temporaryFolder } from "../examples/guideShell.ts"
import { example } from "./tools.ts"

export const commandAt = (urls) => `"${process.execPath}" "${example}/source.ts" ${urls.join(" ")}`

export const sourceAt = (urls) => openSource({ kind: "command", inbox: true }, commandAt(urls))

export const witnessOf = Effect.fnUntraced(function*(source, from, to) {
  const ends = yield* Effect.forEach([from, to], source.block)
  return Buffer.concat(yield* Stream.runCollect(source.witness(ends)))
})

export const startJudge = Effect.gen(function*() {
  const start = Effect.sync(() => converseWith(buildJudge("op-evm-dry-run", "op-judge")))
  const program = yield* Effect.acquireRelease(start, ({ end }) => Effect.sync(end))
  const file = join(yield* temporaryFolder, "parts")
  const readParts = () => readFileSync(file, "utf8").split("\n").slice(0, -1)

  /** Without `parts`, no dry run comes before the program. */
  const ask = (files, parent = undefined, witness = undefined, parts = undefined, leaf = undefined) => {
    const batch = parent &&
      { parentHash: parent.hash, parentRoot: parent.stateRoot, witness: `0x${witness.toString("hex")}`, parts, leaf }
    return Effect.promise(() => program.ask({ ...files, batch }))
  }

  /** Returns the program's answer, and the parts that the witness has lacked. With `leaf`, it checks those headers. */
  const prove = Effect.fnUntraced(function*(files, source, from, witness, leaf = undefined) {
    const parent = yield* source.block(from - 1)
    const attempt = () => ask(files, parent, witness, readParts(), leaf)
    const answer = yield* askWithParts(
      { header: { number: from }, data: { source: "command" } },
      file,
      attempt,
      () => Effect.void
    ).pipe(
      Effect.provideService(WitnessParts, partsFrom({ witnessParts: (_, hashes) => find(source, hashes) }))
    )
    return { answer, lacked: readParts() }
  })
  return { ask, prove }
})

const find = (source, hashes) => partFinder(source.part)({ address: "" }, hashes)
