// @module-tag realtime
// @module-tag postgres
/** An operator's hosts through an upgrade of the program (ST-10), on a real Postgres. No host restarts. */
import { assert, layer } from "@effect/vitest"
import { Context, Duration, Effect, Exit, Layer, Result, Scope, Stream } from "effect"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { CertificateCheck } from "../../../src/chains/l1/RollupView.ts"
import { installSuccessor } from "../../../src/domain/contracts/Succession.ts"
import { checkCertificate } from "../../../src/laboratory/ModelCertificates.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import * as ModelProofs from "../../../src/laboratory/ModelProofs.ts"
import { layer as modelRollup, operatorPorts, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { OtherSystems, ProofSystem } from "../../../src/proofs/ProofSystem.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { openHostDatabase } from "../../../src/prover/cluster/startHost.ts"
import { ProverPool } from "../../../src/prover/roles/pool/ProverPool.ts"
import { eager } from "../../laboratory/simulation/EagerOperator.ts"
import { freshDatabase, Postgres } from "../../support/postgres.ts"
import { untilWith } from "../../support/until.ts"
import { loopback, quietly, secret } from "./hosts.ts"
import { startModelHost } from "./modelHost.ts"

const account = simulatedAccount(1)
const now = (changes) => Effect.flatMap(Stream.runHead(changes), Effect.fromOption)
const until = untilWith({ within: "90 seconds" })

layer(Layer.merge(Postgres.layer, quietly), { excludeTestServices: true })("an upgrade on several hosts", (it) => {
  it.effect(
    "the prepared host proves with the new keys, the other one is named and rests, and the roles can move afterwards",
    () =>
      Effect.gen(function*() {
        const database = yield* freshDatabase
        const rollup = yield* Layer.build(modelRollup({
          seed: "upgrade",
          parameters: defaultParameters,
          ledger: { length: 6, checkpointInterval: 2, blockTime: Duration.millis(100) },
          chain: { slot: Duration.seconds(1), emptyBlocks: Duration.seconds(1) },
          consensus: { lag: Duration.millis(50) },
          provers: [account]
        }))
        const chain = Context.get(rollup, ModelChain)
        const settles = (block: number) =>
          until(`block ${block} settles`, Effect.map(chain.head, ({ state }) => state.tip.number >= block))
        const begun: Array<string> = []
        /** With the old keys, the proofs after block 2 hang. Block 5 keeps a host busy while the roles move. */
        const timeOf = (keys: string, block: number) => keys === "" && block > 2 ? 3_600_000 : block === 5 ? 3_000 : 20
        const systemOf = (host: string, keys: string) => {
          const blockTime = ({ header: { number } }) => {
            begun.push(`${host} ${keys} ${number}`)
            return Duration.millis(timeOf(keys, number))
          }
          return Effect.map(
            Layer.build(Layer.fresh(ModelProofs.layer({ capacity: 1, keysOf: () => keys, blockTime }))),
            (built) => {
              return {
                ...Context.get(built, ProofSystem),
                verifyingKeys: ModelProofs.modelVerifyingKeys("groth16", keys)
              }
            }
          )
        }
        const start = Effect.fnUntraced(function*(name: string, keys: ReadonlyArray<string>, part: object) {
          const scope = yield* Scope.fork(yield* Effect.scope)
          const [system, ...others] = yield* Effect.forEach(keys, (each) => systemOf(name, each))
          const { roles } = yield* startModelHost({ ...part, name, database, secret, listen: loopback, drainWithin: 0 })
            .pipe(
              Effect.provideService(ProofSystem, system),
              Effect.provideService(OtherSystems, others),
              Effect.provideService(CertificateCheck, checkCertificate),
              Scope.provide(scope)
            )
          return { roles, stop: Scope.close(scope, Exit.void) }
        })
        const settings = eager({ l1Poll: "50 millis", tick: "50 millis", settling: { blocksPerUpdate: 2 } })
        const control = { ports: Layer.provideMerge(operatorPorts(account, settings), Layer.succeedContext(rollup)) }
        const proving = { sizes: ["small", "big"], cores: 1, memory: 1_024 }
        const first = yield* start("first", ["", "new"], { control })
        yield* start("prepared", ["", "new"], { proving })
        yield* start("unprepared", [""], { proving })
        yield* settles(2)
        yield* until("both hosts prove later blocks", () => begun.length >= 4)

        yield* chain.amend((state, at) => {
          const systems = new Map([...state.systems].map(([id, system]) => [id, { ...system, keys: "new" }]))
          const named = { stateUpdate: simulatedAccount(0x51), systems, dueAt: at }
          const event = { _tag: "SuccessorNamed", successor: named.stateUpdate, dueAt: at }
          return { state: { ...state, office: { ...state.office, named } }, effects: [event] }
        })
        const alarms = Context.get(yield* openHostDatabase(database, "operator"), Alarms)
        const warned = Effect.map(
          now(alarms.changes),
          (all) => all.flatMap(({ cause }) => cause._tag === "HostLacksKeys" ? [cause.host] : [])
        )
        assert.deepStrictEqual(yield* until("a host is named", warned, { holds: ({ length }) => length > 0 }), [
          "unprepared"
        ])

        const before = begun.length
        yield* chain.amend((state, at) => {
          const installed = Result.getOrThrow(installSuccessor(state, at))
          return { state: { ...state, ...installed.state }, effects: installed.effects }
        })
        yield* settles(4)
        assert.strictEqual((yield* now(Context.get(first.roles, ProverPool).changes())).capacity, 1)
        yield* start("second", ["", "new"], { control })
        yield* first.stop
        yield* settles(6)
        assert.deepStrictEqual(begun.slice(before).toSorted(), [3, 4, 5, 6].map((block) => `prepared new ${block}`))
      }),
    200_000
  )
})
