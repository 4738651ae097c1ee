// @module-tag realtime
// @module-tag postgres
/** All roles of an operator on two hosts, over models of L1 and the ledger; and what hosts that join are told. */
import { assert, layer } from "@effect/vitest"
import { Context, Duration, Effect, Exit, Layer, Option, Redacted, Schema, Scope, Stream } from "effect"
import { vi } from "vitest"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import * as ClusterClient from "../../../src/prover/cluster/ClusterClient.ts"
import * as SharedConfig from "../../../src/prover/cluster/SharedConfig.ts"
import { devnetParameters } from "../../../src/devnet/DevnetConfig.ts"
import { ProverGas, ProverPrice } from "../../../src/domain/Amount.ts"
import { Deployment } from "../../../src/chains/l1/contracts/Deployment.ts"
import { DevnetLedgerConfig } from "../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { NodeConfig, WorkConfig } from "../../../src/prover/node/NodeConfig.ts"
import { connectRoles } from "../../../src/prover/node/ProverNode.ts"
import { FeeController } from "../../../src/prover/roles/fees/FeeController.ts"
import { ProverPool } from "../../../src/prover/roles/pool/ProverPool.ts"
import { RewardAuditor } from "../../../src/prover/roles/auditor/RewardAuditor.ts"
import { CertificateCheck } from "../../../src/chains/l1/RollupView.ts"
import { Settler } from "../../../src/prover/roles/settler/Settler.ts"
import { TreePlanner } from "../../../src/prover/roles/planner/TreePlanner.ts"
import { roleNames } from "../../../src/prover/rpc/RoleTransport.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import { checkCertificate } from "../../../src/laboratory/ModelCertificates.ts"
import * as ModelLedger from "../../../src/laboratory/ModelLedger.ts"
import * as ModelProofs from "../../../src/laboratory/ModelProofs.ts"
import { eager } from "../../laboratory/simulation/EagerOperator.ts"
import { layer as modelRollup, operatorPorts, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import * as PostgresDatabase from "../../../src/prover/store/PostgresDatabase.ts"
import { RoleLeases } from "../../../src/prover/store/RoleLeases.ts"
import { exportTraces } from "../../../src/platform/telemetry/TraceExport.ts"
import { lignum } from "../../cli/lignum.ts"
import { databaseFlags, freshDatabase, Postgres } from "../../support/postgres.ts"
import { startReceiver } from "../../platform/telemetry/receiver.ts"
import { loopback, quietly, secret } from "./hosts.ts"
import { type ModelHost, startModelHost } from "./modelHost.ts"
import { useFolder } from "../../support/files.ts"

const { at } = useFolder()

// Each test takes seconds. A hang must not cost the usual quarter of an hour.
vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 })

/** All hosts need the same one. Two that are built in different seconds have different blocks. */
const sharedRollup = Layer.build(
  modelRollup({ seed: "hosts", parameters: defaultParameters, ledger: { length: 2, blockTime: Duration.millis(200) } })
)

const controlHost = Effect.fnUntraced(function*(url: Redacted.Redacted<string>, name: string, rollup) {
  const scope = yield* Scope.fork(yield* Effect.scope)
  const ports = Layer.provideMerge(operatorPorts(simulatedAccount(1), eager()), Layer.succeedContext(rollup))
  yield* startModelHost({
    name,
    database: url,
    secret,
    listen: loopback,
    control: { ports },
    proving: { sizes: ["small", "big"], cores: 1, memory: 1_024 },
    drainWithin: "1 second"
  }).pipe(
    Effect.provide(ModelProofs.layer({ capacity: 1, blockTime: () => Duration.millis(50) })),
    Effect.provideService(CertificateCheck, checkCertificate),
    Scope.provide(scope)
  )
  return { stop: Scope.close(scope, Exit.void) }
})

const now = <A, E>(stream: Stream.Stream<A, E>) => Effect.flatMap(Stream.runHead(stream), Effect.fromOption)

