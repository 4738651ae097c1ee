import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import { measurementChecks } from "../../../src/cli/check/MeasurementCheck.ts"
import { useFolder } from "../../support/files.ts"

const { at } = useFolder()

// The command is a stand-in that only records times. An update has at most 16 batches.
it.effect.each([
  ["grows with each batch", { first: 6, single: 4, again: 6 }, "34.0 s", 3],
  ["only loads its key at first", { first: 24, single: 4, again: 4 }, "4.0 s", 3],
  ["loads its key at first, and grows", { first: 26, single: 4, again: 6 }, "34.0 s", 3],
  ["has a fixed time", { first: 4, single: 4 }, "4.0 s", 2],
  ["seems to grow, and cannot be repeated", { first: 6, single: 4 }, "34.0 s", 2]
])("times the largest update's final proof if it %s", ([, seconds, expected, finalProofs]) =>
  Effect.gen(function*() {
    writeStandIn(at("keys"))
    const samples = []
    const record = (request, parts, time) =>
      Effect.sync(() => void samples.push({ request, parts, time: 1_000 * time, gas: 1, mebibytes: 0 }))
    yield* record("prove", 1, 1)
    yield* record("encode", 2, seconds.first)
    const witness = { header: { proverGasUsed: 1n }, data: {} }
    const [speed] = yield* measurementChecks({
      command: { samples, prover: {}, settings: { keys: at("keys") }, manifest: { maxBlocks: 16 } },
      blocks: { witnesses: [witness], withGas: () => Effect.succeed(witness), advice: "" },
      verifierGas: record("encode", 1, seconds.single),
      encodeAgain: seconds.again ? record("encode", 2, seconds.again) : Effect.fail("the budget is spent")
    })
    expect(yield* speed.remark).toContain(`the final proof ${expected}`)
    expect(samples.filter(({ request }) => request === "encode")).toHaveLength(finalProofs)
  }).pipe(Effect.provide(NodeServices.layer)))
