// @module-tag realtime
/** The program `evm` in SP1's VM, on blocks of the running ether bridge. The bridge itself settles with mock proofs. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { mkdirSync, readdirSync, readFileSync, symlinkSync } from "node:fs"
import { join } from "node:path"
import { createWalletClient, http, parseAbiItem, parseEther, parseEventLogs, publicActions } from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { hasGo } from "../../support/go.ts"
import { canBuildSp1 } from "../../support/rust.ts"
import { until } from "../../support/until.ts"
import { buildGeth, buildGo } from "../evm/builds.ts"
import { sourceAt } from "../evm/chain.ts"
import { copyExample } from "../examples/copyExample.ts"
import { executeBlocks } from "./execute.ts"
import { buildSp1, makeKeys, say } from "./tools.ts"

const files = readdirSync(join(packageRoot, "examples/ether-bridge")).filter((name) => !["bin", "data"].includes(name))
const l2Bridge = "0x00000000000000000000000000000000000b1d9e"
const withdrawn = parseAbiItem("event Withdrawn(uint256 indexed id, address indexed to, uint256 amount, bytes32 inbox)")
const patiently = { within: "10 minutes" }

/** Starts the bridge, and returns its folder and the user's clients. */
const startBridge = Effect.gen(function*() {
  const { at, said, start } = yield* copyExample({
    folder: "ether-bridge",
    files,
    ports: [8545],
    changes: {},
    guide: ""
  })
  mkdirSync(at("bin"))
  symlinkSync(buildGeth(), at("bin/geth"))
  symlinkSync(buildGo("prover", "./prover"), at("bin/prover"))
  yield* start("node start.ts --l1-port 0 --l2-port 0")
  yield* until("the bridge runs", () => said().includes("The bridge runs"), patiently)
  const file = JSON.parse(readFileSync(at("data/bridge.json"), "utf8"))
  const account = privateKeyToAccount(readFileSync(at("data/user.key"), "utf8").trim())
  const [l1, l2, follower] = [file.l1, file.l2, file.follower].map((url) => {
    return createWalletClient({ account, transport: http(url, { timeout: 60_000 }), cacheTime: 0 }).extend(
      publicActions
    )
  })
  return { at, file, follower, l1, l2 }
})

/** Deposits 3 ETH, and withdraws 1 ETH of it. Returns the L2's blocks with the delivery and with the withdrawal. */
const depositAndWithdraw = Effect.fnUntraced(function*({ file, follower, l1, l2 }) {
  const balanceAt = (block) => Effect.promise(() => follower.getBalance({ ...l2.account, blockNumber: BigInt(block) }))
  yield* Effect.promise(() => l1.sendTransaction({ to: file.l1Bridge, value: parseEther("3") }))
  yield* until("the deposit has arrived", () => l2.getBalance(l2.account), patiently)
  const hash = yield* Effect.promise(() => l2.sendTransaction({ to: l2Bridge, value: parseEther("1") }))
  const { blockNumber, logs } = yield* until(
    "the withdrawal is mined",
    () => follower.getTransactionReceipt({ hash }),
    patiently
  )
  assert.strictEqual(parseEventLogs({ abi: [withdrawn], logs })[0].args.amount, parseEther("1"))
  let first = Number(blockNumber)
  while ((yield* balanceAt(first - 1)) > 0n) first--
  assert.strictEqual(yield* balanceAt(first), parseEther("3"))
  return { first, last: Number(blockNumber) }
})

it.live.skipIf(!hasGo || !canBuildSp1())(
  "a batch with a deposit and a withdrawal reaches the L2's state, and no other",
  () =>
    Effect.gen(function*() {
      buildSp1()
      const bridge = yield* startBridge
      const { first, last } = yield* depositAndWithdraw(bridge)
      const keys = bridge.at("sp1-keys")
      makeKeys(keys, "evm", "--quick", "--genesis", bridge.at("data/genesis.json"))
      const source = yield* sourceAt(bridge.file.follower)
      const { cycles, gas } = yield* executeBlocks({ keys, kind: "evm", source }, first, last)
      say(`blocks ${first} to ${last}, with ${gas} gas, need ${cycles} cycles`)

      const { stateRoot } = yield* source.block(last - 1)
      const block = (height) =>
        Effect.map(source.block(height), (each) => height === last ? { ...each, stateRoot } : each)
      const withoutWithdrawal = executeBlocks({ keys, kind: "evm", source: { ...source, block } }, first, last)
      assert.include(
        String(yield* Effect.catchDefect(withoutWithdrawal, Effect.succeed)),
        "the header's stateRoot does not follow"
      )
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)),
  { timeout: 2 * 3_600_000 }
)