const config = Effect.gen(function*() {
  const ledger = new DevnetLedgerConfig({})
  const hex = (bytes: number) => `0x${"11".repeat(bytes)}`
  const { fields } = NodeConfig
  return {
    account: simulatedAccount(1),
    rollup: yield* Schema.decodeUnknownEffect(fields.rollup)({
      parameters: Schema.encodeSync(fields.rollup.fields.parameters)(devnetParameters({ blocksPerUpdate: 3, ledger })),
      price: Schema.encodeSync(fields.rollup.fields.price)(ledger.price),
      blockGas: "22000",
      blockTime: "6 seconds",
      checkpointInterval: 2,
      settlementGas: {
        update: "340000",
        block: "57000",
        checkpoint: "196000",
        blocksPerUpdate: 3,
        blocksPerCheckpoint: 2
      }
    }),
    work: WorkConfig.make({}),
    api: { host: "127.0.0.1", port: 0, hostNames: [], token: new Uint8Array(32) },
    settling: yield* Schema.decodeUnknownEffect(fields.settling)({
      blocksPerUpdate: 3,
      maxBlocks: 16,
      patience: "2 minutes",
      maxFeePerGas: "500000000000"
    }),
    l1: { url: "http://127.0.0.1:8545", pollInterval: Duration.seconds(2), confirmations: 3 },
    proving: { bigFrom: ProverGas.make(7n), developmentKeys: false },
    deployment: yield* Schema.decodeUnknownEffect(Deployment)({
      chainId: 1,
      block: 2,
      registry: hex(20),
      provers: hex(20),
      stateUpdate: hex(20),
      vault: hex(20),
      feeSignal: hex(20),
      genesis: hex(32),
      proofSystems: { groth16: { id: 1, verifier: hex(20), verifyingKeys: hex(32) } }
    }),
    ledger: { url: "http://127.0.0.1:1" },
    peerKey: new Uint8Array([1])
  }
})

