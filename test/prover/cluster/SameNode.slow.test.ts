// @module-tag realtime
// @module-tag postgres
/** An operator is the same node on one host and on two. Neither L1 nor the ledger answers here. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Duration, Effect, FileSystem, Layer, Logger, Predicate, Record, Redacted, Schema, Tracer } from "effect"
import { createServer } from "node:net"
import { join } from "node:path"
import { inspect } from "node:util"
import { toHex } from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { openSigner } from "../../../src/chains/l1/account/Signer.ts"
import { Deployment } from "../../../src/chains/l1/contracts/Deployment.ts"
import * as ModelProofs from "../../../src/laboratory/ModelProofs.ts"
import { complete, defaultOf, valueAt } from "../../../src/platform/config/ConfigurationFields.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { ProofSystem } from "../../../src/proofs/ProofSystem.ts"
import { joinOperator } from "../../../src/prover/cluster/OperatorHost.ts"
import * as SharedConfig from "../../../src/prover/cluster/SharedConfig.ts"
import { publicHintKey, voucherData } from "../../../src/prover/gossip/HintSignature.ts"
import { loadIdentity } from "../../../src/prover/gossip/libp2p/Identity.ts"
import { startNode } from "../../../src/prover/Node.ts"
import { loadOperatorSettings } from "../../../src/prover/node/buildNode.ts"
import { decodeNodeConfig, NodeConfig, nodeFields } from "../../../src/prover/node/NodeConfig.ts"
import { hintDomain } from "../../../src/prover/node/Ports.ts"
import * as PostgresDatabase from "../../../src/prover/store/PostgresDatabase.ts"
import { lignumHere } from "../../cli/lignum.ts"
import { ask } from "../api/http.ts"
import { account } from "../../chains/l1/web3signer.ts"
import { least, leastJoin } from "../node/configurations.ts"
import { freshDatabase, Postgres } from "../../support/postgres.ts"
import { loopback, quietly } from "./hosts.ts"
import { until } from "../../support/until.ts"

/** The fields that stay on the first host's machine. Every other field must reach all hosts. */
const machineFields = new RegExp(
  "^(join|rollupFile|data|rpc\\..*|cluster\\..*|api\\.tokenFile|l1\\.(addressesFile|deployedWithin|keyFile|passwordFile)" +
    "|proving\\.(keys|setup|command|acceptCommand|workers|niceness|allow.*))$"
)

const proofSystem = ModelProofs.layer({ capacity: 1 })
const prover = privateKeyToAccount(toHex(8n, { size: 32 }))
const decode = Schema.decodeUnknownSync(NodeConfig)

/** A configuration in which each of the operator's fields differs from its default, and no two amounts are equal. */
const unusual = Effect.gen(function*() {
  const fs = yield* FileSystem.FileSystem
  const data = yield* fs.makeTempDirectoryScoped()
  const [silent, api, quotes, peers] = yield* freePorts(4)
  const url = (path: string) => `http://127.0.0.1:${silent}/${path}`
  const { id, verifyingKeys } = yield* Effect.provide(ProofSystem, proofSystem)
  const proofSystems = { [id]: { id: 1, verifier: leastJoin.vault, verifyingKeys } }
  const deployment = Schema.decodeUnknownSync(Deployment)({ ...leastJoin, chainId: 31_337, proofSystems })
  const addressesFile = join(yield* fs.makeTempDirectoryScoped(), "addresses.json")
  yield* fs.writeFileString(addressesFile, JSON.stringify(Schema.encodeSync(Deployment)(deployment)))
  const hintKey = publicHintKey(Redacted.make(toHex((yield* loadIdentity(join(data, "peer.key"))).raw)))
  const authorisation = yield* Effect.promise(() => prover.signTypedData(voucherData(hintDomain(deployment), hintKey)))
  const l1 = {
    url: [url("one"), url("two")],
    sendUrl: url("relay"),
    addressesFile,
    signer: { url: url("signer"), account },
    earnings: leastJoin.vault,
    prover: { account: prover.address, authorisation },
    pollInterval: "7 seconds",
    confirmations: 5
  }
  const address = `/ip4/127.0.0.1/tcp/${peers}`
  const json = {
    data,
    rollup: least.rollup,
    l1,
    ledger: { url: url("ledger"), maxWitnessFile: 17, spread: false },
    proving: { developmentKeys: true, timeLimit: "19 minutes", bigFrom: "23" },
    work: {
      reservationPrice: "29",
      strategy: "greedy",
      standBack: false,
      unblockAtLoss: true,
      lossAllowance: "103000000000000",
      grace: "31 seconds",
      peers: [{ prover: account, capacity: 2 }]
    },
    gossip: {
      listen: [address],
      announce: [address],
      bootstrap: [`/ip4/127.0.0.1/tcp/${silent}`],
      startedWithin: "1 hour",
      maxInbound: 101,
      mdns: true
    },
    settling: unusualSettling,
    flagging: { provingCost: "37", minMargin: "41", flagAfter: "43 seconds" },
    buying: { dailyBudget: "101000000000000", atLoss: true },
    quotePort: quotes,
    api: { host: "localhost", port: api, hostNames: ["prover.example"] },
    telemetry: { otlp: url("traces") }
  }
  // Looking for peers on the local network would leave the loopback interface.
  return {
    json,
    local: complete({ gossip: { mdns: false } }, json) as object,
    deployment,
    api: `http://localhost:${api}`
  }
})

