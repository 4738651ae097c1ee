// @module-tag realtime
/** `lignum doctor`: faults of a prover on one rollup, each with the cure that it prints. */
import { assert, describe } from "@effect/vitest"
import { Clock, Context, Effect, Layer, Option, Schema, Stream } from "effect"
import { execFileSync } from "node:child_process"
import { chmodSync, cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { fileURLToPath } from "node:url"
import { parseEther } from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { anvil } from "viem/chains"
import { storeOf } from "../../src/prover/checks/FileChecks.ts"
import { watchNode } from "../../src/prover/checks/NodeChecks.ts"
import { Header } from "../../src/domain/Block.ts"
import type { ConditionCode } from "../../src/domain/Condition.ts"
import { StateRoot, toAddress } from "../../src/domain/Hash.ts"
import * as Anvil from "../../src/devnet/anvil/Anvil.ts"
import { readDeployment } from "../../src/chains/l1/contracts/Deployment.ts"
import { LedgerSource } from "../../src/chains/ledger/LedgerSource.ts"
import { readNodeConfig } from "../../src/prover/node/NodeConfig.ts"
import { devnetKeysDirectory } from "../../src/proofs/keys/CircuitManifest.ts"
import { Alarms } from "../../src/platform/telemetry/Alarms.ts"
import { serveLedger } from "../../src/rollup/ledger/LedgerServer.ts"
import { Store } from "../../src/prover/store/Store.ts"
import { serveSigner } from "../chains/l1/web3signer.ts"
import { RpcRefusal, startHostileProvider } from "../e2e/attacks/hostileProvider.ts"
import { startPeer } from "../prover/checks/peer.ts"
import { live } from "../rollup/deploying.ts"
import { lignumHere } from "./lignum.ts"

interface Fault {
  readonly code: ConditionCode
  readonly plant: () => unknown
  /** Whether a starting node finds it, too. */
  readonly atStart?: boolean
  /** What the cure says, and what a person does then. Without it, the test runs the command in the cure. */
  readonly cure?: readonly [RegExp, () => unknown]
}

interface Report {
  readonly checks: ReadonlyArray<
    { readonly subject: string; readonly result: string; readonly code?: string; readonly cure?: string }
  >
}

interface Section {
  [name: string]: unknown
}

const nowhere = "http://127.0.0.1:9"
const foreignKeys = fileURLToPath(new URL("../../examples/python/keys", import.meta.url))

/** Serves a ledger that has only its first block. */
const serve = (genesis: Header) =>
  Effect.provideService(serveLedger({ at: { host: "127.0.0.1", port: 0 } }), LedgerSource, {
    genesis: Effect.succeed(genesis),
    blocks: () => Stream.never,
    witness: () => Effect.never,
    checkpoints: () => Stream.never
  })

describe("lignum doctor", () => {
  live(
    "finds each of many faults, and the cure that it prints works",
    ({ at, chain, configuration, configure, deploy, url, wallet }) =>
      Effect.gen(function*() {
        const genesis = Schema.decodeSync(Header)(configuration.genesis)
        const ledger = yield* serve(genesis)
        const otherLedger = yield* serve(new Header({ ...genesis, stateRoot: StateRoot.make(`0x${"1".repeat(64)}`) }))
        const otherChain = yield* Anvil.start({ port: 0, chainId: 1 })
        const emptyChain = yield* Anvil.start({ port: 0, chainId: anvil.id })
        configure({ ledger: { url: ledger }, bootstrap: [yield* startPeer] })
        yield* deploy

        const readOnly = yield* startHostileProvider(url)
        readOnly.lie("eth_sendRawTransaction", () => Promise.reject(new RpcRefusal("Method not found", -32_601)))

        const config = at("prover.json")
        /** Sets a field of the prover's configuration, or removes it. */
        const set = (path: string, value?: unknown) => {
          const all = JSON.parse(readFileSync(config, "utf8")) as Section
          const names = path.split(".")
          const last = names.pop()!
          names.reduce((section, name) => (section[name] ??= {}) as Section, all)[last] = value
          writeFileSync(config, JSON.stringify(all))
        }
        const present = yield* Clock.Clock
        const late = Object.assign(Object.create(present) as Clock.Clock, {
          currentTimeMillis: Effect.map(present.currentTimeMillis, (now) => now - 7_200_000)
        })
        let clock = Context.empty()
        const lignum = (words: string) => Effect.promise(() => lignumHere(words.split(" "), { settings: clock }))
        const examine = Effect.map(lignum(`doctor --config ${config} --json`), ({ code, stderr, stdout }) => {
          assert.notStrictEqual(stdout, "", stderr)
          if (code === 0) assert.match(stdout, /"the highest gas price".*with this node's settings, .*base fee/)
          if (code === 0)
            assert.match(stdout, /"the cost of proving".*it is not set.*lignum price --config \S+ --cost-per-hour/)
          return {
            code,
            stderr,
            faults: (JSON.parse(stdout) as Report).checks.filter(({ result }) => result === "missing")
          }
        })

        yield* lignum(`init --join ${at("join.json")} --config ${config} --l1-key-file ${at("l1.key")} --l1 ${url}`)
        const { address } = privateKeyToAccount(readFileSync(at("l1.key"), "utf8").trim() as `0x${string}`)
        const pay = async () => {
          await chain.waitForTransactionReceipt({
            hash: await wallet.sendTransaction({ to: address, value: parseEther("10") })
          })
        }
        const store = at("my data/node.db")
        writeFileSync(at("rpc.secret"), "5".repeat(64), { mode: 0o600 })
        set("rpc", { host: "127.0.0.1", port: 0, secretFile: "rpc.secret" })
        set("api.port", 0)
        const signer = yield* Effect.promise(() => serveSigner({ eth_accounts: async () => [address] }))

        const faults: ReadonlyArray<Fault> = [
          { code: "AccountLow", plant: () => {}, cure: [new RegExp(`Send ether to ${address}`), pay] },
          { code: "NotRegistered", plant: () => {} },
          { code: "EarningsElsewhere", plant: () => set("l1.earnings", wallet.account.address) },
          { code: "FileUnusable", plant: () => chmodSync(at("l1.key"), 0o644) },
          { code: "FileUnusable", plant: () => chmodSync(at("rpc.secret"), 0o644) },
          {
            code: "FileUnusable",
            plant: () => set("l1.keyFile", "none.key"),
            cure: [/name another file in the configuration/, () => set("l1.keyFile", "l1.key")]
          },
          {
            code: "L1Unavailable",
            atStart: true,
            plant: () => set("l1.url", nowhere),
            cure: [/configure another one/, () => set("l1.url", url)]
          },
          {
            code: "ProviderFailing",
            atStart: true,
            plant: () => set("l1.url", [url, nowhere]),
            cure: [/name another one in `l1\.url/, () => set("l1.url", [url, url])]
          },
          {
            code: "L1Unavailable",
            plant: () => set("l1.url", readOnly.url),
            cure: [/configure another one/, () => set("l1.url", url)]
          },
          {
            code: "ChainDiffers",
            atStart: true,
            plant: () => set("l1.url", otherChain.url),
            cure: [/Name a provider of chain 31337 in `l1\.url`/, () => set("l1.url", url)]
          },
          {
            code: "ContractsMissing",
            atStart: true,
            plant: () => set("l1.url", emptyChain.url),
            cure: [/name another provider in `l1\.url`/, () => set("l1.url", url)]
          },
          {
            code: "ContractsDiffer",
            atStart: true,
            plant: () => set("rollup", { parameters: { bond: "7" } }),
            cure: [/remove `rollup` from the configuration/, () => set("rollup")]
          },
          {
            code: "LedgerUnavailable",
            atStart: true,
            plant: () => set("ledger", { url: nowhere }),
            cure: [/answers? at `ledger\.url`/, () => set("ledger", { url: ledger })]
          },
          {
            code: "LedgerForeign",
            atStart: true,
            plant: () => set("ledger", { url: otherLedger }),
            cure: [/Name this rollup's ledger in `ledger\.url`/, () => set("ledger", { url: ledger })]
          },
          {
            code: "ClockOff",
            atStart: true,
            plant: () => void (clock = Context.make(Clock.Clock, late)),
            cure: [/Set the clock/, () => void (clock = Context.empty())]
          },
          {
            code: "PeersUnreachable",
            atStart: true,
            plant: () => set("gossip", { listen: ["/ip4/127.0.0.1/tcp/0"], bootstrap: ["/ip4/127.0.0.1/tcp/9"] }),
            cure: [/name provers that are running in `gossip\.bootstrap`/, () => set("gossip")]
          },
          {
            code: "KeysForeign",
            plant: () => set("proving.keys", foreignKeys),
            cure: [/Set `proving\.keys` to the keys of that deployment/, () => set("proving")]
          },
          {
            code: "FileUnusable",
            plant: () => set("proving.keys", "keys"),
            cure: [/Copy it again/, () => cpSync(devnetKeysDirectory, at("keys"), { recursive: true })]
          },
          {
            code: "FileUnusable",
            plant: () => set("proving.command", "no-such-prover"),
            cure: [/remove the external prover from the configuration/, () => set("proving.command")]
          },
          {
            code: "GasTooDear",
            plant: () => set("settling.maxFeePerGas", "1 wei"),
            cure: [/raise settling\.maxFeePerGas/, () => set("settling.maxFeePerGas")]
          },
          {
            code: "BudgetSpent",
            plant: () => set("settling.dailyBudget", "1 wei"),
            cure: [/raise settling\.dailyBudget/, () => set("settling.dailyBudget")]
          },
          {
            code: "FileUnusable",
            plant: () => set("data", "join.json/data"),
            cure: [/name another file in the configuration/, () => set("data", "my data")]
          },
          {
            code: "FileUnusable",
            plant: () => {
              mkdirSync(at("my data"))
              writeFileSync(store, "This is no database. ".repeat(100))
            }
          },
          {
            code: "DataForeign",
            plant: () =>
              Effect.runPromise(
                Effect.provide(Effect.flatMap(Store, ({ putNote }) => putNote("rollup", "another")), storeOf(store))
              )
          },
          {
            code: "PortUnusable",
            plant: () => {
              // A node that crashed has left its address behind.
              mkdirSync(at("my data"))
              writeFileSync(at("my data/api.url"), nowhere)
              set("api.port", Number(new URL(url).port))
            },
            cure: [/another port in `api\.port`/, () => set("api.port", 0)]
          },
          {
            code: "PortUnusable",
            plant: () => {
              // A host that crashed at another port has left its address behind.
              writeFileSync(at("my data/rpc.json"), JSON.stringify({ host: "127.0.0.1", port: 9, pid: 1 }))
              set("cluster", {
                database: "postgres://me@127.0.0.1:9/lignum",
                listen: { host: "127.0.0.1", port: Number(new URL(url).port) }
              })
            },
            cure: [/another port in `cluster\.listen\.port`/, () => set("cluster.listen.port", 0)]
          },
          { code: "DatabaseUnavailable", plant: () => {}, cure: [/Fix what the reason names/, () => set("cluster")] },
          {
            code: "HintsNotAuthorised",
            plant: () => set("l1.prover.account", address),
            cure: [/lignum authorise/, async () => {
              const { stdout } = await lignumHere(["authorise", "--config", config, "--account-key-file", at("l1.key")])
              set("l1.prover.authorisation", stdout.trim())
            }]
          },
          {
            code: "SignatureMissing",
            plant: () => {
              for (const field of ["l1.prover", "l1.keyFile"]) set(field)
              set("l1.signer", { url: nowhere, account: address })
            },
            cure: [/the remote signer in `l1\.signer` runs/, () => set("l1.signer.url", signer.url)]
          }
        ]
        let cured = ""
        /** What a starting node says first, as an alarm or as the reason why it ends. */
        const said = Effect.gen(function*() {
          const node = yield* readNodeConfig(config)
          const { changes } = yield* Alarms
          const watch = watchNode(node, yield* readDeployment(node.l1.addressesFile), toAddress(address))
          const alarms = Stream.flattenIterable(changes).pipe(
            Stream.runHead,
            Effect.map((first) => Option.getOrThrow(first).cause)
          )
          return yield* Effect.raceFirst(alarms, Effect.map(Effect.flip(watch), ({ condition }) => condition))
        }).pipe(Effect.timeout("20 seconds"), Effect.scoped, Effect.provide(Layer.fresh(Alarms.layer)))
        for (const { atStart = false, code, cure, plant } of faults) {
          yield* Effect.promise(async () => plant())
          if (atStart) assert.strictEqual((yield* Effect.provideContext(said, clock))._tag, code)
          const { faults: found, ...ended } = yield* examine
          assert.deepStrictEqual([ended.code, found[0]?.code], [2, code], JSON.stringify(found))
          assert.notInclude(found.map((each) => each.cure), cured)
          cured = found[0]!.cure!
          assert.include(ended.stderr, `First: ${cured}`)
          if (cure === undefined) {
            const command = /`(.*?)`/.exec(cured)![1]!
            if (command.startsWith("lignum ")) yield* lignum(command.slice("lignum ".length))
            else execFileSync("sh", ["-c", command])
          } else {
            assert.match(cured, cure[0])
            yield* Effect.promise(async () => cure[1]())
          }
        }
        const healthy = yield* examine
        assert.deepStrictEqual([healthy.code, healthy.faults], [0, []])
      }).pipe(Effect.scoped)
  )
})
