// @module-tag realtime
/** The pace of a whole devnet, whose stand-in prover never finishes a proof. */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { writeStandIn } from "../../bench/rig/StandIn.ts"
import { lignum } from "../cli/lignum.ts"
import { temporaryFolder } from "../e2e/examples/guideShell.ts"
import { until } from "../support/until.ts"

const start = Effect.fnUntraced(function*(...flags) {
  const folder = yield* temporaryFolder
  writeStandIn(`${folder}/keys`, { seconds: { prove: 600 } })
  const words = [
    "devnet",
    "--data",
    `${folder}/data`,
    "--keys",
    `${folder}/keys`,
    "--operators",
    "1",
    "--block-time",
    "500 millis"
  ]
  const { seen } = yield* Effect.acquireRelease(
    Effect.sync(() => lignum([...words, ...flags])),
    ({ ended, killAll }) => Effect.andThen(Effect.sync(killAll), Effect.promise(() => ended))
  )
  const logs = (text) =>
    until(`the devnet logs "${text}"`, seen, { holds: (log) => log.includes(text), within: "2 minutes" })
  return { logs, seen }
})

it.live("makes no further block while its provers are far behind, and says so", () =>
  Effect.gen(function*() {
    const { logs, seen } = yield* start()
    const [, waiting] = /block (\d+) waits/.exec(yield* logs("until the provers catch up"))
    yield* logs(`block ${waiting - 1}: `)
    yield* Effect.sleep("2 seconds")
    expect(seen()).not.toContain(`block ${waiting}: `)
  }))

it.live("goes on with --fixed-pace", () =>
  Effect.gen(function*() {
    const { logs } = yield* start("--fixed-pace")
    expect(yield* logs("checkpoint 20 is on L1")).not.toContain("until the provers catch up")
  }))