const unusualSettling = {
  when: "turns",
  blocksPerUpdate: 6,
  maxBlocks: 18,
  patience: "47 seconds",
  profitableOnly: false,
  maxLoss: "53000000000000",
  maxFeePerGas: "6100000000",
  maxPriorityFeePerGas: "670000000",
  minPriorityFeePerGas: "71000000",
  dailyBudget: "7300000000000000",
  grossDailyBudget: "79000000000000000",
  replaceAfter: "83 seconds",
  headStart: "89 seconds",
  claimAtLeast: "97000000000000",
  redundancy: false,
  revertUnproven: false
}

const readOwn = (json: object) => decodeNodeConfig(json, "the test's configuration")

/** A port that notes what its callers say first, and hangs up. */
const doorbell = Effect.gen(function*() {
  const bell = { port: (yield* freePorts(1))[0], heard: "" }
  const server = createServer((socket) =>
    socket.on("error", () => {}).once("data", (bytes) => (bell.heard += bytes, socket.destroy()))
  )
  yield* Effect.acquireRelease(
    Effect.sync(() => server.listen(bell.port, "127.0.0.1")),
    () => Effect.sync(() => server.close())
  )
  return bell
})

/** Starts a first host that only proves. */
const firstHost = (json: object, database: Redacted.Redacted<string>) => {
  const cluster = { database: Redacted.value(database), name: "first", listen: loopback, roles: ["prover"] }
  const config = "join" in json ? readOwn({ ...json, cluster }) : Effect.succeed(decode({ ...json, cluster }))
  return Effect.flatMap(config, (each) => startNode(each, { proofSystem }))
}

/** Starts two hosts. The second has all roles, and knows nothing but the database. */
const twoHosts = Effect.fnUntraced(function*(json: object, given?: Redacted.Redacted<string>) {
  const database = given ?? (yield* freshDatabase)
  const first = yield* firstHost(json, database)
  const proving = { keys: [], workers: 1, niceness: 0 }
  const host = { database, name: "second", listen: loopback, data: undefined, proving, drainWithin: Duration.zero }
  yield* joinOperator({ ...host, roles: ["control"], sizes: ["small", "big"] }, { proofSystem })
  return first
})

const stateAt = (api: string, holds: (node: any) => boolean) =>
  until(
    `${api} shows ${holds}`,
    Effect.tryPromise(async () => JSON.parse((await ask(`${api}/api/v1/state`)).text).node),
    {
      holds: (node) => node && holds(node)
    }
  )

const allRolesRun = (api: string) =>
  stateAt(api, ({ roles }) => roles.filter(({ state }: any) => state === "running").length === 8)

/** The data in a service or in options, without methods. */
const dataIn = (value: unknown, name = ""): unknown => {
  if (name === "reservationPrice" && Effect.isEffect(value)) return Effect.runSync(value as Effect.Effect<bigint>)
  // viem gives each client a random one.
  if (name === "uid") return undefined
  if (Duration.isDuration(value)) return Duration.format(value)
  if (Array.isArray(value)) return value.map((item) => dataIn(item))
  if (!Predicate.isObjectKeyword(value)) return value
  if (Effect.isEffect(value) || !(Object.getPrototypeOf(value) === Object.prototype || "_tag" in value))
    return undefined
  const data = Record.filter(Record.map(value as Record<string, unknown>, dataIn), Predicate.isNotUndefined)
  return Record.isEmptyRecord(data) ? undefined : data
}

/** Notes all of lignum's services and options that any fiber of a node has, so that a future one is compared, too. */
class Spy {
  readonly #contexts = new WeakSet<object>()
  readonly #services = new Map<string, Set<unknown>>()
  readonly lines: Array<string> = []

