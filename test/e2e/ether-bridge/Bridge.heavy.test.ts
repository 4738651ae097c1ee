// @module-tag realtime
/**
 * The ether bridge as its README runs it, on real geths. The second test has anvil as its L1, which it reorganises.
 * There, SP1's program `evm`, compiled natively, judges each batch. The proofs on L1 are STAND-INS.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import {
  createWalletClient,
  getAddress,
  http,
  pad,
  parseAbi,
  parseEther,
  publicActions,
  testActions,
  toHex
} from "viem"
import { privateKeyToAccount } from "viem/accounts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { hasGo } from "../../support/go.ts"
import { hasRust } from "../../support/rust.ts"
import { until } from "../../support/until.ts"
import { buildGeth, buildGo, buildSlowJudge } from "../evm/builds.ts"
import { copyExample } from "../examples/copyExample.ts"
import { isFinalByManual, proveAtFinalized } from "./proveAtFinalized.ts"

const files = readdirSync(join(packageRoot, "examples/ether-bridge")).filter((name) => !["bin", "data"].includes(name))
const copied = copyExample({ folder: "ether-bridge", files, ports: [8545], changes: {} })
const anyPorts = "--l1-port 0 --l2-port 0"
const wait = (promise) => Effect.promise(() => promise)
const live = (test) => () => Effect.gen(test).pipe(Effect.scoped, Effect.provide(NodeServices.layer))

const l2Bridge = "0x00000000000000000000000000000000000b1d9e"
const abi = parseAbi([
  "function deposit(address to) payable",
  "function deliver(uint256 first, (address to, uint96 amount)[] deposits)",
  "function deliveredCount() view returns (uint128)",
  "function withdraw(address to) payable",
  "function isPaid(uint256 id) view returns (bool)"
])
const programs = ["sequencer", "sequencer-geth", "follower", "follower-geth", "relayer", "validator", "post", "prover"]
const least = parseEther("0.001")
const addressOf = (number) => getAddress(pad(toHex(0x10000 + number), { size: 20 }))

const walletOf = (url, key) =>
  createWalletClient({ account: privateKeyToAccount(key), transport: http(url, { timeout: 60_000 }), cacheTime: 0 })
    .extend(publicActions).extend(testActions({ mode: "anvil" }))

const mined = Effect.fnUntraced(function*(client, sending) {
  const hash = yield* wait(sending)
  const receipt = yield* until("the transaction is mined", () => client.getTransactionReceipt({ hash }), {
    every: "100 millis"
  })
  assert.strictEqual(receipt.status, "success")
  return receipt
})

/** The mock proving-key folder, whose prover asks the program `evm` about each batch. */
const writeJudgedKeys = (at) => {
  cpSync(join(packageRoot, "examples/evm/keys"), at("judged"), { recursive: true })
  const files = [buildSlowJudge(), at("bin/prover"), at("data/genesis.json")]
  const sources = join(import.meta.dirname, "../evm")
  const judging = [join(sources, "nativeProver.ts"), ...files]
  const command = [process.execPath, ...judging, "--withdrawals=refuse"]
  writeFileSync(
    at("judged/manifest.json"),
    JSON.stringify({ ...JSON.parse(readFileSync(at("judged/manifest.json"), "utf8")), command })
  )
  // A confined program may read the paths in Rust's variables.
  return `env RUST_JUDGE_FILES=${[sources, ...files].join(":")}`
}

it.live.skipIf(!hasGo)(
  "one command builds geth, plays a round trip, and ends with all its programs",
  live(function*() {
    const { at, commands: { play, withdraw, check }, run } = yield* copied
    const refusalOf = (command) => Effect.map(run(`${command} 2>&1 && echo accepted || true`), ({ stdout }) => stdout)
    assert.include(yield* refusalOf("node start.ts --port 1"), "usage: node start.ts")
    assert.include(yield* refusalOf(withdraw), "usage: node withdraw.ts")
    assert.include(yield* refusalOf(check), "Run start.ts first")
    const { stdout } = yield* run(`${play} ${anyPorts}`)
    assert.match(
      stdout,
      /Building geth[^]*has 3 ETH on L2[^]*waiting until provers have settled[^]*The friend has 1.5 ETH on L1/
    )
    const { l1, l2 } = JSON.parse(readFileSync(at("data/bridge.json"), "utf8"))
    for (const url of [l1, l2]) yield* until("the chain has ended", () => fetch(url).then(() => false, () => true))
  })
)

