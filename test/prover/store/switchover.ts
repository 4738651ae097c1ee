/** Two real Postgres servers behind one address. */
import { Effect, FileSystem, Redacted } from "effect"
import { execFileSync } from "node:child_process"
import { chmodSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { startPostgres } from "../../../src/devnet/PostgresServer.ts"
import { movingAddress } from "../../support/movingAddress.ts"

export const switchingPostgres = Effect.gen(function*() {
  const folder = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped({ prefix: "lignum-switchover-" })
  chmodSync(folder, 0o755)
  const start = (name: string) => startPostgres({ folder: join(folder, name), settings: { fsync: "off" } })
  const first = yield* start("first")
  const address = yield* movingAddress(first.port)
  /** Stops the primary, starts a copy of it, and starts the old one again as a replica. The address stays. */
  const demote = Effect.gen(function*() {
    yield* first.stop
    execFileSync("cp", ["-Rp", join(folder, "first"), join(folder, "second")])
    writeFileSync(join(folder, "first", "data", "standby.signal"), "")
    // A replica never says that it takes all connections.
    yield* Effect.forkScoped(first.startAgain)
    return yield* start("second")
  })
  return { address, demote, first, url: Redacted.value(first.url).replace(`:${first.port}/`, `:${address.port}/`) }
})