  readonly on = <A, E, R>(start: Effect.Effect<A, E, R>) => {
    const context: Tracer.Tracer["context"] = (primitive, fiber) => {
      if (!this.#contexts.has(fiber.context)) {
        this.#contexts.add(fiber.context)
        for (const [key, value] of fiber.context.mapUnsafe)
          this.#services.set(key, (this.#services.get(key) ?? new Set()).add(value))
      }
      return primitive["~effect/Effect/evaluate"](fiber)
    }
    return start.pipe(
      Effect.withTracer(Tracer.make({ span: (options) => new Tracer.NativeSpan(options), context })),
      Effect.provideService(
        Logger.CurrentLoggers,
        new Set([Logger.make(({ message }) => void this.lines.push(String(message)))])
      )
    )
  }

  /** For each name, the different data that it had. */
  get settings(): Record<string, ReadonlyArray<any>> {
    const own = [...this.#services].filter(([key]) => key.startsWith("lignum/"))
    return Object.fromEntries(own.map(([key, values]) => {
      const byText = new Map(
        [...values].map((value) => dataIn(value)).map((data) => [inspect(data, { depth: null }), data])
      )
      return [key.slice("lignum/".length), [...byText.keys()].sort().map((text) => byText.get(text))]
    }))
  }
}

/** Runs a node until all its roles run, and then sets another price. */
const observe = Effect.fnUntraced(function*<E, R>(start: Effect.Effect<unknown, E, R>, api: string, data: string) {
  const spy = new Spy()
  yield* spy.on(start)
  yield* allRolesRun(api)
  const settings = spy.settings
  const token = yield* (yield* FileSystem.FileSystem).readFileString(join(data, "api.token"))
  const headers = {
    authorization: `Bearer ${token.trim()}`,
    "content-type": "application/json",
    host: "prover.example"
  }
  const act = (method: string, path: string, body = "") =>
    Effect.promise(() => ask(`${api}/api/v1/${path}`, { method, headers, body }))
  const answers = [yield* act("POST", "price", `{"price":"101"}`), yield* act("POST", "roles/proving-worker/restart")]
  assert.deepStrictEqual(answers.map(({ status }) => status), [204, 202], answers.map(({ text }) => text).join())
  const repriced = yield* until("the planner has the new price", () => spy.settings, {
    holds: ({ PlannerOptions }) => PlannerOptions![0].reservationPrice === 101n
  })
  const said = new Set(spy.lines.filter((line) => /^(prover \S+ is running|the node (can be|answers))/.test(line)))
  return { settings, repriced, said }
}, Effect.scoped)

const services = Layer.mergeAll(Postgres.layer, NodeServices.layer, quietly)

layer(services, { excludeTestServices: true })("a node on one host and on two", (it) => {
  it.effect("each field that is not a machine's own reaches the other hosts", () =>
    Effect.gen(function*() {
      const { deployment, json } = yield* unusual
      const config = decode(json)
      const operator = yield* loadOperatorSettings(config, yield* openSigner(config.l1))
      const shared = yield* Effect.andThen(SharedConfig.publish({ ...operator, deployment }), SharedConfig.read).pipe(
        Effect.provide(PostgresDatabase.layer(yield* freshDatabase))
      )
      for (const field of nodeFields) {
        const { name } = field
        assert.deepStrictEqual(
          valueAt(shared, name),
          machineFields.test(name) ? undefined : valueAt(config, name),
          name
        )
        if (machineFields.test(name)) continue
        assert.isDefined(valueAt(json, name), `set ${name} in \`unusual\`, or list it in \`machineFields\``)
        assert.notDeepEqual(valueAt(json, name), defaultOf(field), name)
      }
    }))

  it.effect("FM-3: all roles and ports have the same options, also after a new price", () =>
    Effect.gen(function*() {
      const { api, json: { data }, local } = yield* unusual
      const one = yield* observe(startNode(decode(local), { proofSystem }), api, data)
      const two = yield* observe(twoHosts(local), api, data)
      for (const moment of ["settings", "repriced"] as const) {
        const [machine] = one[moment]["ProvingHost"]!
        const hosts = ["first", "second"].map((name) => ({ ...machine, name }))
        // In a cluster, only the proof exchange has the peers.
        const gossip = [...one[moment]["ProofGossip"]!, { self: "none" }]
        const expected = { ...one[moment], Database: two[moment]["Database"], ProvingHost: hosts, ProofGossip: gossip }
        assert.deepStrictEqual<unknown>(Record.filter(two[moment], (_, key) => key in expected), expected, moment)
      }
      assert.deepStrictEqual([two.said, one.said.size], [one.said, 3])
      const costs = [two.settings, two.repriced].map(({ FeeOptions, PlannerOptions }) => [
        PlannerOptions![0].reservationPrice,
        FeeOptions![0].flagging.costPerGas
      ])
      assert.deepStrictEqual(costs, [[29n, 37n], [101n, 101n]])
      assert.includeMembers(Object.keys(one.settings), [
        "SettlerOptions",
        "AuditorOptions",
        "ViemL1Options",
        "HintSigner"
      ])
    }))

  it.effect("a host shows the alarm about a remote signer that does not answer", () =>
    Effect.gen(function*() {
      const { api, json: { l1: { prover: _, ...l1 } }, local } = yield* unusual
      const first = yield* twoHosts({ ...local, l1 })
      const { alarms } = yield* stateAt(
        api,
        ({ alarms }) => alarms.some(({ code }: any) => code === "SignatureMissing")
      )
      assert.match(JSON.stringify(alarms), /the proof exchange waits to start/)
      // The first host runs no role, and its program sees them all the same.
      yield* until("the first host's program sees the alarm", first.alarms, {
        holds: (all) => all.some(({ code }) => code === "SignatureMissing")
      })
    }))

  it.effect("`lignum status` reads a cluster through its database alone", () =>
    Effect.gen(function*() {
      const { api, json: { data }, local } = yield* unusual
      const fs = yield* FileSystem.FileSystem
      const database = yield* freshDatabase
      const file = join(data, "database.url")
      const config = join(data, "prover.json")
      yield* fs.writeFileString(file, Redacted.value(database), { mode: 0o600 })
      const status = (...flags) => Effect.promise(() => lignumHere(["status", ...flags]))
      assert.match((yield* status("--database-file", file)).stderr, /no cluster has been started on this database/)
      assert.match((yield* status("--database-file", file, "--url", api)).stderr, /give only one/)

      yield* twoHosts(local, database)
      yield* allRolesRun(api)
      // On another machine, nothing listens at the API's port.
      const elsewhere = {
        data: "elsewhere",
        api: { port: (yield* freePorts(1))[0] },
        cluster: { database: "database.url" }
      }
      yield* fs.writeFileString(config, JSON.stringify(elsewhere))
      for (const flags of [["--database-file", file], ["--config", config]]) {
        const { stderr, stdout } = yield* status(...flags)
        assert.match(stdout, /[●!] second +control/, stderr)
      }
    }))

  for (const hosts of [1, 2]) {
    it.effect(`a node on ${hosts} hosts follows the ledger and the peers in a new join.json`, () =>
      Effect.gen(function*() {
        const { deployment, json: { gossip: { bootstrap, ...gossip }, l1, ledger, ...own } } = yield* unusual
        const fs = yield* FileSystem.FileSystem
        const write = (addresses: object) => {
          const file = {
            ...leastJoin,
            ...Schema.encodeSync(Deployment)(deployment),
            proving: { keys: [] },
            ...addresses
          }
          return fs.writeFileString(l1.addressesFile, JSON.stringify(file))
        }
        yield* write({ ledger, bootstrap })
        const json = { ...own, l1, gossip: { ...gossip, mdns: false }, join: l1.addressesFile }
        yield* hosts === 1 ? startNode(yield* readOwn(json), { proofSystem }) : twoHosts(json)
        const server = yield* doorbell
        const peer = yield* doorbell
        yield* write({
          ledger: { url: `http://127.0.0.1:${server.port}` },
          bootstrap: [`/ip4/127.0.0.1/tcp/${peer.port}`]
        })
        yield* until(
          "both are called",
          () => server.heard.includes("GET /genesis") && peer.heard.includes("multistream"),
          { within: "1 minute" }
        )
      }))
  }

  it.effect("the first host refuses the database of another rollup, and leaves its configuration", () =>
    Effect.gen(function*() {
      const { deployment, json, local } = yield* unusual
      const database = yield* freshDatabase
      yield* Effect.scoped(firstHost(local, database))
      const other = Schema.encodeSync(Deployment)(new Deployment({ ...deployment, registry: account }))
      yield* (yield* FileSystem.FileSystem).writeFileString(json.l1.addressesFile, JSON.stringify(other))
      const { message } = yield* Effect.flip(Effect.scoped(firstHost(local, database)))
      assert.match(message, /has a prover's data of another rollup: set `cluster.database` to a new database/)
      assert.deepStrictEqual(
        (yield* Effect.provide(SharedConfig.read, PostgresDatabase.layer(database))).deployment,
        deployment
      )
    }))
})