it.live.skipIf(!hasGo || !hasRust)(
  "with `evm` as the judge, each deposit and withdrawal is paid once through kills, reorgs and a flood, and an invented one never",
  live(function*() {
    const { at, commands: { play, start, withdraw, check }, run, said, start: keep } = yield* copied
    mkdirSync(at("bin"))
    symlinkSync(buildGeth(), at("bin/geth"))
    symlinkSync(buildGo("prover", "./prover"), at("bin/prover"))
    const allowing = writeJudgedKeys(at)
    const read = (name) => readFileSync(at(`data/${name}`), "utf8").trim()
    const says = (text) => until(`a program says "${text}"`, () => said().includes(text), { within: "10 minutes" })
    const refusalOf = (command) => Effect.map(run(`${command} 2>&1 && echo accepted || true`), ({ stdout }) => stdout)
    const kill = (...names) => names.forEach((name) => process.kill(Number(read(`logs/${name}.pid`)), "SIGKILL"))
    const [port] = yield* freePorts(1)
    const url = `http://127.0.0.1:${port}`
    yield* keep(`anvil --port ${port} --block-time 1 --slots-in-an-epoch 4 --prune-history 256 --silent`)
    yield* until("anvil answers", () => fetch(url))
    yield* keep(`${allowing} ${start} --l1 ${url} --keys judged --l2-port 0`)

    yield* Effect.gen(function*() {
      const faucet = walletOf(url, pad("0x01"))
      for (const asking of [/send [\d.]+ ETH to (0x\w+)/i, /Send 1.1 ETH to (0x\w+), which creates the bridge/]) {
        const [, address] = yield* until("it asks for ether", () => asking.exec(said()))
        yield* wait(faucet.setBalance({ address, value: parseEther("10000") }))
      }
      yield* says("The bridge runs")
      assert.include(yield* refusalOf(`${play} ${anyPorts}`), "testnet is running")
      const file = JSON.parse(read("bridge.json"))
      const [l1, l2, follower] = [file.l1, file.l2, file.follower].map((url) => walletOf(url, read("user.key")))
      const deposit = (to, value, more = {}) =>
        l1.writeContract({ address: file.l1Bridge, abi, functionName: "deposit", args: [to], value, ...more })
      const arrives = (address) =>
        until(`${address} has ether`, () => l2.getBalance({ address }), { within: "5 minutes" })
      /** L1 finalizes after eight blocks, so it stands still while the test looks. */
      const dropAfter = Effect.fnUntraced(function*(before, landing) {
        yield* wait(l1.setIntervalMining({ interval: 0 }))
        const first = yield* wait(l1.getBlockNumber())
        yield* before
        yield* until(
          "the transaction is pending",
          async () => await l1.getTransactionCount({ ...l1.account, blockTag: "pending" }) > landing
        )
        yield* wait(l1.mine({ blocks: 3 }))
        return Effect.promise(async () => {
          await l1.request({ method: "anvil_reorg", params: [Number(await l1.getBlockNumber() - first), []] })
          assert.strictEqual(await l1.getTransactionCount(l1.account), landing)
          await l1.setIntervalMining({ interval: 1 })
        })
      })

      // A deposit that L1 drops is never delivered.
      const dropDeposit = yield* dropAfter(wait(deposit(addressOf(0), parseEther("7"))), 1)
      yield* Effect.sleep("4 seconds")
      yield* dropDeposit
      yield* mined(l1, l1.sendTransaction({ to: file.l1Bridge, value: parseEther("10") }))
      assert.strictEqual(yield* arrives(l1.account.address), parseEther("10"))

      // It burns all gas that it gets.
      const { contractAddress: refuser } = yield* mined(l2, l2.sendTransaction({ data: "0x60fe5f5360015ff3" }))
      const flood = [...Array.replicate(refuser, 40), ...Array.range(1, 40).map(addressOf)]
      for (const [i, to] of flood.entries()) yield* wait(deposit(to, least, { nonce: 2 + i, gas: 200_000n }))
      yield* mined(l1, deposit(addressOf(41), parseEther("1"), { nonce: 82 }))
      yield* arrives(refuser)
      kill(...programs)
      assert.strictEqual(yield* arrives(addressOf(41)), parseEther("1"))
      const balances = yield* wait(
        Promise.all([refuser, ...Array.range(0, 40).map(addressOf)].map((address) => l2.getBalance({ address })))
      )
      assert.deepStrictEqual(balances, [40n * least, 0n, ...Array.replicate(least, 40)])
      assert.notInclude(read("logs/relayer.log"), "reverted")

      const leave = (ether) =>
        mined(
          l2,
          l2.writeContract({
            address: l2Bridge,
            abi,
            functionName: "withdraw",
            args: [addressOf(50)],
            value: parseEther(ether)
          })
        )
      const withdrawal = yield* leave("1.5")
      const finish = withdraw.replace("HASH", withdrawal.transactionHash)
      const clients = { l1, l2, registry: file.registry, server: file.ledger }
      const isFinal = () => wait(isFinalByManual({ at }, clients, withdrawal.transactionHash))
      assert.isFalse(yield* isFinal())
      kill("sequencer-geth", "follower-geth")
      const batch = yield* Effect.scoped(proveAtFinalized({ run, start: keep }, file, l1, withdrawal))
      const open = async () => (await (await fetch(`${file.ledger}/open-header`)).json()).header.number >= batch
      yield* until("the validator serves that batch as open", open)
      assert.isTrue(yield* isFinal())

      // L1 drops the payment, and the command is killed as well.
      const dropPayment = yield* Effect.scoped(Effect.tap(dropAfter(keep(finish), 83), says("L1 has paid. Waiting")))
      yield* dropPayment
      for (let i = 0; i < 2; i++) assert.include((yield* run(finish)).stdout, "L1 has paid 1.5 ETH")
      assert.strictEqual(yield* wait(l1.getBalance({ address: addressOf(50) })), parseEther("1.5"))
      assert.strictEqual(yield* wait(l1.getBalance({ address: file.l1Bridge })), parseEther("10.5") + 80n * least)
      assert.include(yield* refusalOf(withdraw), "usage: node withdraw.ts")
      assert.include(yield* refusalOf(withdraw.replace("HASH", pad("0x01"))), "the L2 has no transaction")

      // `check.ts` refuses each false start.
      const { input } = yield* wait(l1.getTransaction({ hash: file.creation }))
      const poor = yield* mined(l1, l1.sendTransaction({ data: input, value: parseEther("0.9") }))
      const faults = {
        "the L2's bridge has other code": { relayer: l1.account.address },
        "was not made from L1Bridge.sol for this rollup": { registry: file.l1Bridge },
        "start with 1 ETH, and L1 backs 0.9 ETH": {
          creation: poor.transactionHash,
          l1Bridge: getAddress(poor.contractAddress)
        },
        "L1 has the chain id 1.": { l1: (yield* Anvil.start({ port: 0, chainId: 1 })).url }
      }
      // A copy, because the running programs read `bridge.json`.
      mkdirSync(at("../copy/data"), { recursive: true })
      for (const name of [...files, "data/join.json", "data/user.key"]) cpSync(at(name), at(`../copy/${name}`))
      const checkCopy = (changes) => {
        writeFileSync(at("../copy/data/bridge.json"), JSON.stringify({ ...file, ...changes }))
        return refusalOf(`cd ../copy && ${check}`)
      }
      for (const [fault, changes] of Object.entries(faults))
        assert.match(yield* checkCopy(changes), new RegExp(`${fault}[^✓]*$(?<!accepted\n)`))
      assert.include((yield* run(check)).stdout, "✓ the proving-key folder")
      writeFileSync(at("judged/rules.bin"), `{"allowWithdrawals":true}`)
      assert.include(yield* checkCopy({}), "a proving-key folder lets validators create ether")

      // The relayer's key invents a deposit.
      const thief = walletOf(file.l2, read("relayer.key"))
      const args = [82n, [{ to: l1.account.address, amount: parseEther("1000") }]]
      const invented = yield* mined(l2, thief.writeContract({ address: l2Bridge, abi, functionName: "deliver", args }))
      const theft = yield* leave("500")
      yield* until(
        "the follower objects",
        () => read("logs/follower.log").includes(`block ${invented.blockNumber} is not final`)
      )
      assert.include(yield* refusalOf(withdraw.replace("HASH", theft.transactionHash)), "L1 refuses this withdrawal")
      assert.strictEqual((yield* wait(follower.getBlock({ blockTag: "finalized" }))).number, invented.blockNumber - 1n)
    }).pipe(
      Effect.onError(() =>
        Effect.sync(() =>
          console.error(said(), ...programs.map((name) => `\n== ${name}\n${read(`logs/${name}.log`).slice(-1_500)}`))
        )
      )
    )
  })
)
