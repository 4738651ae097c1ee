import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { makeEventLog } from "../../../src/prover/api/EventLog.ts"
import { state } from "./states.ts"

describe("the event log", () => {
  it.effect("keeps the bytes of each event once, however many slow readers wait for them", () =>
    Effect.gen(function*() {
      const log = yield* makeEventLog(
        Stream.make(
          { event: "state", data: state },
          { event: "node", data: state.node },
          { event: "chain", data: state.chain! }
        )
      )
      const read = (lastId?: string) =>
        Effect.map(Stream.runCollect(Stream.take(log.follow(lastId), 2)), (all) => [...all])
      const [first] = yield* read()
      const id = /^id: (\w+)-3\n/.exec(Buffer.from(first!).toString())![1]!
      const one = yield* read(`${id}-1`)
      const other = yield* read(`${id}-1`)
      assert.match(
        Buffer.concat(one).toString(),
        /^id: \w+-2\nevent: node\ndata: \{.*\}\n\nid: \w+-3\nevent: chain\ndata: \{.*\}\n\n$/
      )
      for (const [i, bytes] of one.entries()) assert.isTrue(bytes === other[i], "the same object")
      assert.isTrue((yield* read())[1] === (yield* read("another-1"))[1], "also the whole state")
    }))
})
