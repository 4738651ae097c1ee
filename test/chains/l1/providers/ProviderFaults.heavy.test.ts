// @module-tag realtime
/** Every fault at every position among three providers: a whole node on the real contracts, in virtual time. */
import { assert, it } from "@effect/vitest"
import { Clock, Duration, Effect, Option, Stream } from "effect"
import { slot, type VirtualRollup, withVirtualRollup } from "../../../../bench/requests/VirtualRollup.ts"
import { type Fault, faults, positions } from "../providerFaults.ts"

const minute = 60_000

/** Waits for a condition. Returns whether it held at the deadline at the latest. */
const holdsBy = Effect.fnUntraced(function*(deadline: number, holds: Effect.Effect<boolean>) {
  while (!(yield* holds)) {
    const left = deadline - (yield* Clock.currentTimeMillis)
    if (left <= 0) return false
    yield* Effect.sleep(Math.min(left, slot))
  }
  return true
})

const play = Effect.fnUntraced(function*(rollup: VirtualRollup, fault: Fault, faulty: ReadonlyArray<number>) {
  const where = `at ${faulty.map((i) => i + 1).join(" and ")}`
  const asked = [rollup.anvil, rollup.anvil, rollup.anvil]
  const alarms = yield* rollup.startNode(asked.map((_, i) => (request) => asked[i]!(request)))
  const raised = Effect.map(
    Stream.runHead(alarms.changes),
    (all) => Option.getOrThrow(all).filter(({ cause }) => cause._tag !== "NotRegistered")
  )
  const settles = (block: number) => Effect.map(rollup.tip, (tip) => tip >= block)
  // The node has seen L1 go on steadily, and its last update is confirmed.
  yield* Effect.sleep((faulty.length === 3 ? 6 : 3) * slot)

  const began = yield* Clock.currentTimeMillis
  for (const i of faulty) asked[i] = fault.of(rollup.anvil, Math.max(...rollup.arrivals.keys()))
  const block = yield* rollup.postCheckpoint
  if (faulty.length < 3) {
    assert.isTrue(
      yield* holdsBy(began + (faulty.length === 1 ? 10 * slot : 4 * minute), settles(block)),
      `it settles, ${where}`
    )
    const named = Effect.map(
      raised,
      (all) => all.flatMap(({ cause }) => cause._tag === "ProviderFailing" ? [cause] : [])
    )
    yield* holdsBy(began + 4 * minute, Effect.map(named, ({ length }) => length >= faulty.length))
    assert.sameMembers(
      (yield* named).map(({ provider }) => provider),
      faulty.map((i) => `provider-${i + 1}`),
      `alarms name them, ${where}`
    )
    for (const { reason } of yield* named) assert.match(reason, fault.says, where)
    return
  }
  const says = fault.isSilent === true ? /left out events|differ/ : fault.says
  const namesCause = Effect.map(raised, (all) => all.some(({ message }) => says.test(message)))
  const isNamed = yield* holdsBy(began + 2 * minute, namesCause)
  assert.isTrue(isNamed, `an alarm names the cause: ${(yield* raised).map(({ message }) => message)}`)
  asked.fill(rollup.anvil)
  const ended = yield* Clock.currentTimeMillis
  assert.isTrue(yield* holdsBy(ended + 4 * minute, settles(block)), "it settles when the fault is over")
  yield* holdsBy(ended + 6 * minute, Effect.map(raised, ({ length }) => length === 0))
  assert.deepStrictEqual((yield* raised).map(({ message }) => message), [], "the alarms end")
}, Effect.scoped)

/** To a node, these look like a quota that is used up. `Connection.test.ts` plays them at each position. */
const alike = /unknown error code|web page|null|malformed/

for (const [name, fault] of Object.entries(faults).filter(([name]) => !alike.test(name))) {
  it(
    `a provider ${name}`,
    { timeout: 300_000 },
    () =>
      withVirtualRollup(
        { seed: name, blockTime: Duration.seconds(30), checkpointInterval: 1, blocksPerUpdate: 1 },
        (rollup) => {
          return Effect.forEach(positions, (faulty) => play(rollup, fault, faulty), { discard: true })
        }
      )
  )
}
