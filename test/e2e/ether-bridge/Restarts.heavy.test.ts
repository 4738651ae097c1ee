// @module-tag realtime
/** The ether bridge as a lasting testnet, on three real geths. The proofs on L1 are STAND-INS. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, symlinkSync } from "node:fs"
import { join } from "node:path"
import { createWalletClient, http, pad, parseAbi, parseEther, publicActions } from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { hasGo } from "../../support/go.ts"
import { until } from "../../support/until.ts"
import { buildGeth, buildGo } from "../evm/builds.ts"
import { copyExample } from "../examples/copyExample.ts"

const files = readdirSync(join(packageRoot, "examples/ether-bridge")).filter((name) => !/^bin$|data$/.test(name))
const wait = (promise) => Effect.promise(() => promise)

const l2Bridge = "0x00000000000000000000000000000000000b1d9e"
const abi = parseAbi(["function deposit(address to) payable", "function withdraw(address to) payable"])
const addressOf = (digits) => pad(`0x10000${digits}`, { size: 20 })

const mined = Effect.fnUntraced(function*(client, call) {
  const hash = yield* wait(client.writeContract({ abi, ...call }))
  const { status } = yield* until("the transaction is mined", () => client.getTransactionReceipt({ hash }))
  assert.strictEqual(status, "success")
  return hash
})

const ask = (url, method) =>
  fetch(url, {
    method: "POST",
    headers: { "content-type": "application/json", origin: "https://app.example" },
    body: JSON.stringify({ jsonrpc: "2.0", id: 1, method, params: [] })
  })

const play = Effect.gen(function*() {
  const { at, run, said, start } = yield* copyExample({
    folder: "ether-bridge",
    files,
    ports: [1],
    changes: {},
    guide: ""
  })
  mkdirSync(at("bin"))
  symlinkSync(buildGeth(), at("bin/geth"))
  symlinkSync(buildGo("prover", "./prover"), at("bin/prover"))
  yield* Effect.addFinalizer((exit) => Effect.sync(() => exit._tag === "Failure" && console.error(said())))
  const read = (name) => readFileSync(at(`data/${name}`), "utf8").trim()
  const starts = () => said().match(/ {2}Rollup +\S+/g) ?? []
  const isGone = (name) => !readdirSync("/proc").includes(read(`logs/${name}.pid`))
  const parentOf = (name) =>
    Number(/PPid:\s+(\d+)/.exec(readFileSync(`/proc/${read(`logs/${name}.pid`)}/status`, "utf8"))[1])

  const begin = Effect.fnUntraced(function*(flags) {
    const earlier = starts().length
    yield* start(`node start.ts ${flags}`)
    yield* until("the bridge runs", () => starts().length > earlier, { within: "10 minutes" })
    return JSON.parse(read("bridge.json"))
  })
  const end = Effect.fnUntraced(function*(signal, { l1, l2, ledger }) {
    const launcher = parentOf("relayer")
    process.kill(launcher, signal)
    const isClosed = (url) => fetch(url).then(() => false, () => true)
    for (const url of [l1, l2, ledger]) yield* until("the server has ended", () => isClosed(url))
    if (signal === "SIGTERM") yield* until("the programs have ended", () => ["l1-geth", "rollup"].every(isGone))
  })

  const file = yield* begin("--l1-port 0 --l2-port 0")
  const [l1, l2] = [file.l1, file.l2].map((url) => {
    const options = { account: privateKeyToAccount(read("user.key")), transport: http(url), cacheTime: 0 }
    return createWalletClient(options).extend(publicActions)
  })
  const deposit = (to, ether) =>
    mined(l1, { address: file.l1Bridge, functionName: "deposit", args: [to], value: parseEther(ether) })
  const withdraw = (to) =>
    mined(l2, { address: l2Bridge, functionName: "withdraw", args: [to], value: parseEther("1") })
  assert.isNull((yield* wait(ask(file.l2, "eth_chainId"))).headers.get("access-control-allow-origin"))
  yield* deposit(l1.account.address, "10")
  yield* until("the deposit has arrived", () => l2.getBalance(l2.account))
  cpSync(at("data/l1-blocks"), at("backup"), { recursive: true })

  for (const [i, signal] of ["SIGTERM", "SIGKILL"].entries()) {
    yield* deposit(addressOf(`1${i}0`), "2")
    const hash = yield* withdraw(addressOf(`2${i}0`))
    assert.strictEqual(yield* wait(l2.getBalance({ address: addressOf(`1${i}0`) })), 0n)
    yield* end(signal, file)
    assert.strictEqual((yield* begin(i === 0 ? "" : "--host localhost")).l1Bridge, file.l1Bridge)
    for (let twice = 0; twice < 2; twice++)
      assert.include((yield* run(`node withdraw.ts ${hash}`)).stdout, "L1 has paid 1 ETH")
    assert.strictEqual(yield* wait(l1.getBalance({ address: addressOf(`2${i}0`) })), parseEther("1"))
    assert.strictEqual(
      yield* until("it has arrived", () => l2.getBalance({ address: addressOf(`1${i}0`) })),
      parseEther("2")
    )
  }
  assert.strictEqual(yield* wait(l1.getBalance({ address: file.l1Bridge })), parseEther("13"))
  assert.strictEqual(new Set(starts().map((line) => line.split("#")[1])).size, 1)
  assert.match(starts().at(-1), /http:\/\/localhost:/)
  assert.match(JSON.parse(read("join.json")).validators[0].url, /http:\/\/localhost:/)

  for (const url of [file.l1, file.l2]) {
    const accounts = yield* wait(ask(url, "eth_accounts"))
    assert.strictEqual(accounts.headers.get("access-control-allow-origin"), "*")
    assert.deepStrictEqual((yield* wait(accounts.json())).result, [])
    for (const method of ["engine_exchangeCapabilities", "debug_setHead", "admin_nodeInfo"]) {
      assert.strictEqual((yield* wait(ask(url, method).then((answer) => answer.json()))).error.code, -32_601)
    }
  }

  // L1 is restored from a backup.
  yield* end("SIGTERM", file)
  for (const name of ["l1-geth", "l1-geth.made", "l1-blocks"]) rmSync(at(`data/${name}`), { recursive: true })
  renameSync(at("backup"), at("data/l1-blocks"))
  const stored = () => [...readdirSync(at("data/blocks")), ...["l1-final.json", "join.json", "bridge.json"].map(read)]
  const before = stored()
  assert.match((yield* run("node start.ts 2>&1 || echo refused")).stdout, /L1 has lost blocks[^]*refused/)
  assert.deepStrictEqual(stored(), before)
})

it.live.skipIf(!hasGo)(
  "deposits and withdrawals finish once after a stop and after kill -9, and an L1 that has lost blocks is refused",
  () => play.pipe(Effect.scoped, Effect.provide(NodeServices.layer))
)
