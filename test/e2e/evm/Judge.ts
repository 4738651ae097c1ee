/** SP1's program `evm`, compiled natively, behind the code by which nodes and validators complete a witness. */
import { Array, Effect, Stream } from "effect"
import { readFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { scratchFolder } from "../../../src/platform/files/ScratchFolder.ts"
import { askWithParts, WitnessParts } from "../../../src/proofs/command/MissingParts.ts"
import { partsFrom } from "../../../src/prover/witnesses/LedgerParts.ts"
import { partFinder } from "../../../src/rollup/validator/PartServer.ts"
import { buildJudge } from "./builds.ts"
import { converseWith } from "./lines.ts"

export const startJudge = Effect.gen(function*() {
  const program = yield* Effect.acquireRelease(
    Effect.sync(() => converseWith(buildJudge())),
    ({ end }) => Effect.sync(end)
  )
  const file = join(yield* scratchFolder(tmpdir()), "parts")
  const readParts = () => readFileSync(file, "utf8").split("\n").slice(0, -1)

  /** `rules` has `genesis`, and perhaps `allowWithdrawals`. */
  const ask = (rules, batch?) =>
    Effect.promise(() => program.ask({ ...rules, genesis: JSON.stringify(rules.genesis), batch }))

  const proveBlocks = Effect.fnUntraced(function*(rules, source, from, to, leaf) {
    const { hash: parentHash, stateRoot: parentRoot } = yield* source.block(from - 1)
    const blocks = yield* Effect.forEach(Array.range(from, to), source.block)
    const witness = Buffer.concat(yield* Stream.runCollect(source.witness(blocks))).toString()
    const attempt = () => ask(rules, { parentHash, parentRoot, witness, parts: readParts(), leaf })
    const answer = yield* askWithParts(
      { header: { number: from }, data: { source: "evm" } },
      file,
      attempt,
      () => Effect.void
    ).pipe(
      Effect.provideService(
        WitnessParts,
        partsFrom({ witnessParts: (_, hashes) => partFinder(source.part)({ address: "" }, hashes) })
      )
    )
    return { ...answer, parts: readParts().length }
  })
  return {
    ask,
    /** Returns `hash` or `invalid`, and the number of parts that the source's witness lacked. */
    prove: (rules, source, from, to = from) => proveBlocks(rules, source, from, to),
    /** Returns `accepted` or `invalid` for a validator's batch, in a rollup that allows a surcharge. */
    proveLeaf: (rules, source, parent, { header, height }) =>
      proveBlocks(rules, source, parent.height + 1, height, { parent: parent.header, header })
  }
})