layer(Layer.merge(Postgres.layer, quietly), { excludeTestServices: true })("an operator's hosts", (it) => {
  it.effect("ND-2: every role answers from wherever it is, and on the other host when one stops", () =>
    Effect.gen(function*() {
      const url = yield* freshDatabase
      const rollup = yield* sharedRollup
      const [a] = yield* Effect.forEach(["a", "b"], (name) => controlHost(url, name, rollup), { concurrency: 2 })
      const outside = yield* Layer.build(Layer.provideMerge(connectRoles, ClusterClient.layer(url, secret)))
      const ask = Effect.gen(function*() {
        yield* now(Context.get(outside, TreePlanner).changes())
        yield* now(Context.get(outside, FeeController).changes())
        yield* now(Context.get(outside, Settler).changes())
        yield* now(Context.get(outside, RewardAuditor).changes())
        return yield* now(Context.get(outside, ProverPool).changes())
      })
      assert.deepStrictEqual((yield* ask).hosts.map(({ name }) => name).sort(), ["a", "b"])
      yield* a!.stop
      assert.deepStrictEqual((yield* ask).hosts.map(({ name }) => name), ["b"])
      const { holder } = Context.get(outside, RoleLeases)
      for (const role of roleNames) {
        yield* holder(role).pipe(
          Effect.delay("50 millis"),
          Effect.repeat({ until: Option.exists(({ host }) => host === "b") })
        )
      }
    }))

  it.effect("the way of a checkpoint's block is one trace from the ledger to the claim, across hosts", () =>
    Effect.gen(function*() {
      const database = yield* freshDatabase
      const { spans, url } = yield* startReceiver
      const account = simulatedAccount(1)
      const rollup = yield* Layer.build(modelRollup({
        seed: "traces",
        parameters: defaultParameters,
        ledger: { length: 2, blockTime: Duration.millis(200) },
        chain: { slot: Duration.seconds(1), emptyBlocks: Duration.seconds(1) },
        consensus: { lag: Duration.millis(50) },
        provers: [account]
      }))
      const hosts = yield* Scope.fork(yield* Effect.scope)
      const start = Effect.fnUntraced(function*(name: string, part: Pick<ModelHost, "control" | "proving">) {
        return yield* startModelHost({ ...part, name, database, secret, listen: loopback, drainWithin: "1 second" })
          .pipe(
            Effect.provideContext(yield* exportTraces({ url, operator: account, host: name })),
            Effect.provide(ModelProofs.layer({ capacity: 1, blockTime: () => Duration.millis(50) }))
          )
      }, Scope.provide(hosts))
      const hurried = { l1Poll: "50 millis", tick: "50 millis", auditing: { claimAtLeast: 1n, claimGasShare: 1n } }
      const ports = Layer.provideMerge(operatorPorts(account, eager(hurried)), Layer.succeedContext(rollup))
      const { roles } = yield* start("control", { control: { ports } }).pipe(
        Effect.provideService(CertificateCheck, checkCertificate)
      )
      yield* start("prover", { proving: { sizes: ["small", "big"], cores: 1, memory: 1_024 } })
      yield* Stream.runHead(Stream.filter(Context.get(roles, RewardAuditor).changes(), ({ own }) => own.claimed > 0n))
      // What is left is sent at the end.
      yield* Scope.close(hosts, Exit.void)

      const { hash } = ModelLedger.blockIn(yield* Context.get(rollup, ModelLedger.ModelLedger).rollup, 2)!
      const way = spans.filter(({ traceId }) => hash.endsWith(traceId)).toSorted((left, right) =>
        Number(left.endTimeUnixNano - right.endTimeUnixNano)
      )
      assert.deepStrictEqual(
        way.filter(({ name }) => name !== "registered").map(({ host, name }) => `${name} at ${host}`),
        [
          "seen at control",
          "planned at control",
          "proven at prover",
          "published at control",
          "assembled at control",
          "sent at control",
          "included at control",
          "confirmed at control",
          "claimed at control"
        ]
      )
      const names = way.map(({ name }) => name)
      assert.include(
        names.slice(0, names.indexOf("assembled")),
        "registered",
        "L1 takes no update without the checkpoint"
      )
      const root = way.find(({ name }) => name === "seen")!
      assert.isTrue(way.every(({ parentSpanId }) => parentSpanId === root.spanId || parentSpanId === undefined))
      assert.deepStrictEqual(way.filter(({ parentSpanId }) => parentSpanId === undefined), [root])
      assert.strictEqual(new Set(way.map(({ spanId }) => spanId)).size, way.length)
    }).pipe(Effect.timeout("1 minute")))

  it.effect("what the first host writes is what others read; its secrets stay, and prices reach those that run", () =>
    Effect.gen(function*() {
      const url = yield* freshDatabase
      yield* Effect.gen(function*() {
        assert.match((yield* Effect.flip(SharedConfig.read)).message, /has no configuration.*lignum node --config FILE/)
        const decided = yield* config
        const written = yield* SharedConfig.publish(decided)
        assert.strictEqual(written.secret.length, 32)
        assert.deepStrictEqual(yield* SharedConfig.read, written)
        const again = yield* SharedConfig.publish({ ...decided, peerKey: new Uint8Array([2]) })
        assert.deepStrictEqual([again.secret, again.peerKey], [written.secret, written.peerKey])
        assert.deepStrictEqual([written.publications, again.publications], [1, 2])
        const heard = yield* (yield* Database).news("operator")
        yield* SharedConfig.reprice(ProverPrice.make(99n))
        yield* Stream.runDrain(Stream.take(heard, 2))
        assert.strictEqual((yield* SharedConfig.read).work.reservationPrice, 99n)
        for (const leaderProofTime of [Duration.minutes(5), undefined]) {
          const followed = { ...SharedConfig.takeAddresses(written), leaderProofTime }
          yield* SharedConfig.readdress(followed)
          assert.deepStrictEqual(SharedConfig.takeAddresses(yield* SharedConfig.read), followed)
        }
      }).pipe(Effect.provide(PostgresDatabase.layer(url)))
    }))

  it.effect("a host that cannot join says why, and ends with 2 unless waiting may help", () =>
    Effect.gen(function*() {
      const url = Redacted.value(yield* freshDatabase)
      const refused = Effect.fnUntraced(function*(args: ReadonlyArray<string>, ...words: ReadonlyArray<RegExp>) {
        const { code, stderr } = yield* Effect.promise(() => lignum(["node", ...args]).ended)
        assert.strictEqual(code, 2, stderr)
        for (const word of words) assert.match(stderr, word)
      })
      const named = databaseFlags(url, at("."))
      const early = yield* Effect.promise(() => lignum(["node", ...named]).ended)
      assert.strictEqual(early.code, 1)
      assert.match(early.stderr, /no configuration for an operator.*--config FILE/)
      yield* refused([], /--join/, /--config/)
      const decided = yield* config
      yield* Effect.provide(SharedConfig.publish(decided), PostgresDatabase.layer(Redacted.make(url)))
      yield* refused([...named, "--role", "control"], /--l1-key/, new RegExp(decided.account))
    }))
})
