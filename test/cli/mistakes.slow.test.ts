// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { afterAll, beforeAll, describe } from "@effect/vitest"
import { Clock, Context, Effect, Exit, Logger, Scope } from "effect"
import { execFileSync } from "node:child_process"
import { chmodSync, cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { createServer } from "node:net"
import { join } from "node:path"
import { DatabaseSync } from "node:sqlite"
import { fileURLToPath } from "node:url"
import { toHex } from "viem"
import { accountCheck } from "../../src/prover/checks/L1Checks.ts"
import { toAddress } from "../../src/domain/Hash.ts"
import * as Anvil from "../../src/devnet/anvil/Anvil.ts"
import { devnetKeysDirectory } from "../../src/proofs/keys/CircuitManifest.ts"
import { setting } from "../rollup/deploying.ts"
import { itAnswers } from "./mistakes.ts"

const taken = 47_613

/** Listens on a port. */
const occupy = async () => {
  const server = createServer()
  await new Promise<void>((resolve) => server.listen(taken, "127.0.0.1", resolve))
  return () => void server.close()
}

/** Only root can mount disks. */
const isRoot = process.getuid?.() === 0

/** Puts a small disk in the place of a folder. Returns how to remove it. */
const mountDisk = (folder: string, size: string) => {
  mkdirSync(folder)
  execFileSync("mount", ["-t", "tmpfs", "-o", `size=${size}`, "none", folder])
  return () => void execFileSync("umount", ["-l", folder])
}

const withOtherKeys = (folder: string) => {
  const file = join(folder, "addresses.json")
  const proofSystems = { groth16: { id: 1, verifier: toHex(6n, { size: 20 }), verifyingKeys: toHex(2n, { size: 32 }) } }
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, "utf8")) as object, proofSystems }))
}

/** A rollup on an L1 of its own, for mistakes that only L1 shows. */
const rollup = Effect.gen(function*() {
  const { at, deploy, url } = yield* setting
  yield* deploy
  const join = at("join.json")
  const { rollup } = JSON.parse(readFileSync(join, "utf8")) as { readonly rollup: { readonly parameters: object } }
  const otherChain = yield* Anvil.start({ port: 0, chainId: 1 })
  return { l1: { url, addressesFile: join }, rollup, otherChain: otherChain.url }
})

const scope = Scope.makeUnsafe()
let real: Effect.Success<typeof rollup>
const onL1 = () => ({ l1: real.l1, rollup: real.rollup })

const present = Effect.runSync(Clock.Clock)
const late = Object.assign(Object.create(present) as Clock.Clock, {
  currentTimeMillis: Effect.map(present.currentTimeMillis, (now) => now - 7_200_000)
})

