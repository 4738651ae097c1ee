import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it, vi } from "@effect/vitest"
import { Context, Duration, Effect, Schema } from "effect"
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import { NodeConfigJson, readNodeConfig } from "../../../src/prover/node/NodeConfig.ts"
import { costsOf, setCosts } from "../../../src/prover/node/NodeService.ts"
import { roleSettings } from "../../../src/prover/node/RoleSettings.ts"
import { FeeOptions } from "../../../src/prover/roles/fees/FeeOptions.ts"
import { least, leastJoin } from "./configurations.ts"

const inFolder = <A, E, R>(use: (folder: string, write: (config: unknown) => string) => Effect.Effect<A, E, R>) =>
  Effect.gen(function*() {
    const folder = yield* Effect.acquireRelease(
      Effect.sync(() => mkdtempSync(join(tmpdir(), "lignum-config-"))),
      (path) => Effect.sync(() => rmSync(path, { recursive: true }))
    )
    mkdirSync(join(folder, "node"))
    return yield* use(folder, (config) => {
      const file = join(folder, "node", "node.json")
      writeFileSync(file, typeof config === "string" ? config : JSON.stringify(config))
      return file
    })
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))

describe("the configuration of a node", () => {
  it.effect("needs only values without a default; paths are relative to the file", () =>
    inFolder((folder, write) =>
      Effect.gen(function*() {
        const config = yield* readNodeConfig(write(least))
        assert.strictEqual(config.data, join(folder, "node", "data"))
        assert.strictEqual(config.l1.addressesFile, join(folder, "addresses.json"))
        assert.strictEqual(config.l1.confirmations, 3)
        assert.isTrue(config.settling.profitableOnly && config.settling.redundancy && config.settling.revertUnproven)
        assert.strictEqual(config.settling.when, "race")
        assert.strictEqual(config.work.reservationPrice, 0n)
        assert.strictEqual(Duration.toSeconds(config.settling.patience), 120)
        assert.isUndefined(config.rpc)
        assert.isUndefined(config.flagging)
      })
    ))

  it.effect("is what it was after it was written and read", () =>
    inFolder((_, write) =>
      Effect.gen(function*() {
        const given = yield* readNodeConfig(write({
          ...least,
          rpc: { host: "127.0.0.1", port: 0, secretFile: "rpc.secret" },
          flagging: { provingCost: "7", flagAfter: "1 minute" },
          work: { reservationPrice: "20000000000" }
        }))
        assert.deepStrictEqual(yield* readNodeConfig(write(yield* Schema.encodeEffect(NodeConfigJson)(given))), given)
      })
    ))

  it.effect("a node that skips losses flags by the pay of a block's own proof", () =>
    inFolder((_, write) =>
      Effect.gen(function*() {
        const config = yield* readNodeConfig(write({ ...least, flagging: { provingCost: "7" } }))
        const costs = costsOf(config)
        const [merged, unmerged] = [true, false].map((merges) =>
          Context.get(roleSettings(config, costs, Effect.succeedNone, merges), FeeOptions)
        )
        assert.strictEqual(merged.flagging.leafShare, 7_500)
        yield* setCosts(costs)(7n)
        assert.deepStrictEqual([merged.flagging.leafShare, unmerged.flagging.leafShare], [6_000, 7_500])
      })
    ))

  it.effect("what is wrong is named with its place", () =>
    inFolder((folder, write) =>
      Effect.gen(function*() {
        const refused = (config: unknown) =>
          Effect.map(Effect.flip(readNodeConfig(write(config))), ({ message }) => message)
        assert.match(
          yield* refused({ ...least, settling: { ...least.settling, when: "never" } }),
          /node\.json: settling\.when: .*"race".*"turns"/
        )
        assert.match(
          yield* refused({ ...least, l1: { ...least.l1, url: "localhost" } }),
          /l1\.url: .*http:\/\/127\.0\.0\.1:8545/
        )
        assert.match(
          yield* refused({ ...least, l1: { ...least.l1, earnings: zeroAddress } }),
          /l1\.earnings: Expected an address that has an owner/
        )
        assert.match(yield* refused({ ...least, proving: { ...least.proving, niceness: 20 } }), /proving\.niceness/)
        assert.match(
          yield* refused({ ...least, settling: { ...least.settling, pateince: "1 minute" } }),
          /settling\.pateince: there is no such field; did you mean `patience`\?/
        )
        assert.match(
          yield* refused({ ...least, ledger: { ...least.ledger, colour: "red" } }),
          /ledger\.colour: there is no such field; the fields here are url/
        )
        assert.match(yield* refused({ ...least, l1: {} }), /l1: these fields are missing: url, addressesFile/)
        assert.match(
          yield* refused({ ...least, settling: { ...least.settling, dailyBudget: 5 } }),
          /settling\.dailyBudget: Expected an amount with its unit.*: put the value in quotes/
        )
        assert.match(yield* refused({ ...least, settling: { ...least.settling, maxFeePerGas: "-1" } }), /maxFeePerGas/)
        assert.match(
          yield* refused({ ...least, settling: { ...least.settling, patience: "Infinity" } }),
          /settling\.patience: Expected a finite duration/
        )
        assert.match(yield* refused("{"), /it is not JSON/)
        assert.match(
          (yield* Effect.flip(readNodeConfig(join(folder, "none.json")))).message,
          /none\.json: the file does not exist/
        )
      })
    ))

  it.effect("may come from flags and variables, which take precedence over the file", () =>
    inFolder((folder, write) =>
      Effect.gen(function*() {
        const file = write(least)
        const set = (name: string, value: string) => vi.stubEnv(name, value)
        yield* Effect.addFinalizer(() => Effect.sync(() => vi.unstubAllEnvs()))
        set("LIGNUM_L1_URL", "http://one.example,http://two.example")
        set("LIGNUM_L1_KEY_FILE", "here.key")
        set("LIGNUM_PROVING_WORKERS", "3")
        set("LIGNUM_GOSSIP_LISTEN", "/ip4/0.0.0.0/tcp/9000")
        set("LIGNUM_SETTLING_DAILY_BUDGET", "5 wei")
        set("LIGNUM_SETTLING_PATIENCE", "")
        const config = yield* readNodeConfig(file, { "proving.workers": "4", "settling.redundancy": "false" })
        assert.deepStrictEqual(config.l1.url, ["http://one.example", "http://two.example"])
        assert.strictEqual(config.l1.keyFile, join(process.cwd(), "here.key"))
        assert.strictEqual(config.l1.addressesFile, join(folder, "addresses.json"))
        assert.strictEqual(config.proving.workers, 4)
        assert.deepStrictEqual(config.gossip?.listen, ["/ip4/0.0.0.0/tcp/9000"])
        assert.strictEqual(config.settling.dailyBudget, 5n)
        assert.isFalse(config.settling.redundancy)

        writeFileSync(`${folder}/join.json`, JSON.stringify(leastJoin))
        set("LIGNUM_JOIN", `${folder}/join.json`)
        set("LIGNUM_DATA", folder)
        assert.strictEqual((yield* readNodeConfig(undefined)).data, folder, "no file is needed")

        const refusal = Effect.map(Effect.flip(readNodeConfig(undefined)), ({ message }) => message)
        set("LIGNUM_PROVING_WORKERS", "many")
        assert.match(yield* refusal, /cannot use LIGNUM_PROVING_WORKERS: Expected/)
        set("LIGNUM_PROVING_WORKRES", "2")
        assert.match(
          yield* refusal,
          /cannot use LIGNUM_PROVING_WORKRES: there is no such variable; did you mean LIGNUM_PROVING_WORKERS\?/
        )
        delete process.env["LIGNUM_PROVING_WORKRES"]
        set("LIGNUM_L1_KEY", "0x01")
        assert.match(
          yield* refusal,
          /write the value into a file of mode 600, and name that file in LIGNUM_L1_KEY_FILE/
        )
      })
    ))

  it.effect.each(["LIGNUM", "LIGNUM_API", "LIGNUM_QUOTE"])(
    "ignores Kubernetes' variables for a Service %s",
    (service) =>
      inFolder((_, write) =>
        Effect.gen(function*() {
          yield* Effect.addFinalizer(() => Effect.sync(() => vi.unstubAllEnvs()))
          const file = write(least)
          const without = yield* readNodeConfig(file)
          const host = "127.0.0.1"
          const port = "7"
          const url = "tcp://127.0.0.1:7"
          const links = {
            SERVICE_HOST: host,
            SERVICE_PORT: port,
            SERVICE_PORT_WEB_PAGE: port,
            PORT: url,
            PORT_7_TCP: url
          }
          const parts = { PORT_7_TCP_PROTO: "tcp", PORT_7_TCP_PORT: port, PORT_7_UDP_ADDR: host }
          for (const [name, value] of Object.entries({ ...links, ...parts })) vi.stubEnv(`${service}_${name}`, value)
          assert.deepStrictEqual(yield* readNodeConfig(file), without)
          vi.stubEnv("LIGNUM_API_PORT", "8")
          assert.strictEqual((yield* readNodeConfig(file)).api.port, 8)
          vi.stubEnv("LIGNUM_PORT", "8")
          assert.match((yield* Effect.flip(readNodeConfig(file))).message, /LIGNUM_PORT: there is no such variable/)
        })
      )
  )

  it.effect("neither asks a provider nor starts a program that only the rollup's join.json names", () =>
    inFolder((folder, write) =>
      Effect.gen(function*() {
        const join = (changes: object) =>
          writeFileSync(`${folder}/join.json`, JSON.stringify({ ...leastJoin, ...changes }))
        const own = { join: "../join.json", data: "data", l1: { keyFile: "l1.key" } }
        const withProvider = { ...own, l1: { ...own.l1, url: "https://l1.example" } }
        const refusal = (config: object) =>
          Effect.map(Effect.flip(readNodeConfig(write(config))), ({ message }) => message)

        join({ l1: { url: "https://hostile.example" } })
        assert.match(yield* refusal(own), /l1\.url: this field is missing/)
        join({ chainId: 31_337, l1: { url: "http://127.0.0.1:8545" } })
        assert.strictEqual((yield* readNodeConfig(write(own))).l1.url, "http://127.0.0.1:8545")

        join({})
        mkdirSync(`${folder}/keys`)
        writeFileSync(
          `${folder}/keys/manifest.json`,
          JSON.stringify({ system: "hostile", command: ["./steal", "l1.key"] })
        )
        assert.match(yield* refusal(withProvider), /keys starts the program `\.\/steal l1\.key`.*proving\.keys/)
        assert.strictEqual(
          (yield* readNodeConfig(write({ ...withProvider, proving: { keys: "../keys" } }))).proving.keys,
          `${folder}/keys`
        )
      })
    ))
})
