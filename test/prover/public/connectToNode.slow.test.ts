// @module-tag realtime
/** The public roles of real nodes. `test/laboratory/PublicRoles.slow.test.ts` has what needs a rollup that works. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Context, Duration, Effect, Fiber, Layer, Redacted, Stream } from "effect"
import { once } from "node:events"
import { existsSync } from "node:fs"
import { createInterface } from "node:readline"
import { connect as connectTls } from "node:tls"
import { privateKeyToAddress } from "viem/accounts"
import { l1Accounts } from "../../../src/devnet/Chain.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { listen, makeSecret, protocolOf } from "../../../src/platform/net/SecureSocket.ts"
import {
  ConfigurationUnusable,
  connectToNode,
  NodeLost,
  RewardAuditor,
  runHost,
  SecretRefused,
  Settler,
  TreePlanner
} from "../../../src/prover/index.ts"
import { Prover, Settlements } from "../../../src/prover/index.ts"
import { PublicRpcs } from "../../../src/prover/public/PublicRpcs.ts"
import { serveRole } from "../../../src/prover/rpc/RoleService.ts"
import { RoleTransport } from "../../../src/prover/rpc/RoleTransport.ts"
import { listening } from "../../../src/prover/rpc/SocketTransport.ts"
import { freshDatabase, Postgres } from "../../support/postgres.ts"
import { until } from "../../support/until.ts"
import { loopback, quietly } from "../cluster/hosts.ts"
import { proofSystem, silentNode, start } from "./silentNode.ts"

const failureOf = (location) => Effect.flip(Effect.scoped(Layer.build(connectToNode(location))))

const withRpc = Effect.gen(function*() {
  const { at, config } = yield* silentNode
  const secret = yield* makeSecret(at("rpc.secret"))
  const rpc = { host: "127.0.0.1", port: (yield* freePorts(1))[0], secretFile: at("rpc.secret") }
  return { at, rpc, secret, config: { ...config, rpc } }
})

layer(Layer.merge(NodeServices.layer, quietly), { excludeTestServices: true })("ND-2: a tool", (it) => {
  it.effect("sees what the embedding program sees, outlasts a restart, and is told when the node stays away", () =>
    Effect.gen(function*() {
      const { config, rpc } = yield* withRpc
      const node = yield* start(config)
      const patient = yield* Layer.build(connectToNode(rpc))
      const hasty = Context.get(yield* Layer.build(connectToNode({ ...rpc, patience: "1 second" })), Settler)
      const settler = Context.get(patient, Settler)
      assert.deepStrictEqual(yield* settler.state, yield* node.get(Settler).state)

      // Without L1, the planner has no state, so its call is still open when the node stops.
      const waits = [
        Stream.runDrain(hasty.changes),
        Stream.runDrain(node.get(Settler).changes),
        node.get(TreePlanner).state
      ]
      const failing = yield* Effect.forEach(waits, (wait) => Effect.forkChild(Effect.flip(wait)))
      const following = yield* Effect.forkChild(Stream.runDrain(settler.changes))
      yield* node.stop
      const later = [hasty.state, node.get(Settler).state, node.get(RewardAuditor).claim]
      const errors = [...yield* Fiber.joinAll(failing), ...yield* Effect.forEach(later, Effect.flip)]
      for (const error of errors) assert.instanceOf(error, NodeLost)
      assert.match(
        errors[3].message,
        /^the node does not answer \(cannot connect to 127.0.0.1:\d+: connection refused\): check/
      )

      const claiming = yield* Effect.forkChild(Context.get(patient, RewardAuditor).claim)
      yield* start(config)
      yield* Fiber.join(claiming)
      assert.isUndefined(following.pollUnsafe())
    }))

  it.effect("is told of a wrong secret, of a wrong option, and of a node that is too old", () =>
    Effect.gen(function*() {
      const { at, config, rpc, secret } = yield* withRpc
      yield* start(config)
      yield* makeSecret(at("other.secret"))
      const old = yield* listen({ secret, at: loopback, speaks: (protocol) => protocol === protocolOf("settler") })
      const cases = [
        [{ ...rpc, secretFile: at("other.secret") }, SecretRefused, /127.0.0.1:\d+, because it has another secret/],
        [{ ...rpc, secretFile: at("absent") }, ConfigurationUnusable, /absent: .*does not exist/],
        [{ ...rpc, secret: "0x" }, ConfigurationUnusable, /secret: there is no such field/],
        [{ ...rpc, patience: "0" }, ConfigurationUnusable, /patience/],
        [{ ...rpc, port: 0 }, ConfigurationUnusable, /port: .*`rpc.json`/],
        [undefined, ConfigurationUnusable, /options of `connectToNode`/],
        [{ ...rpc, ...old.address, patience: "2 seconds" }, NodeLost, /too old for version 1 of the public calls/]
      ]
      for (const [location, type, message] of cases) {
        const error = yield* failureOf(location)
        assert.instanceOf(error, type)
        assert.match(error.message, message)
      }
    }))

  it.effect("works with a node that lacks the history, and is told so when it asks for events", () =>
    Effect.gen(function*() {
      const { rpc, secret } = yield* withRpc
      const node = yield* listening({ secret, at: loopback })
      const first = serveRole("public-v1", PublicRpcs, Context.Service("test/Answers"))
      const answers = Layer.succeed(Context.Service("test/Answers"), {
        hello: () => Effect.void,
        claim: () => Effect.void
      })
      yield* Layer.build(Layer.provide(first, [answers, Layer.succeed(RoleTransport, node.transport)]))
      const tool = yield* Layer.build(connectToNode({ ...rpc, ...node.address, patience: "2 seconds" }))
      yield* Context.get(tool, RewardAuditor).claim
      assert.instanceOf(yield* Effect.flip(Stream.runDrain(Context.get(tool, Settlements).events())), NodeLost)
    }))

  it.effect("and a node take durations, bigints and redacted secrets, and no error shows a secret", () =>
    Effect.gen(function*() {
      const { at, config, rpc: { host, port }, secret: bytes } = yield* withRpc
      const secret = Redacted.make(Buffer.from(Redacted.value(bytes)).toString("hex"))
      const l1 = {
        addressesFile: config.l1.addressesFile,
        url: Redacted.make(config.l1.url),
        key: l1Accounts.proverKey
      }
      const settling = { ...config.settling, patience: Duration.minutes(3), maxFeePerGas: 5_000_000_000n }
      const given = { ...config, l1, settling, rpc: { host, port, secret }, api: { port: 0, token: secret } }
      const node = yield* start(given)
      assert.strictEqual(node.get(Prover).account, privateKeyToAddress(Redacted.value(l1Accounts.proverKey)))
      assert.isFalse(existsSync(at("data/api.token")))
      const tool = yield* Layer.build(connectToNode({ port, secret, patience: Duration.seconds(30) }))
      assert.strictEqual((yield* Context.get(tool, Settler).state).phase, "idle")
      yield* node.stop

      const hidden = Redacted.make("ftp://hunter2")
      const mistakes = [
        [{ l1: { ...l1, key: hidden } }, /l1\.key: it has no private key/],
        [{ l1: { ...l1, key: "hunter2" } }, /l1\.key/],
        [{ l1: { ...l1, key: hidden, keyFile: config.l1.keyFile } }, /l1\.key/],
        [{ l1: { ...l1, url: hidden } }, /l1\.url/],
        [{ rpc: { host, port, secret: hidden } }, /rpc\.secret: it has no valid secret/],
        [{ api: { port: 0, token: Redacted.make("") } }, /api\.token: it has no valid secret/],
        [{ cluster: { database: hidden, listen: loopback } }, /cluster\.database/],
        [{ settling: { ...settling, patience: Duration.infinity } }, /patience: .*a finite duration/],
        [{ settling: { ...settling, patience: Duration.seconds(-1) } }, /patience: .*negative/],
        [{ settling: { ...settling, maxFeePerGas: -1n } }, /maxFeePerGas: .*negative/]
      ]
      for (const [changes, expected] of mistakes) {
        const { message } = yield* Effect.flip(Effect.scoped(start({ ...given, ...changes })))
        assert.match(message, expected)
        assert.notInclude(message, "hunter2")
      }
    }))

  it.effect("that was built for version 1 of the public calls is understood", () =>
    Effect.gen(function*() {
      const { config, rpc: { host, port }, secret } = yield* withRpc
      yield* start(config)
      const socket = connectTls({
        host,
        port,
        ciphers: "ECDHE-PSK-CHACHA20-POLY1305",
        maxVersion: "TLSv1.2",
        ALPNProtocols: ["lignum/public/1"],
        pskCallback: () => ({ psk: Redacted.value(secret), identity: "lignum" }),
        checkServerIdentity: () => undefined
      })
      yield* Effect.addFinalizer(() => Effect.sync(() => socket.destroy()))
      const lines = createInterface({ input: socket })
      const say = (line) =>
        Effect.promise(async () => (socket.write(`${line}\n`), JSON.parse((await once(lines, "line"))[0])))

      assert.deepStrictEqual(yield* say(`{"_tag":"Ping"}`), { _tag: "Pong" })
      const done = { _tag: "Exit", requestId: 1, exit: { _tag: "Success", value: null } }
      assert.deepStrictEqual(yield* say(`{"_tag":"Request","id":1,"tag":"claim","payload":null,"headers":[]}`), done)
      const { values, ...chunk } = yield* say(
        `{"_tag":"Request","id":2,"tag":"settlerChanges","payload":null,"headers":[]}`
      )
      assert.deepStrictEqual([chunk, values[0].phase], [{ _tag: "Chunk", requestId: 2 }, "idle"])
      assert.deepInclude(yield* say(`{"_tag":"Interrupt","requestId":2}`), { _tag: "Exit", requestId: 2 })
    }))

  it.effect("finds a cluster by its database, and follows it to another host", () =>
    Effect.gen(function*() {
      const { config } = yield* silentNode
      const database = Redacted.value(yield* freshDatabase)
      assert.match((yield* failureOf({ database, patience: "2 seconds" })).message, /no cluster has been started/)
      assert.instanceOf(yield* failureOf({ database: `${database}_absent` }), ConfigurationUnusable)

      const first = yield* start({ ...config, cluster: { database, name: "first", listen: loopback } })
      const tool = yield* Layer.build(connectToNode({ database }))
      const settler = Context.get(tool, Settler)
      assert.deepStrictEqual(yield* settler.state, yield* first.get(Settler).state)
      const following = yield* Effect.forkChild(Stream.runDrain(settler.changes))
      yield* first.stop

      const claiming = yield* Effect.forkChild(Context.get(tool, RewardAuditor).claim)
      const second = { database, name: "second", roles: ["control"], l1: { key: l1Accounts.proverKey } }
      yield* Effect.forkScoped(runHost(second, { proofSystem }))
      yield* until("the second host takes the claim", () => claiming.pollUnsafe())
      yield* Fiber.join(claiming)
      assert.strictEqual((yield* settler.state).phase, "idle")
      assert.isUndefined(following.pollUnsafe())
    }).pipe(Effect.scoped, Effect.provide(Postgres.layer)), { tags: ["postgres"] })
})
