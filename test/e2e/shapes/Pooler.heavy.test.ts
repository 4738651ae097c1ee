// @module-tag realtime
// @module-tag postgres
// @module-tag openssl
// @module-tag pgbouncer
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { startRig } from "../../../bench/rig/Rig.ts"
import { Managed } from "../../prover/store/managed.ts"

it.live("a host settles behind a default PgBouncer, as a user without special rights", () =>
  Effect.gen(function*() {
    const { asOwner, pooler, urlOf } = yield* Managed
    asOwner("CREATE DATABASE lignum OWNER prover")
    const cluster = { database: urlOf("lignum", yield* pooler()), listen: { host: "127.0.0.1", port: 0 } }
    const rig = yield* startRig()
    const [host] = yield* rig.startNodes(1, { config: { cluster, settling: { profitableOnly: false } } })
    yield* rig.addBlocks(8)
    yield* rig.settled(8)
    assert.deepStrictEqual(host.log.filter(({ code }) => code === "DatabaseUnavailable" || code === "RoleFailing"), [])
  }).pipe(Effect.provide(Managed.layer)))
