// @module-tag realtime
/** The folders of a rollup's team and of a validator, as `makeRollups.ts` stored them, with their deployed contracts. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { describe, expect, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { readFileSync } from "node:fs"
import { L1PollInterval } from "../../../src/chains/l1/view/Follower.ts"
import { deployRollup, postRollup, startSequencer, startValidator } from "../../../src/rollup/index.ts"
import { lignumHere } from "../../cli/lignum.ts"
import { until } from "../../support/until.ts"
import { counting, restoreRollup } from "./storedRollup.ts"

const stored = (name, restore, test) =>
  it.live(name, () =>
    Effect.flatMap(restore, Effect.fnUntraced(test)).pipe(
      Effect.provide([NodeServices.layer, Logger.layer([])]),
      Effect.provideService(L1PollInterval, "100 millis")
    ))

const textAt = (url) => Effect.promise(async () => (await fetch(url)).text())

const checkpointsUpTo = (view, last) =>
  until(`L1 has checkpoint ${last}`, Effect.map(view.present, ({ beyond }) => beyond.map(({ checkpoint }) => checkpoint.number)), {
    holds: (numbers) => numbers.includes(last),
    within: "90 seconds"
  })

describe("format 3", () => {
  stored("a sequencer keeps its blocks, files and waiting input, and posts the next checkpoint", restoreRollup(3, "sequencer"), function*({ at, chain }) {
    const before = yield* Effect.promise(() => chain.getBlockNumber({ cacheTime: 0 }))
    yield* deployRollup(at("rollup.json"))
    expect(yield* Effect.promise(() => chain.getBlockNumber({ cacheTime: 0 }))).toBe(before)

    const { ledger, present, view } = yield* startSequencer(at("rollup.json"), counting)
    expect(yield* checkpointsUpTo(view, 6)).toEqual([2, 4, 6])
    expect((yield* present).state).toBe(3n + 4n + 5n + 6n + 7n + 8n)
    expect(yield* textAt(`${ledger}/witness-file?block=1`)).toBe("adds 3")
  })

  stored("a validator serves its batches and witnesses without its node, and then signs on", restoreRollup(3, "validator"), function*(stage) {
    const { at, l1, ledger, port, setHeight, source } = stage
    const listen = { host: "127.0.0.1", port }
    yield* startValidator({ join: at("join.json"), source, l1, data: at("data"), keyFile: at("validator.key"), listen })
    for (const batch of [1, 2, 3, 4, 5]) {
      expect(yield* textAt(`${ledger}/witness-file?block=${batch}`)).toBe(`blocks ${99 + 2 * batch} to ${100 + 2 * batch}`)
    }

    setHeight(112)
    const { view } = yield* postRollup(at("rollup.json"), { ...listen, port: 0 })
    expect(yield* checkpointsUpTo(view, 6)).toEqual([2, 4, 6])
  })

  stored("an approved upgrade is named and installed", restoreRollup(3, "validator", "then"), function*({ at, chain }) {
    const read = (name) => JSON.parse(readFileSync(at(name), "utf8"))
    const next = read("join.next.json")
    const decide = Effect.promise(() => lignumHere(["decide", at("approval.json"), "--config", at("rollup.json")]))
    expect(yield* decide).toMatchObject({ code: 0 })
    expect(read("join.json").rollup).not.toEqual(next.rollup)

    yield* Effect.promise(() => chain.increaseTime({ seconds: 7 * 86_400 + 60 }).then(() => chain.mine({ blocks: 1 })))
    expect(yield* decide).toMatchObject({ code: 0 })
    expect(read("join.json").rollup).toEqual(next.rollup)
  })
})
