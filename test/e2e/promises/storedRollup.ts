/**
 * Saves and restores the folder of a rollup's team, together with its L1. Databases are kept as SQL, so that a reader
 * can see the format. All keys are those of a development chain.
 */
import { Effect, Schema, Stream } from "effect"
import { execFileSync } from "node:child_process"
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { brotliCompressSync, brotliDecompressSync, gunzipSync } from "node:zlib"
import { createTestClient, hexToBytes, http, publicActions } from "viem"
import { mnemonicToAccount } from "viem/accounts"
import { shareWithProgram } from "../../../bench/rig/StandIn.ts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { temporaryFolder } from "../examples/guideShell.ts"
import { stateRoot, validators } from "../../rollup/counter.ts"
import { writeSqlite } from "./stored.ts"

/** The stored files have these URLs in place of those with a free port. */
const storedL1 = "http://127.0.0.1:8545"
const storedLedger = "http://127.0.0.1:4600"
/** And this in place of their own folder's path. */
const storedFolder = "/stored"

export const team = mnemonicToAccount("test test test test test test test test test test test junk")

const placeOf = (format, name) => join(import.meta.dirname, "formats", String(format), name)

const filesIn = (folder) =>
  readdirSync(folder, { recursive: true }).filter((file) => statSync(join(folder, file)).isFile())

const write = (path, content, options) => {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content, options)
}

/** The stored sequencer's rollup. Each block adds one input to a counter, and has a witness file. */
export const counting = {
  state: Schema.BigInt,
  input: Schema.BigInt,
  genesisState: 0n,
  stateRoot,
  execute: (before, [added]) =>
    Effect.succeed(
      added &&
        { state: before + added, proverGas: added, data: {}, file: Stream.make(Buffer.from(`adds ${added}`)), used: 1 }
    ),
  validators
}

/** An L1, and a folder with a stand-in for a proof system and a made-up chain behind a command. */
export const openStage = Effect.fnUntraced(function*(l1State) {
  const folder = yield* temporaryFolder
  const outside = yield* temporaryFolder
  const state = join(outside, "l1.json")
  if (l1State !== undefined) writeFileSync(state, l1State)
  const { url: l1 } = yield* Anvil.start({ port: 0, chainId: 31_337, state })
  const [port] = yield* freePorts(1)
  // The source's command must not read half a file.
  const setChain = (chain) => {
    writeFileSync(join(outside, "next.json"), JSON.stringify(chain))
    renameSync(join(outside, "next.json"), join(outside, "chain.json"))
  }
  return {
    folder,
    l1,
    port,
    at: (name) => join(folder, name),
    ledger: `http://127.0.0.1:${port}`,
    chain: createTestClient({ mode: "anvil", transport: http(l1) }).extend(publicActions),
    source: `"${process.execPath}" "${join(packageRoot, "test/rollup/validator/chain.mjs")}" "${
      join(outside, "chain.json")
    }"`,
    setChain,
    setHeight: (final, usage = undefined, pause = undefined) => setChain({ final, pause, usage }),
    addKeys: (checkout) => cpSync(join(checkout, "examples/cometbft/keys"), join(folder, "keys"), { recursive: true })
  }
})

/** Lets the stand-in buy its block proofs. Returns a function that reads its orders. */
export const addBuyer = ({ at }) => {
  renameSync(at("keys/prover.mjs"), at("keys/seller.mjs"))
  cpSync(join(import.meta.dirname, "buyer.mjs"), at("keys/prover.mjs"))
  shareWithProgram(at("keys/orders.txt"))
  return () => readFileSync(at("keys/orders.txt"), "utf8").split("\n").slice(0, -1)
}

/** Rehearses in the folder `rehearsal` until an update settles, while the chain grows. */
export const rehearsing = ({ at, setHeight, source }, run) => {
  let height = 100
  setHeight(height)
  const growing = Effect.forever(Effect.delay(Effect.sync(() => setHeight(++height)), "500 millis"))
  const few = ["--validators", "1", "--operators", "1", "--until-updates", "1", "--json"]
  return Effect.raceFirst(run(["devnet", "--source", `command:${source}`, "--data", at("rehearsal"), ...few]), growing)
}

/** Leaves out what no program reads: logs, which are full of paths, and the sources for explorers. */
export const saveFolder = (format, name, { folder, l1, ledger }) => {
  const place = placeOf(format, name)
  const portable = (text) => {
    return text.replaceAll(l1, storedL1).replaceAll(ledger, storedLedger).replaceAll(folder, storedFolder)
      .replace(/file:[^"]*\/schemas\//, "file:///lignum/schemas/")
  }
  rmSync(place, { recursive: true, force: true })
  for (const file of filesIn(folder).filter((each) => !/-(wal|shm)$|^keys\/|\.log$|\bexplorer\//.test(each))) {
    const from = join(folder, file)
    const target = join(place, file)
    if (file.endsWith(".db")) write(`${target}.sql`, execFileSync("sqlite3", [from, ".dump"]))
    else if (file.endsWith(".key")) write(`${target}.txt`, readFileSync(from))
    else if (!file.endsWith(".json")) write(target, readFileSync(from))
    else write(target, portable(readFileSync(from, "utf8")))
  }
}

export const saveRollup = Effect.fnUntraced(function*(format, name, stage) {
  saveFolder(format, name, stage)
  const state = yield* Effect.promise(() => stage.chain.dumpState())
  write(`${placeOf(format, name)}-l1.json.br`, brotliCompressSync(gunzipSync(hexToBytes(state))))
})

export const restoreFolder = (format, name, { folder, l1, ledger }) => {
  const place = placeOf(format, name)
  const local = (text) => {
    return text.replaceAll(storedL1, l1).replaceAll(storedLedger, ledger).replaceAll(storedFolder, folder)
  }
  for (const file of filesIn(place)) {
    const stored = readFileSync(join(place, file))
    const target = join(folder, file)
    mkdirSync(dirname(target), { recursive: true })
    if (file.endsWith(".db.sql")) writeSqlite(target.replace(/\.sql$/, ""), String(stored))
    else if (file.endsWith(".key.txt")) write(target.replace(/\.txt$/, ""), stored, { mode: 0o600 })
    else if (file.endsWith(".token")) write(target, stored, { mode: 0o600 })
    else write(target, file.endsWith(".json") ? local(String(stored)) : stored)
  }
}

/** L1 goes on at the present time, or `then`, when the stored approvals had not expired. */
export const restoreRollup = Effect.fnUntraced(function*(format, name, time: "now" | "then" = "now") {
  const stage = yield* openStage(brotliDecompressSync(readFileSync(`${placeOf(format, name)}-l1.json.br`)))
  const { chain } = stage
  stage.addKeys(packageRoot)
  restoreFolder(format, name, stage)
  const last = yield* Effect.promise(() => chain.getBlock())
  const seconds = Math.max(Number(last.timestamp) + 1, time === "now" ? Math.ceil(Date.now() / 1_000) : 0)
  yield* Effect.promise(() => chain.request({ method: "evm_setTime", params: [seconds] }))
  // anvil has no state of the blocks that it loaded, so its finalized block must be a new one.
  yield* Effect.promise(() => chain.mine({ blocks: 70 }))
  return stage
})
