// @module-tag realtime
/** Whole nodes and the poster work on while real geth activates Amsterdam. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { parseEventLogs, parseGwei } from "viem"
import { rigValidator, startRig } from "../../../bench/rig/Rig.ts"
import { checkpointRegistryAbi, rewardVaultAbi, stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { devnetKeysDirectory } from "../../../src/proofs/keys/CircuitManifest.ts"
import { deployRollup } from "../../../src/rollup/deploy/DeployRollup.ts"
import { ShowPreview } from "../../../src/rollup/deploy/Preview.ts"
import { costOf, loadOf } from "../../../src/rollup/forecast/Forecast.ts"
import { encodeValidatorKey } from "../../../src/rollup/ValidatorKeyFile.ts"
import { commandsIn } from "../../rollup/deciding.ts"
import { hasGo } from "../../support/go.ts"
import { untilWith } from "../../support/until.ts"
import { payments } from "../shapes/payments.ts"
import { startGeth } from "./Geth.ts"
import { sentBy } from "./wholeLife.ts"

const test = (name, body) =>
  it.live.skipIf(!hasGo)(name, () => Effect.gen(body).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

const until = untilWith({ every: "2 seconds", within: "10 minutes" })

const size = 2
const market = { highestBaseFee: "100 gwei", ledRuns: true, leadTime: "10 minutes" }
const led = {
  market,
  price: { floor: "0.001 gwei" },
  blockGas: 22_000,
  checkpointInterval: size,
  settling: { blocksPerUpdate: size, maxBlocks: size }
}
const settling = { redundancy: false, profitableOnly: false, maxLoss: "100 ETH", patience: "15 minutes" }

const eventsOf = ({ client }, abi, eventName) => client.getContractEvents({ abi, eventName, fromBlock: 0n })

const booked = (geth, { account }) =>
  until("the node has booked", async () => {
    return (await eventsOf(geth, stateUpdateAbi, "RunBooked")).some(({ args }) =>
      args.leader.toLowerCase() === account.toLowerCase()
    )
  })

test("an update, a booking and a checkpoint that are pending at the fork are sent again", function*() {
  const geth = yield* startGeth("Osaka")
  const rig = yield* startRig({
    l1: geth,
    prover: { merges: true },
    rollup: { ...led, market: { ...market, verifierGas: { update: 5_000 } } }
  })
  const patient = { ...settling, replaceAfter: "10 minutes" }
  const [leader] = yield* rig.startNodes(1, { config: { settling: patient } })
  yield* booked(geth, leader)
  yield* leader.stop()
  // A node that settles only in turns does not book.
  const [newcomer] = yield* rig.startNodes(1, { config: { settling: { ...patient, when: "turns" } } })
  yield* newcomer.stop()
  const config = rig.rollup.at("node-2.json")
  writeFileSync(config, readFileSync(config, "utf8").replace(`"turns"`, `"race"`))
  yield* rig.addBlocks(size)
  yield* until(
    "L1 has the checkpoint",
    async () => (await eventsOf(geth, checkpointRegistryAbi, "CheckpointRegistered")).at(-1)?.args.number > 0n
  )

  // geth's builder now demands a higher tip than any sender offers.
  yield* Effect.andThen(
    geth.stop,
    geth.start([`--miner.gasprice=${parseGwei("1000")}`, `--gpo.maxprice=${parseGwei("0.1")}`])
  )
  yield* Effect.forEach([leader, newcomer], rig.restart, { concurrency: 2 })
  const pendingTo = (from, contract) =>
    until(
      `${from} has a pending call`,
      Effect.map(geth.pendingOf(from), (all) => all.find(({ to }) => to === contract.toLowerCase()))
    )
  const { registry, stateUpdate } = rig.deployment
  const pending = [yield* pendingTo(leader.account, stateUpdate), yield* pendingTo(newcomer.account, stateUpdate)]
  yield* rig.addBlocks(size)
  pending.push(yield* pendingTo(rig.rollup.account.address, registry))
  yield* geth.activateAmsterdam

  yield* booked(geth, newcomer)
  yield* rig.settled(2 * size)
  for (const { from, nonce } of pending) {
    const failed = (yield* sentBy(geth.client, from)).filter(({ receipt }) => receipt.status !== "success")
    assert.deepStrictEqual(failed.map((each) => each.nonce), [Number(nonce)], "only the pending call runs out of gas")
  }
})

/** The gas that the forecast of `deploy` counts for an update and its checkpoint. */
const forecastGas = Effect.fnUntraced(function*({ at }) {
  let plan
  const show = (preview) =>
    Effect.sync(() => plan = { ...preview, gasPrice: { baseFee: parseGwei("1"), priorityFee: 0n } })
  yield* Effect.provideService(deployRollup(at("rollup.json"), true), ShowPreview, show)
  const { posting, refunds } = costOf(plan)
  return { fork: plan.fork, gas: Number(posting + refunds) / 1e9 / loadOf(plan).updates }
})

