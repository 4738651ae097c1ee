import { expect, it } from "@effect/vitest"
import { Effect, Option, Stream, SubscriptionRef } from "effect"
import { TestClock } from "effect/testing"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { watchIsolation } from "../../../src/prover/checks/Isolation.ts"
import { ProofExchange } from "../../../src/prover/roles/exchange/ProofExchange.ts"
import { CheckpointWatcher } from "../../../src/prover/roles/watcher/CheckpointWatcher.ts"
import { prover } from "../../domain/builders.ts"

it.effect("a node without a peer has an alarm for as long as another prover settles", () =>
  Effect.gen(function*() {
    const views = yield* SubscriptionRef.make({ gossip: { peers: [] }, newestUpdates: [] })
    const role = { changes: () => SubscriptionRef.changes(views) }
    yield* watchIsolation(prover(1)).pipe(
      Effect.provideService(ProofExchange, role),
      Effect.provideService(CheckpointWatcher, role),
      Effect.forkScoped
    )
    const alarmsWith = Effect.fnUntraced(function*(peers, submitters, time = "3 minutes") {
      yield* SubscriptionRef.set(views, {
        gossip: { peers },
        newestUpdates: submitters.map((i) => ({ submitter: prover(i) }))
      })
      yield* Effect.repeat(Effect.yieldNow, { times: 20 })
      yield* TestClock.adjust(time)
      return Option.getOrThrow(yield* Stream.runHead((yield* Alarms).changes)).map(({ cause }) => cause._tag)
    })
    expect(yield* alarmsWith([], [1])).toEqual([])
    expect(yield* alarmsWith([], [1, 2], "1 minute")).toEqual([])
    expect(yield* alarmsWith([], [1, 2, 1], "1 day")).toEqual(["NodeIsolated"])
    expect(yield* alarmsWith([{}], [1, 2, 1])).toEqual([])
    expect(yield* alarmsWith([], [2, 1, 1, 1])).toEqual([])
  }).pipe(Effect.provide(Alarms.layer)))
