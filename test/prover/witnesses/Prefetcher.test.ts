import { expect, it } from "@effect/vitest"
import { Clock, Effect, Fiber, Queue, Stream } from "effect"
import { nextBlockOf } from "../../../src/domain/planning/NextBlock.ts"
import { runVirtual } from "../../../src/laboratory/VirtualTime.ts"
import { Prefetcher } from "../../../src/prover/witnesses/Prefetcher.ts"

const atom = (to, _tag, take = true) => ({ from: to - 1, to, since: to, take, reason: { _tag, since: to } })
const witnessOf = (number) => ({ header: { number, hash: `hash ${number}` }, file: { size: number } })

/** One worker proves some blocks, while the planner always expects the next number. A download takes 10 seconds. */
const prove = async (numbers, { fails = false, witness = witnessOf } = {}) => {
  const seen = { waits: [], downloads: 0 }
  const disk = new Set()
  const download = Effect.fnUntraced(function*({ hash }) {
    const path = `${hash}, download ${++seen.downloads}`
    yield* Effect.acquireRelease(Effect.sync(() => disk.add(path)), () => Effect.sync(() => disk.delete(path)))
    return yield* Effect.delay(Effect.succeed(path), "10 seconds")
  })
  const early = fails ? () => Effect.fail(new Error("no room")) : download
  const prefetcher = new Prefetcher({ witness: (number) => Effect.succeed(witness(number)), early, usual: download })
  const work = Effect.fnUntraced(function*({ file, header }) {
    const began = yield* Clock.currentTimeMillis
    const path = yield* prefetcher.fetch(header, file)
    seen.waits.push(((yield* Clock.currentTimeMillis) - began) / 1_000)
    yield* Effect.sleep("1 minute")
    expect(path).toContain(header.hash)
    expect(disk).toContain(path)
    expect(disk.size).toBeLessThanOrEqual(2)
  }, Effect.scoped)
  const program = Effect.gen(function*() {
    const views = yield* Queue.unbounded()
    const following = yield* Effect.forkChild(prefetcher.follow(Stream.fromQueue(views)))
    for (const number of numbers) {
      yield* Queue.offer(views, { running: [atom(number, "Assigned")], next: [atom(number + 1, "Assigned")] })
      yield* Effect.delay(work(witnessOf(number)), 5)
    }
    yield* Fiber.interrupt(following)
  })
  await Effect.runPromise(await runVirtual(program, { seed: "guesses" }))
  expect([...disk]).toEqual([])
  return seen
}

it("a worker waits only for its first file", async () => {
  expect(await prove([1, 2, 3, 4])).toEqual({ waits: [10, 0, 0, 0], downloads: 5 })
})

it("wrong guesses add at most a quarter to the downloads", async () => {
  expect((await prove([1, 3, 5, 7, 9, 11, 13, 15])).downloads).toBe(10)
})

it.each([
  ["fails", { fails: true }],
  ["is of a replaced block", { witness: (number) => ({ ...witnessOf(number), header: { number, hash: "old" } }) }],
  ["is of another file", { witness: (number) => ({ ...witnessOf(number), file: { size: 0 } }) }]
])("the worker downloads by itself if the guess %s", async (_, options) => {
  expect((await prove([1, 2], options)).waits).toEqual([10, 10])
})

it("guesses this node's next block, or its place in a common queue", () => {
  const viewWith = (...next) => ({
    running: [atom(3)],
    next: [atom(1, "InFlight", false), atom(2, "InFlight", false), ...next]
  })
  expect(nextBlockOf(viewWith(atom(4, "LeftTo", false), atom(5, "Assigned"), atom(6, "LeftTo", false)), 0)).toBe(5)
  expect(nextBlockOf(viewWith(atom(4, "Helps"), atom(5, "Assigned"), atom(6, "Helps")), 0)).toBe(6)
  expect(nextBlockOf(viewWith(atom(4, "DoesNotPay", false)), 0)).toBeUndefined()
})
