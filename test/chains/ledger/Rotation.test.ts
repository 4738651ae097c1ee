import { expect, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { Rotation } from "../../../src/chains/ledger/Rotation.ts"
import { runVirtual } from "../../../src/laboratory/VirtualTime.ts"

const works = Effect.sleep("1 second")
const refuses = Effect.fail(new Error("another file"))

/** Makes 12 downloads in each round, and counts how often each server is asked. */
const count = async (answers, { concurrency = 1, rounds = 1 }) => {
  const servers = answers.map((answer) => ({ answer, asked: 0 }))
  const program = Effect.gen(function*() {
    const download = (yield* Rotation.make(servers)).ask(
      (server) => (server.asked++, server.answer),
      Duration.seconds(30)
    )
    yield* Effect.replicateEffect(
      Effect.delay(Effect.replicateEffect(download, 12, { concurrency }), "11 minutes"),
      rounds
    )
  })
  await Effect.runPromise(await runVirtual(program, { seed: "turns" }))
  return servers.map(({ asked }) => asked)
}

it.each([1, 4])("servers take turns, with %i downloads at once", async (concurrency) => {
  expect(await count([works, works, works, works], { concurrency })).toEqual([3, 3, 3, 3])
})

it("the others share the turns of servers that refuse", async () => {
  expect((await count([works, works, refuses, refuses], {})).slice(0, 2)).toEqual([6, 6])
})

it("a server that hangs, or fails slowly, is asked again only after minutes", async () => {
  expect(await count([works, works, Effect.never, Effect.delay(refuses, "5 seconds")], { rounds: 2 })).toEqual([
    12,
    12,
    2,
    2
  ])
})

it("a server that answers much more slowly than the others is asked again only after minutes", async () => {
  expect((await count([works, works, works, Effect.sleep("25 seconds")], {})).at(-1)).toBeLessThanOrEqual(2)
})
