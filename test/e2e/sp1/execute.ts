/** Runs a batch in SP1's VM without proving it. */
import { Effect, Stream } from "effect"
import assert from "node:assert/strict"
import { execFile } from "node:child_process"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { askWithParts, WitnessParts } from "../../../src/proofs/command/MissingParts.ts"
import { partsFrom } from "../../../src/prover/witnesses/LedgerParts.ts"
import { partFinder } from "../../../src/rollup/validator/PartServer.ts"
import { temporaryFolder } from "../examples/guideShell.ts"
import { childOf, genesis } from "./headers.ts"

/** Returns `cycles` and `proverGas` if the program accepts the witness, and always what it has printed as `said`. */
export const execute = (keys, witness) => {
  const file = join(keys, "..", "request.json")
  writeFileSync(file, JSON.stringify(witness))
  return new Promise((resolve) => {
    execFile(
      "lignum-sp1",
      ["execute", keys, file],
      (error, stdout, said) => resolve({ ...error ? {} : JSON.parse(stdout), said })
    )
  })
}

/** Fails unless the program reaches the last block's hash. Fetches missing parts as a node does. */
export const executeBlocks = Effect.fnUntraced(function*({ keys, kind, source }, from, to) {
  const [before, ...blocks] = yield* Effect.forEach(
    Array.from({ length: to - from + 2 }, (_, i) => from - 1 + i),
    source.block
  )
  const { hash, inbox, stateRoot } = blocks.at(-1)
  const gas = Number(blocks.reduce((sum, block) => sum + block.gas, 0n))
  const parent = genesis(before.stateRoot, before.hash)
  const header = { ...childOf(parent, { gas, stateRoot, transactionsRoot: hash }), ...inbox && { inbox } }
  const folder = yield* temporaryFolder
  const file = join(folder, "witness")
  writeFileSync(file, Buffer.concat(yield* Stream.runCollect(source.witness(blocks))))
  const attempt = (witness) =>
    Effect.map(Effect.promise(() => execute(keys, witness)), (run) => {
      return run.said.startsWith("lignum-sp1: the witness lacks") ? { missing: run.said.match(/0x\w{64}/g) } : run
    })
  const witnessParts = (_, hashes) => partFinder(source.part)({ address: "" }, hashes)
  const run = yield* askWithParts(
    { parent, header, data: { source: kind }, file },
    join(folder, "parts"),
    attempt,
    () => Effect.void
  ).pipe(
    Effect.provideService(WitnessParts, partsFrom({ witnessParts }))
  )
  assert.ok(run.cycles, `blocks ${from} to ${to}: ${run.said}`)
  return { ...run, gas }
}, Effect.scoped)
