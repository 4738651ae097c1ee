/** A rollup's life from its deployment to a prover's last withdrawal, with real geth as L1. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { join } from "node:path"
import { isAddressEqual, parseEther, parseGwei } from "viem"
import { startRig } from "../../../bench/rig/Rig.ts"
import { checkpointRegistryAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { conditions } from "../../../src/domain/Condition.ts"
import { lignum } from "../../cli/lignum.ts"
import { startGeth } from "./Geth.ts"

const rollup = { parameters: { turnLength: "2 seconds", leaveDelay: "2 seconds" } }
const config = { settling: { replaceAfter: "3 seconds", redundancy: false } }

const run = (...args) =>
  Effect.map(Effect.promise(() => lignum(args).ended), ({ code, stderr, stdout }) => {
    assert.strictEqual(code, 0, `lignum ${args.join(" ")}: ${stdout}${stderr}`)
    return stdout
  })

const sum = (amounts) => amounts.reduce((a, b) => a + b, 0n)

/** The account's transactions in the chain, with their receipts. */
export const sentBy = (client, account, fromBlock = 0n) =>
  Effect.promise(async () => {
    const sent = []
    for (let blockNumber = fromBlock, last = await client.getBlockNumber(); blockNumber <= last; blockNumber++) {
      const { transactions } = await client.getBlock({ blockNumber, includeTransactions: true })
      for (const each of transactions.filter(({ from }) => isAddressEqual(from, account))) {
        sent.push({ ...each, receipt: await client.getTransactionReceipt({ hash: each.hash }) })
      }
    }
    return sent
  })

/** geth suggests a tip that its own block builder finds too low, so the node has to replace its update in the pool. */
const replacesInThePool = Effect.fnUntraced(function*(geth, rig, node) {
  process.kill(node.pid, "SIGSTOP")
  yield* Effect.gen(function*() {
    yield* rig.addBlocks(8)
    const checkpoints = {
      address: rig.deployment.registry,
      abi: checkpointRegistryAbi,
      eventName: "CheckpointRegistered",
      fromBlock: 0n
    }
    yield* rig.until(
      "block 16 has a checkpoint",
      Effect.promise(async () => (await geth.client.getContractEvents(checkpoints)).at(-1).args.number === 16n)
    )
    yield* geth.stop
    // geth would otherwise suggest the tips of the last 20 blocks. From those, the node needs some 60 replacements.
    const tip = parseGwei("0.7")
    yield* geth.start([`--miner.gasprice=${parseGwei("1")}`, `--gpo.maxprice=${tip}`, `--gpo.ignoreprice=${tip}`])
    assert.strictEqual(yield* Effect.promise(() => geth.client.estimateMaxPriorityFeePerGas()), tip)
  }).pipe(Effect.ensuring(Effect.sync(() => process.kill(node.pid, "SIGCONT"))))
  const offers = new Map()
  yield* rig.until(
    "L1 has block 16",
    Effect.gen(function*() {
      for (const { hash, nonce } of yield* geth.pendingOf(node.account)) offers.set(hash, nonce)
      return (yield* rig.tip) === 16
    })
  )
  assert.isAbove(offers.size, new Set(offers.values()).size, "one nonce had several transactions")
  yield* Effect.andThen(geth.stop, geth.start())
})

/** A prover that is new to the rollup settles, although geth has dropped the state of all earlier updates. */
const joinsWithoutOldState = Effect.fnUntraced(function*(geth, rig) {
  const blockNumber = yield* Effect.promise(() => geth.client.getBlockNumber())
  const oldState = Effect.promise(() =>
    geth.client.getCode({ address: rig.deployment.vault, blockNumber }).catch(String)
  )
  const isDropped = Effect.map(oldState, (answer) => /historical state|missing trie node/.test(answer))
  yield* rig.until("geth has dropped the old state", isDropped, "10 minutes")
  const [node] = yield* rig.startNodes(1, { config })
  yield* rig.addBlocks(8)
  yield* rig.settled(24)
  return node
})

export const liveOnGeth = Effect.fnUntraced(function*({ isAmsterdam }) {
  const geth = yield* startGeth(isAmsterdam ? "Amsterdam" : "Osaka")
  const newest = Effect.promise(() => geth.client.getBlock())
  const rig = yield* startRig({ l1: geth, rollup })
  assert.strictEqual("blockAccessListHash" in (yield* newest), isAmsterdam)
  const at = (name) => join(rig.folder, name)
  yield* run("check", "deployment", at("join.json"), "--l1", geth.url, "--config", at("rollup.json"))

  const [first] = yield* rig.startNodes(1, { config })
  yield* rig.addBlocks(8)
  yield* rig.settled(8)
  yield* replacesInThePool(geth, rig, first)
  yield* run("doctor", "--config", at("node-1.json"))
  yield* first.stop()
  const second = yield* joinsWithoutOldState(geth, rig)
  yield* second.stop()

  assert.deepStrictEqual((yield* rig.updates).map(({ submitter, to }) => [to, submitter]), [
    [8, first.account],
    [16, first.account],
    [24, second.account]
  ])
  // The first node was frozen, and geth restarted twice. On a busy machine, that lasts long enough for an alarm.
  const ofFirst = first.log.filter(({ code }) => code !== "L1Unavailable")
  const serious = [...ofFirst, ...second.log].filter(({ code = "", level }) => level === "ERROR" || code in conditions)
  assert.deepStrictEqual(serious, [])

  for (const verb of ["rewards", "claim", "leave"]) yield* run(verb, "--config", at("node-1.json"))
  const time = Effect.map(newest, ({ timestamp }) => timestamp)
  const left = yield* time
  yield* rig.until("the bond is free", Effect.map(time, (now) => now > left + 3n))
  yield* run("withdraw", "--config", at("node-1.json"))

  const sent = yield* sentBy(geth.client, first.account)
  assert.deepStrictEqual(sent.filter(({ receipt }) => receipt.status !== "success"), [])
  const paid = sum(sent.map(({ receipt }) => receipt.gasUsed * receipt.effectiveGasPrice))
  const earned = sum(
    (yield* rig.credits).filter(({ account }) => account === first.account).map(({ amount }) => amount)
  )
  assert.isTrue(earned > 0n)
  assert.strictEqual(
    yield* Effect.promise(() => geth.client.getBalance({ address: first.account })),
    parseEther("100") + earned - paid
  )
  console.log(`gas of the prover's transactions: ${sent.map(({ receipt }) => receipt.gasUsed).join(", ")}`)
}, Effect.scoped)
