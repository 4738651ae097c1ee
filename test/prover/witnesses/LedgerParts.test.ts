import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { keccak256, toHex } from "viem/utils"
import { failover } from "../../../src/chains/ledger/Failover.ts"
import { runVirtual } from "../../../src/laboratory/VirtualTime.ts"
import { scratchFolder } from "../../../src/platform/files/ScratchFolder.ts"
import { askWithParts, WitnessParts } from "../../../src/proofs/command/MissingParts.ts"
import { partsFrom } from "../../../src/prover/witnesses/LedgerParts.ts"

const parts = Array.from({ length: 250 }, (_, i) => toHex(i, { size: 2 }))
const hashes = parts.map((part) => keccak256(part))
const header = { number: 7 }

const honest = {
  witnessParts: (_, asked) => Effect.succeed(asked.slice(0, 60).map((hash) => parts[hashes.indexOf(hash)]))
}
const wrong = { name: "wrong", witnessParts: () => Effect.succeed(["0xbad0"]) }

/** `command` gets the parts so far, or undefined if it may not ask for any. */
const prove = Effect.fnUntraced(function*(data, command, onProgress = () => Effect.void) {
  const ask = (witness) =>
    Effect.sync(() => command(witness.parts && readFileSync(witness.parts, "utf8").split("\n").slice(0, -1)))
  return yield* askWithParts({ header, data }, join(yield* scratchFolder(tmpdir()), "parts"), ask, onProgress)
}, Effect.provideService(WitnessParts, partsFrom(failover([wrong, honest]))))

it.live("a command gets all that it misses, round after round, and nothing with another hash", () =>
  Effect.gen(function*() {
    const given = []
    const stages = new Set()
    const answer = yield* prove({ source: "command" }, (known) => {
      given.push(known)
      return known.length < 250 ? { missing: hashes.slice(known.length, known.length + 200) } : { done: true }
    }, ({ stage }) => Effect.sync(() => stages.add(stage)))
    assert.strictEqual(stages.size, 5, "each answer counts as progress, so that the node reports no stall")
    assert.deepStrictEqual(answer, { done: true })
    assert.deepStrictEqual(given, [[], parts.slice(0, 200), parts])
  }))

it.live("a command that keeps missing a part which it has fails, and another ledger's command gets no parts", () =>
  Effect.gen(function*() {
    assert.include(
      (yield* Effect.flip(prove({ source: "evm" }, () => ({ missing: [hashes[0]] })))).message,
      "named no part"
    )
    assert.deepStrictEqual(yield* prove("0x01", (known) => ({ known })), { known: undefined })
  }))

it("a part that no server has fails the attempt, and blames the ledger", async () => {
  const failure = await Effect.runPromise(
    await runVirtual(Effect.flip(partsFrom(wrong)(header, hashes)), { seed: "parts" })
  )
  assert.include(failure, { retry: true, byLedger: true })
  assert.include(failure.reason, "lignum check source")
})

it.effect("a server that sends one part at a time goes last", () =>
  Effect.gen(function*() {
    const stingy = { witnessParts: (number, asked) => honest.witnessParts(number, asked.slice(0, 1)) }
    const fetching = partsFrom(failover([stingy, honest]))(header, hashes.slice(0, 50))
    assert.deepStrictEqual((yield* Effect.replicateEffect(fetching, 3)).map(({ size }) => size), [1, 50, 50])
  }))
