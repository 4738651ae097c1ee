/** SP1's program `evm`, compiled natively, behind the code by which nodes and validators complete a witness. */
import { Effect, Stream } from "effect"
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
  const program = yield* Effect.acquireRelease(Effect.sync(() => converseWith(buildJudge())), ({ end }) => Effect.sync(end))
  const file = join(yield* scratchFolder(tmpdir()), "parts")
  const readParts = () => readFileSync(file, "utf8").split("\n").slice(0, -1)

  /** `rules` has `genesis`, and perhaps `allowWithdrawals`. */
  const ask = (rules, batch?) => Effect.promise(() => program.ask({ ...rules, genesis: JSON.stringify(rules.genesis), batch }))

  /** Returns `hash` or `invalid`, and the number of parts that the source's witness lacked. */
  const prove = Effect.fnUntraced(function*(rules, source, height) {
    const { hash: parentHash, stateRoot: parentRoot } = yield* source.block(height - 1)
    const witness = Buffer.concat(yield* Stream.runCollect(source.witness([yield* source.block(height)]))).toString()
    const attempt = () => ask(rules, { parentHash, parentRoot, witness, parts: readParts() })
    const answer = yield* askWithParts({ header: { number: height }, data: { source: "evm" } }, file, attempt, () => Effect.void).pipe(
      Effect.provideService(WitnessParts, partsFrom({ witnessParts: partFinder(source.part) }))
    )
    return { ...answer, parts: readParts().length }
  })
  return { ask, prove }
})