describe("lignum node answers", () => {
  beforeAll(async () => {
    real = await Effect.runPromise(
      rollup.pipe(Scope.provide(scope), Effect.provide([NodeServices.layer, Logger.layer([])]))
    )
  })
  afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))

  itAnswers({
    "a key file that others can read": {
      make: (folder) => chmodSync(join(folder, "l1.key"), 0o644),
      says: [/l1\.key/, /other users may read/, /chmod 600/]
    },
    "a key that lacks a digit": {
      make: (folder) => writeFileSync(join(folder, "l1.key"), toHex(1n, { size: 32 }).slice(0, -1)),
      says: [/l1\.key/, /0x and 64 hexadecimal digits/]
    },
    "a key file that is not there": {
      make: (folder) => rmSync(join(folder, "l1.key")),
      says: [/l1\.key/, /does not exist/]
    },
    "a database that another process has locked, such as a backup or a second node": {
      exitCode: 1,
      config: { data: "." },
      make: async (folder) => {
        const other = new DatabaseSync(join(folder, "node.db"))
        other.exec("PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE; CREATE TABLE held (id INTEGER)")
        return () => other.close()
      },
      says: [/node\.db/, /another process/]
    },
    "proving keys of another rollup": {
      config: () => ({
        ...onL1(),
        proving: { keys: fileURLToPath(new URL("../../examples/python/keys", import.meta.url)) }
      }),
      says: [/do not match the contracts/, /set `proving\.keys` to the keys of that deployment/i]
    },
    "proving keys that may be those of an upgrade, while L1 is down": {
      make: withOtherKeys,
      says: [/L1Unavailable/, /keeps asking/],
      passes: true
    },
    "proving keys that are not there": {
      config: { proving: { keys: "keys" } },
      says: [/keys\/manifest\.json/, /does not exist/, /lignum keys build/]
    },
    "an incomplete folder of proving keys": {
      config: { proving: { keys: "keys" } },
      make: (folder) => {
        const keys = join(folder, "keys")
        cpSync(devnetKeysDirectory, keys, { recursive: true })
        for (const name of readdirSync(keys).filter((each) => each.startsWith("block.zkey"))) rmSync(join(keys, name))
      },
      says: [/block\.zkey/, /keys build/]
    },
    "a Postgres that does not answer": {
      config: {
        cluster: { database: "postgres://me:hidden@127.0.0.1:9/lignum", listen: { host: "127.0.0.1", port: 0 } }
      },
      hides: "hidden",
      says: [/127\.0\.0\.1:9\/lignum/, /start the server, or correct the address/],
      passes: true
    },
    "a Postgres address with an unknown sslmode": {
      config: {
        cluster: {
          database: "postgres://me@127.0.0.1:9/lignum?sslmode=yes&password=hidden",
          listen: { host: "127.0.0.1", port: 0 }
        }
      },
      hides: "hidden",
      says: [/sslmode/, /`cluster\.database`/]
    },
    "a remote signer that does not answer": {
      config: {
        l1: { signer: { url: "http://127.0.0.1:9", account: `0x${"11".repeat(20)}` } },
        gossip: { listen: ["/ip4/127.0.0.1/tcp/0"] }
      },
      make: (folder) => {
        const file = join(folder, "node.json")
        writeFileSync(
          file,
          JSON.stringify(
            JSON.parse(readFileSync(file, "utf8")),
            (name, value: unknown) => name === "keyFile" ? undefined : value
          )
        )
      },
      says: [/SignatureMissing/, /the node waits to start/, /`l1\.signer`/],
      passes: true
    },
    "a peer's name in the place of an IP address": {
      config: { gossip: { listen: ["/ip4/127.0.0.1/tcp/0"], bootstrap: ["/ip4/peer.example/tcp/9000"] } },
      says: [/gossip\.bootstrap/, /\/dns4\//]
    },
    "a database address that is not Postgres": {
      config: { cluster: { database: "http://127.0.0.1:5432/lignum", listen: { host: "127.0.0.1", port: 0 } } },
      says: [/cluster\.database/, /postgres:\/\/user:password@host\/name/]
    },
    "an L1 address that is not HTTP": {
      config: { l1: { url: "ws://127.0.0.1:8545" } },
      says: [/l1\.url/, /http:\/\/127\.0\.0\.1:8545/]
    },
    "shares that do not add up": {
      config: { rollup: { parameters: { shares: { leaf: 1 } } } },
      says: [/rollup\.parameters\.shares/, /10,?000|100 %/]
    },
    "a secret file that is not there": {
      make: (folder) => rmSync(join(folder, "rpc.secret")),
      says: [/rpc\.secret/, /does not exist/]
    },
    "a gossip address that is no multiaddress": {
      config: { gossip: { listen: ["127.0.0.1"] } },
      says: [/gossip\.listen\[0\]: Expected a multiaddress like \/ip4\//]
    },
    "an unknown field": {
      config: { settling: { pateince: "1 minute" } },
      says: [/node\.json/, /settling\.pateince/, /did you mean `patience`/]
    },
    "an amount that is a number": {
      config: { settling: { dailyBudget: 100 } },
      says: [/settling\.dailyBudget/, /put the value in quotes/]
    },
    "a duration without a unit": {
      config: { settling: { patience: "30" } },
      says: [/settling\.patience/, /such as "5 minutes"/]
    },
    "missing fields": {
      make: (folder) => writeFileSync(join(folder, "node.json"), "{}"),
      says: [/these fields are missing: data, rollup, l1/, /lignum init --join join\.json/]
    },
    "a port for quotes that is taken": {
      config: { quotePort: taken },
      make: occupy,
      says: [new RegExp(`port ${taken} is in use`), /quotePort/]
    },
    "a gossip port that is taken": {
      config: { gossip: { listen: [`/ip4/127.0.0.1/tcp/${taken}`] } },
      make: occupy,
      says: [new RegExp(`port ${taken} is in use`), /gossip\.listen/]
    },
    "an addresses file that is not there": {
      config: { l1: { addressesFile: "none.json" } },
      says: [/none\.json/, /does not exist/, /restore the file/i]
    },
    "a data folder below a file": {
      config: { data: "l1.key/data" },
      says: [/l1\.key\/data/, /a part of its path is a file/]
    },
    "a wrong port of the ledger": {
      says: [/LedgerUnavailable/, /127\.0\.0\.1:9/, /sequencer answers at `ledger\.url`/],
      passes: true
    },
    "an L1 that does not answer": {
      says: [/L1Unavailable/, /127\.0\.0\.1:9/, /Check the L1 provider/],
      passes: true
    },
    "a provider of another chain": {
      config: () => ({ ...onL1(), l1: { ...real.l1, url: real.otherChain } }),
      says: [
        /serves chain 1, and the rollup's contracts are on chain 31337/,
        /Name a provider of chain 31337 in `l1\.url`/
      ]
    },
    "addresses without contracts": {
      config: () => ({ l1: { url: real.l1.url } }),
      says: [/has no contract|no code/, /Get the rollup's current `join\.json`/]
    },
    "parameters of another rollup": {
      config: () => ({ ...onL1(), rollup: { ...real.rollup, parameters: { ...real.rollup.parameters, bond: "7" } } }),
      says: [/the contracts on L1 are not those of the configuration: .*bond/, /remove `rollup` from the configuration/]
    },
    "an account that is not registered": {
      config: onL1,
      says: [/NotRegistered/, /0x7E5F4552091A69125d5DfCb7b8C2659029395Bdf/, /lignum register --config \S+node\.json/],
      passes: true
    },
    "an account that is not registered, while one of two providers is down": {
      config: () => ({ ...onL1(), l1: { ...real.l1, url: [real.l1.url, "http://127.0.0.1:9"] } }),
      says: [/NotRegistered/],
      passes: true
    },
    "an account without ether": {
      config: onL1,
      says: [/AccountLow/, /0x7E5F4552091A69125d5DfCb7b8C2659029395Bdf/, /Send ether to/],
      passes: true
    },
    "a clock that is two hours late": {
      config: onL1,
      settings: Context.make(Clock.Clock, late),
      says: [/ClockOff/, /about 7\d{3} s behind/, /Set the clock/],
      passes: true
    },
    "a full disk": {
      possible: isRoot,
      make: (folder) => {
        const end = mountDisk(join(folder, "data"), "400k")
        writeFileSync(join(folder, "data", "ballast"), Buffer.alloc(360_000))
        return end
      },
      says: [/data\//, /disk is full/, /free some space/i]
    },
    "a disk that is nearly full": {
      possible: isRoot,
      make: (folder) => mountDisk(join(folder, "data"), "50m"),
      says: [/DiskLow/, /the disk of \S+\/data has \d+ MB left/, /Free at least 1 GB/],
      passes: true
    },
    "peers that are not there": {
      config: { gossip: { listen: ["/ip4/127.0.0.1/tcp/0"], bootstrap: ["/ip4/127.0.0.1/tcp/9"] } },
      says: [/PeersUnreachable/, /tcp\/9/, /`gossip\.bootstrap`/],
      passes: true
    },
    "the L1 account of another node": {
      config: onL1,
      make: async () => {
        const other = Scope.makeUnsafe()
        const account = toAddress("0x7E5F4552091A69125d5DfCb7b8C2659029395Bdf")
        await Effect.runPromise(Scope.provide(accountCheck(real.l1.url, 31_337, account).look, other))
        return () => void Effect.runFork(Scope.close(other, Exit.void))
      },
      says: [
        /another node on this machine sends transactions from 0x7E5F4552091A69125d5DfCb7b8C2659029395Bdf/,
        /`l1\.keyFile`/
      ]
    }
  })
})
