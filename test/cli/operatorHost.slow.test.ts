// @module-tag realtime
// @module-tag postgres
import { assert, it } from "@effect/vitest"
import { Effect, Redacted, Schedule } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { onTestFinished } from "vitest"
import { complete } from "../../src/platform/config/ConfigurationFields.ts"
import { databaseFlags, freshDatabase, Postgres } from "../support/postgres.ts"
import { lignum, lignumHere } from "./lignum.ts"
import { inFolder } from "./nodeProcess.ts"
import { useFolder } from "../support/files.ts"

const { at } = useFolder()

it("an operator's host says that L1 does not answer, also to `lignum status`, and stops cleanly meanwhile", () =>
  inFolder((_, config) =>
    Effect.gen(function*() {
      const cluster = { database: Redacted.value(yield* freshDatabase), listen: { host: "127.0.0.1", port: 0 } }
      writeFileSync(config, JSON.stringify(complete({ cluster }, JSON.parse(readFileSync(config, "utf8")))))
      const { ended, interrupt, seen } = yield* Effect.acquireRelease(
        Effect.sync(() => lignum(["node", "--config", config])),
        ({ killAll }) => Effect.sync(killAll)
      )
      const schedule = Schedule.spaced("500 millis")
      yield* Effect.repeat(Effect.sync(seen), {
        schedule,
        until: (text) => text.includes("L1Unavailable") && text.includes("can be watched at")
      })
      // Hosts share their alarms through the database, which takes a moment.
      const status = Effect.promise(() => lignumHere(["status", "--config", config]))
      const { code } = yield* Effect.repeat(status, {
        schedule,
        until: ({ stdout }) => stdout.includes("Check the L1 provider")
      })
      assert.strictEqual(code, 0)
      interrupt()
      assert.strictEqual((yield* Effect.promise(() => ended)).code, 0, seen())
    }).pipe(Effect.scoped, Effect.provide(Postgres.layer), Effect.runPromise)
  ))

it("an attached host that waits for its database stops when its input closes", { timeout: 120_000 }, async () => {
  const { ended, killAll } = lignum([
    "node",
    "--attached",
    ...databaseFlags("postgres://me@127.0.0.1:9/lignum", at("."))
  ])
  onTestFinished(killAll)
  assert.strictEqual((await ended).code, 0)
})
