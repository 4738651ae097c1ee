/** A machine's wall clock is set wrongly, and set right again. Its timers and its monotonic clock go on. */
import { assert, describe } from "@effect/vitest"
import { Clock, Context, Duration, Effect, Layer, Option, Redacted, Ref, Stream } from "effect"
import { pad } from "viem"
import { privateKeyToAddress } from "viem/accounts"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { toAddress } from "../../../src/domain/Hash.ts"
import { layerNetwork, MemoryNetwork } from "../../../src/laboratory/MemoryGossip.ts"
import { layer, makeOperator } from "../../../src/laboratory/Simulation.ts"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import { HintSigner, makeHintSigner } from "../../../src/prover/gossip/HintSignature.ts"
import { ProofGossip } from "../../../src/prover/gossip/ProofGossip.ts"
import { hostViews, register } from "../../../src/prover/jobs/HostSessions.ts"
import { TreePlanner } from "../../../src/prover/roles/planner/TreePlanner.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import * as SqliteDatabase from "../../../src/prover/store/SqliteDatabase.ts"
import { can, openJobs, spec } from "../../prover/jobs/conformance.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { MachineTime } from "../../laboratory/universe/MachineTime.ts"

const hour = 3_600_000
const day = 86_400_000
const domain = { chainId: 1n, stateUpdate: toAddress(pad("0x77", { size: 20 })) }
const keys = (["0x01", "0x02"] as const).map((key) => pad(key, { size: 32 }))
const accounts = keys.map((key) => toAddress(privateKeyToAddress(key)))

const machine = Effect.map(Clock.Clock, (clock) => new MachineTime(clock))
const present = (changes) => Effect.map(Stream.runHead(changes), Option.getOrThrow)
const codesOf = ({ alarms }) => Effect.map(present(alarms.changes), (all) => all.map(({ cause }) => cause._tag))
const planOf = ({ roles }) => present(Context.get(roles, TreePlanner).changes())

const start = Effect.fnUntraced(function*(index, { clock }) {
  const name = `operator-${index}`
  const onMachine = Effect.provideService(Clock.Clock, clock)
  const node = yield* onMachine(makeOperator({
    name,
    account: accounts[index],
    proofs: { blockTime: () => Duration.seconds(40) },
    settling: { blocksPerUpdate: 2, profitableOnly: false }
  }))
  yield* onMachine(node.start).pipe(
    Effect.provideService(ProofGossip, yield* onMachine((yield* MemoryNetwork).join(name))),
    Effect.provideService(HintSigner, makeHintSigner(domain, Redacted.make(keys[index])))
  )
  return node
})

const test = (name, body) =>
  virtual(name, () => {
    const ledger = { blockTime: Duration.minutes(1), checkpointInterval: 2 }
    const world = Layer.merge(
      layer({ seed: name, parameters: defaultParameters, provers: accounts, ledger }),
      layerNetwork({})
    )
    // The clock must not be set to before 1970.
    return Effect.andThen(Effect.sleep(2 * day), Effect.provide(Effect.gen(body), world))
  })

describe.each([hour, -hour, day, -day])("a clock that is wrong by %i ms for three minutes", (error) => {
  test("is named by a node without peers, which loses no proof and settles on", function*() {
    const time = yield* machine
    const node = yield* start(0, time)
    yield* pass(80)
    time.error = error
    yield* pass("3 minutes")
    assert.deepStrictEqual(yield* codesOf(node), ["ClockOff"])
    const { head } = yield* planOf(node)
    time.error = 0
    yield* pass("3 minutes")
    assert.deepStrictEqual(yield* codesOf(node), [])
    assert.isAtLeast((yield* planOf(node)).tip.number, head.number)
    const begun = yield* Ref.get(node.prover.begun)
    assert.deepStrictEqual(begun, [...new Set(begun)])
  })
})

describe.each([day, -day])("after a step of %i ms, two provers hear each other again", (error) => {
  for (const isShared of [false, true]) {
    test(isShared ? "on one machine" : "on two machines", function*() {
      const time = yield* machine
      const nodes = [yield* start(0, time), yield* start(1, isShared ? time : yield* machine)]
      yield* pass(30)
      time.error = error
      yield* pass(60)
      time.error = 0
      yield* pass(60)
      for (const node of nodes) assert.sameMembers((yield* planOf(node)).provers.map(({ prover }) => prover), accounts)
    })
  }
})

describe.each([day, -day])("a step of the database's clock by %i ms", (error) => {
  virtual("takes no job from a host that is alive, and keeps no dead host", () =>
    Effect.gen(function*() {
      const time = yield* machine
      yield* Effect.gen(function*() {
        const built = yield* Layer.build(SqliteDatabase.layer.pipe(Layer.provide(layerSqlite(":memory:"))))
        const database = Context.get(built, Database)
        const terms = { heartbeat: 1_000, expiry: 5_000 }
        const open = openJobs(Layer.succeedContext(built), terms)
        const one = yield* open
        const other = yield* Effect.delay(open, 500)
        const host = yield* one.host({ name: "one", can })
        yield* other.host({ name: "other", can })
        yield* one.submit([spec("long")])
        const [lease] = yield* host.take(1)
        yield* pass(10)
        yield* register(database, { can, draining: false, expiry: terms.expiry, name: "dead", session: "s" })
        // The other process is the next to look for silent hosts.
        yield* pass(0.7)
        time.error = error
        yield* pass(10)
        assert.deepStrictEqual((yield* hostViews(database)).map(({ view }) => view.name), ["one", "other"])
        const attempts = yield* database.sql`SELECT outcome FROM job_attempts WHERE job = ${lease.job}`
        assert.deepStrictEqual(attempts.map(({ outcome }) => outcome), ["running"])
      }).pipe(Effect.provideService(Clock.Clock, time.clock))
    }))
})
