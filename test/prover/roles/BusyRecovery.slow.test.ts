/**
 * The recoveries of `docs/spec/recovery.md` with four workers on a growing chain, where other work keeps succeeding.
 */
import { assert, describe } from "@effect/vitest"
import { Context, Duration, Effect, Ref } from "effect"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { ModelLedger } from "../../../src/laboratory/ModelLedger.ts"
import { Jobs } from "../../../src/prover/jobs/Jobs.ts"
import { ProvingHost } from "../../../src/prover/jobs/ProvingWorker.ts"
import { pass } from "../../laboratory/simulation/virtual.ts"
import { until } from "../../laboratory/simulation/world.ts"
import { failed, inBuild, settles, tip, withNode } from "./faultyNode.ts"

const busy = { merges: true, workers: 4, grows: true }

const raises = (node, alarm) =>
  until(`the alarm ${alarm} is on`, Effect.map(node.alarms, (on) => alarm.test(on)), {
    every: "5 seconds",
    within: "20 minutes"
  })

/** All blocks that exist now settle within the promised time, and the alarms end. */
const recovers = Effect.fnUntraced(function*(node) {
  yield* settles(Math.max((yield* (yield* ModelLedger).rollup).blocks.length - 1, 6), 15)
  yield* raises(node, /^$/)
})

const parts = {
  "one block": ({ block, kind }) => kind === "prove" && block === 3,
  merges: ({ kind }) => kind === "merge",
  "the final proof": ({ kind }) => kind === "encode"
}

describe.each(Object.entries(parts))("ND-4: a prover that fails only at %s", (_, isHit) => {
  const crash = Effect.delay(failed("out of memory", true), "25 seconds")

  withNode("keeps its alarm until the repair", busy, function*(node) {
    node.answer = (request) => isHit(request) ? crash : undefined
    yield* node.start
    yield* raises(node, /(ProverFailing|JobQuarantined).*out of memory/)
    for (let looks = 0; looks < 12; looks++)
      assert.match(yield* Effect.delay(node.alarms, "10 seconds"), /out of memory/)
    node.answer = () => undefined
    yield* recovers(node)
  })

  withNode("is replaced, if only a new process works", busy, function*(node) {
    node.answer = (request) => isHit(request) && !node.restarts.includes("prover") ? crash : undefined
    yield* node.start
    yield* settles(6, 8)
  })

  withNode("is ended at its time limit, if it hangs", busy, function*(node) {
    let hits = 0
    node.answer = (request) => isHit(request) && hits++ === 0 ? Effect.never : undefined
    yield* Effect.provideService(node.start, ProvingHost, { ...yield* ProvingHost, timeLimit: Duration.minutes(2) })
    yield* settles(6, 4)
  })
})

describe("ND-4: a busy node", () => {
  const spoil = (witness) => witness.header.number === 3 ? new BlockWitness({ ...witness, data: "wrong" }) : witness
  const refuseWrong = ({ witness }) => witness?.data === "wrong" ? failed("a node is missing", false) : undefined
  const garbage = Effect.map((proof) => inBuild(9, proof))
  const faults = {
    "a wrong witness": [{ witness: spoil, answer: refuseWrong }, /JobQuarantined.* block 3 /],
    "a wrong build": [{ build: 1 }, /ProofRefused/],
    "invalid merges": [{ answer: ({ kind }, usual) => kind === "merge" ? garbage(usual) : undefined }, /not valid/],
    "an invalid final proof": [
      { answer: ({ kind }) => kind === "encode" ? Effect.succeed("0x00") : undefined },
      /ProofRefused/
    ]
  }
  for (const [name, [fault, alarm]] of Object.entries(faults)) {
    withNode(`names ${name}, and recovers without a command`, busy, function*(node) {
      const { answer, build, witness } = node
      yield* Object.assign(node, fault).start
      yield* raises(node, alarm)
      assert.isAtMost(yield* tip, 2)
      yield* recovers(Object.assign(node, { answer, build, witness }))
    })
  }

  withNode("takes one witness from the next ledger", busy, function*(node) {
    yield* Object.assign(node, { witness: spoil, answer: refuseWrong, hasRightLedgerToo: true }).start
    yield* recovers(node)
  })

  withNode("goes on after an outage of the ledger", busy, function*(node) {
    const { sick } = yield* ModelLedger
    yield* Effect.andThen(node.start, pass(15))
    yield* Effect.andThen(Ref.set(sick, true), raises(node, /LedgerUnavailable/))
    yield* Effect.andThen(Ref.set(sick, false), recovers(node))
  })

  withNode("says that blocks wait without a worker, and goes on when it has one", busy, function*(node) {
    yield* Effect.andThen(node.start, pass(7))
    yield* Effect.scoped(Effect.gen(function*() {
      const can = { proofSystems: [], sizes: [], slots: 1, cores: 1, memory: 1 }
      const namesake = yield* Context.get(node.services, Jobs).host({ name: (yield* ProvingHost).name, can })
      yield* Effect.andThen(namesake.drain, pass(90))
      assert.match(yield* node.alarms, /NoWorkers/)
    }))
    yield* recovers(node)
  })

  withNode("names a stall before a quarantined block", { ...busy, grows: false }, function*(node) {
    node.answer = (request) => request.kind === "encode" ? Effect.never : refuseWrong(request)
    yield* Effect.andThen(Object.assign(node, { witness: spoil }).start, pass("60 minutes"))
    yield* raises(node, /SettlingStalled.*submission/)
  })

  withNode("names a stall at one block", busy, function*(node) {
    node.answer = (request, usual) => parts["one block"](request) ? Effect.delay(usual, "16 minutes") : undefined
    yield* node.start
    yield* raises(node, /SettlingStalled.*block 3/)
    yield* recovers(node)
  })
})
