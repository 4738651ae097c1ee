// @module-tag realtime
/**
 * Proving-key folders whose manifests state memory. Two proof systems stand for two nodes: they share only the
 * temporary folder.
 */
import { assert, it } from "@effect/vitest"
import { Context, Effect, Fiber, Layer } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { tmpdir, totalmem } from "node:os"
import { join } from "node:path"
import { vi } from "vitest"
import { readRequests, writeStandIn } from "../../../bench/rig/StandIn.ts"
import { scratchFolder } from "../../../src/platform/files/ScratchFolder.ts"
import { reserveMemory } from "../../../src/platform/process/MachineMemory.ts"
import * as CommandProofs from "../../../src/proofs/command/CommandProofs.ts"
import { ProofSystem } from "../../../src/proofs/ProofSystem.ts"
import { ProvingHost } from "../../../src/prover/jobs/ProvingWorker.ts"
import { start } from "../../proofs/command/resident.ts"
import { counterBlocks } from "../../proofs/counter.ts"
import { alice } from "../../proofs/fixture.ts"

const partOfMemory = (part) =>
  Math.floor(part * Math.min(totalmem(), process.constrainedMemory() || Infinity) / 2 ** 20)

/** Other tests on this machine have another temporary folder. */
const ownFolder = Effect.gen(function*() {
  const folder = yield* scratchFolder(tmpdir())
  yield* Effect.acquireRelease(
    Effect.sync(() => vi.stubEnv("TMPDIR", folder)),
    () => Effect.sync(() => vi.unstubAllEnvs())
  )
  return folder
})

/** Starts to reserve a part of the memory. `outcome` tells whether that had to wait. */
const reserving = Effect.fnUntraced(function*(part) {
  const first = Promise.withResolvers()
  const got = Promise.withResolvers()
  const fiber = yield* reserveMemory({
    mebibytes: partOfMemory(part),
    urgent: false,
    onBusy: Effect.sync(() => first.resolve("waits"))
  }).pipe(
    Effect.tap(Effect.sync(() => [first, got].forEach(({ resolve }) => resolve("runs")))),
    Effect.andThen(Effect.never),
    Effect.scoped,
    Effect.forkScoped
  )
  return {
    outcome: yield* Effect.promise(() => first.promise),
    runs: Effect.promise(() => got.promise),
    end: Fiber.interrupt(fiber)
  }
})

it.live("work that fits runs together, and large work keeps its place in the line", () =>
  Effect.gen(function*() {
    yield* ownFolder
    const [first, second, large, small] = yield* Effect.forEach([0.4, 0.4, 2, 0.1], reserving)
    assert.deepStrictEqual([first, second, large, small].map(({ outcome }) => outcome), [
      "runs",
      "runs",
      "waits",
      "waits"
    ])
    yield* Effect.all([first.end, second.end, large.runs, large.end, small.runs])
  }).pipe(Effect.scoped))

it.live("a killed process leaves no reservation", () =>
  Effect.gen(function*() {
    yield* ownFolder
    const script = `
      import { Effect } from "effect"
      import { reserveMemory } from "./src/platform/process/MachineMemory.ts"
      const need = { mebibytes: ${partOfMemory(0.6)}, urgent: false, onBusy: Effect.void }
      Effect.runFork(Effect.scoped(Effect.all([reserveMemory(need), Effect.log("reserved"), Effect.sleep("1 minute")])))`
    const child = spawn(process.execPath, ["--input-type=module", "--eval", script], {
      cwd: join(import.meta.dirname, "../../..")
    })
    yield* Effect.promise(() => once(child.stdout, "data"))
    const next = yield* reserving(0.6)
    child.kill("SIGKILL")
    assert.strictEqual(next.outcome, "waits")
    yield* next.runs
  }).pipe(Effect.scoped))

it.live.each([1, 2])(
  "two commands of protocol %i take turns if their proofs do not fit together",
  (protocol) =>
    Effect.gen(function*() {
      const keys = join(yield* ownFolder, "keys")
      writeStandIn(keys, { protocol, seconds: { prove: 1 }, manifest: { memory: { prove: partOfMemory(0.6) } } })
      const stages = new Set()
      const prove = Effect.fnUntraced(function*(witness) {
        const { proveBlock } = Context.get(yield* Layer.build(CommandProofs.layer({ keys, workers: 1 })), ProofSystem)
        yield* proveBlock(witness, alice, ({ stage }) => Effect.sync(() => stages.add(stage)))
      })
      yield* Effect.forEach(counterBlocks(3n, 1n), prove, { concurrency: 2 })
      const [first, second] = readRequests(keys).filter(({ request }) => request === "prove")
      assert.isAtLeast(second.since, first.until)
      assert.include([...stages], "waiting for memory")
    }).pipe(Effect.scoped)
)

it.live("what an idle command keeps is counted until it ends, and never stops all work", () =>
  Effect.gen(function*() {
    yield* ownFolder
    const command = yield* start()
    command.write("ready", JSON.stringify({ memory: { resident: partOfMemory(0.7) } }))
    yield* command.prove()
    assert.strictEqual(command.starts("prove")[0].memory, partOfMemory(1))
    const [first, second] = yield* Effect.forEach([0.4, 0.4], reserving)
    assert.deepStrictEqual([first.outcome, second.outcome], ["runs", "waits"])
    yield* Effect.andThen(command.resident.release, second.runs)
  }).pipe(Effect.scoped))

it("a host in a container offers the memory of its limit", ({ onTestFinished }) => {
  // A stand-in for the limit of a cgroup, which a test cannot set without rights.
  const limit = vi.spyOn(process, "constrainedMemory").mockReturnValue(2 ** 29)
  onTestFinished(() => limit.mockRestore())
  assert.strictEqual(ProvingHost.defaultValue().memory, 512)
})
