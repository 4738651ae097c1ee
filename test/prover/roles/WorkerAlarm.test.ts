import { assert, it } from "@effect/vitest"
import { Effect, Option, Stream } from "effect"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { Jobs } from "../../../src/prover/jobs/Jobs.ts"
import { ProvingHost } from "../../../src/prover/jobs/ProvingWorker.ts"
import { watchWorker } from "../../../src/prover/roles/pool/WorkerAlarm.ts"
import { stubOf } from "../../support/stub.ts"

const host = (name, keys = "a") => ({
  name,
  draining: false,
  can: { slots: 1, proofSystems: [keys], sizes: ["small", "big"] }
})
const staying = (value) => Stream.concat(Stream.make(value), Stream.never)
const failing = { _tag: "ProverFailing", failures: 5, failure: "no GPU", host: "second" }

it.effect.each([
  ["is alone", [], [], "blocking"],
  ["has a sound host beside it", [host("second")], [], "warning"],
  ["has only a host with other keys beside it", [host("second", "b")], [], "blocking"],
  ["has only a failing host beside it", [host("second")], [{ cause: failing }], "blocking"],
  [
    "shares its alarm with the other host",
    [host("second")],
    [{ cause: { ...failing, host: "first" }, hosts: ["first", "second"] }],
    "blocking"
  ]
])("a failing host that %s", ([, others, shared, severity]) =>
  Effect.gen(function*() {
    const alarms = yield* Alarms
    const changes = Stream.map(alarms.changes, (own) => [...own, ...shared])
    yield* watchWorker(staying({ failures: 5, lastFailure: "no GPU" })).pipe(
      Effect.provideService(Jobs, { changes: staying({ hosts: [host("first"), ...others] }) }),
      Effect.provideService(ProvingHost, { name: "first" }),
      Effect.provideService(Alarms, stubOf(alarms, { changes })),
      Effect.forkChild
    )
    const raised = yield* Stream.runHead(Stream.filter(alarms.changes, ({ length }) => length > 0))
    assert.deepStrictEqual(Option.getOrThrow(raised).map((alarm) => alarm.severity), [severity])
  }).pipe(Effect.provide(Alarms.layer)))