test("RW-11: with real Groth16 proofs, the fork raises the alarm, and its remedy ends it", function*() {
  const geth = yield* startGeth("Osaka")
  const { contentOf, rollup } = payments(5 * size)
  const rig = yield* startRig({
    l1: geth,
    prover: devnetKeysDirectory,
    rollup: { ...rollup, ...led, parameters: { successionDelay: "90 seconds" } }
  })
  const { checking, joined, ok, pass } = commandsIn({ ...rig.rollup, url: geth.url })
  writeFileSync(rig.rollup.at("0.key"), encodeValidatorKey(rigValidator))
  const watched = Effect.promise(() => ok(["watch", ...joined, "--once", "--json"]))
  const [node] = yield* rig.startNodes(1, { config: { settling } })
  yield* booked(geth, node)

  const settle = Effect.gen(function*() {
    const start = yield* Effect.promise(() => geth.client.getBlockNumber())
    const { number } = (yield* rig.addBlocks(size, contentOf)).at(-1)
    const { transactionHash: hash } = yield* until("L1 has the update", async () => {
      return (await eventsOf(geth, stateUpdateAbi, "StateUpdated")).find(({ args }) => Number(args.toNumber) === number)
    })
    const { blockNumber, gasUsed, logs } = yield* Effect.promise(() => geth.client.getTransactionReceipt({ hash }))
    const { baseFeePerGas } = yield* Effect.promise(() => geth.client.getBlock({ blockNumber }))
    // The vault credits the refund first.
    const refund = parseEventLogs({ abi: rewardVaultAbi, eventName: "Credited", logs })[0].args.amount / baseFeePerGas
    const posted = yield* sentBy(geth.client, rig.rollup.account.address, start + 1n)
    console.log(`the update to ${number} took ${gasUsed} gas, and the fund refunded ${refund}`)
    return {
      cover: Number(refund) / Number(gasUsed),
      allGas: Number(posted.reduce((sum, { receipt }) => sum + receipt.gasUsed, gasUsed))
    }
  })
  const expectCovered = Effect.fnUntraced(function*(fork) {
    // A contract's first update pays for new storage.
    const { allGas, cover } = yield* Effect.andThen(settle, settle)
    const forecast = yield* forecastGas(rig.rollup)
    console.log(`${fork}: the forecast has ${Math.round(forecast.gas)} gas, and the receipts have ${allGas}`)
    assert.isAtLeast(cover, 1.1)
    assert.strictEqual(forecast.fork, fork)
    assert.closeTo(forecast.gas / allGas, 1, 0.15)
    assert.notInclude(yield* watched, "RefundTooLow")
  })

  yield* expectCovered("Osaka")
  yield* geth.activateAmsterdam
  assert.match(yield* watched, /under Amsterdam: lignum measures.*lignum propose upgrade/)
  assert.isBelow((yield* settle).cover, 1)
  const { deciding } = yield* Effect.promise(() => pass("upgrade"))
  yield* Effect.sleep("92 seconds")
  for (const command of [deciding, checking()]) yield* Effect.promise(() => ok(command))
  yield* expectCovered("Amsterdam")
})
