/**
 * Two nodes prove a batch of geth under Amsterdam each with SP1, one merges both, and L1 verifies the Groth16 proof.
 */
import { Schema } from "effect"
import assert from "node:assert/strict"
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { decodeFunctionData } from "viem"
import { accountOf } from "../../../bench/chain/Network.ts"
import { readRoot } from "../../../bench/ethereum/readRoot.ts"
import { cpuSeconds } from "../../../bench/rig/NodeProcess.ts"
import { plainCall } from "../../../src/chains/l1/Calls.ts"
import { stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { Header } from "../../../src/domain/Block.ts"
import { traffic } from "./Geth.ts"
import { recordUpdate } from "./recordUpdate.ts"
import { refusalBars } from "./refusals.ts"
import { compile, evmExample, runEffect, withRollup } from "./Rollup.ts"
import { build, count, makeKeys, say } from "./tools.ts"

const circuit = join(build, "circuit")
const kept = join(build, "run-amsterdam")
const proofs = join(kept, "proofs")
const nodeTimes = join(kept, "nodes")

/** Each block of geth is a batch. Turns and lateness are as long as provers with two cores need. */
const rollupChanges = {
  blockTime: "1 second",
  blockGas: 11_500_000,
  checkpointInterval: 2,
  settling: { blocksPerUpdate: 2, maxBlocks: 2 },
  parameters: { turnLength: "2 hours", targetLag: "6 hours" }
}

/** The two nodes share one machine, so a proof may wait as long as it takes. */
const settling = { patience: "2 hours", profitableOnly: false, maxLoss: "100 ETH" }

const readAll = (folder) =>
  readdirSync(folder).filter((name) => name.endsWith(".json")).map((name) =>
    JSON.parse(readFileSync(join(folder, name), "utf8"))
  )

const createSp1Verifier = async ({ l1 }) => {
  const code = await compile(join(circuit, "SP1VerifierGroth16.sol"))
  const { contractAddress } = await l1.waitForTransactionReceipt({
    hash: await l1.sendTransaction({ account: accountOf(9), data: code })
  })
  return { code, address: contractAddress }
}

/** Shows progress until L1 has both batches. A run in stages adds up the nodes' CPU time. */
const awaitUpdate = async (rollup) => {
  const file = join(nodeTimes, `${Date.now()}.json`)
  for (let round = 1; await rollup.tip() < 2; round++) {
    await sleep(10_000)
    rollup.showLogs(() => true)
    writeFileSync(file, JSON.stringify(rollup.nodes.map(({ name }) => cpuSeconds(rollup.programs.pidOf(name)))))
    if (round % 12 === 0) await rollup.showWork()
  }
}

/** Records the update, and also returns its gas. */
const saveUpdate = async ({ join: { stateUpdate }, l1, programs }, batches, verifier) => {
  const [{ transactionHash: hash }] = await l1.getContractEvents({
    address: stateUpdate,
    abi: stateUpdateAbi,
    eventName: "StateUpdated",
    fromBlock: 0n
  })
  const [sent] =
    decodeFunctionData({ abi: stateUpdateAbi, data: plainCall((await l1.getTransaction({ hash })).input) }).args
  const headers = [batches[0].parent, ...batches.map(({ header }) => header)]
  const fixture = recordUpdate(join(kept, "update.json"), {
    headers,
    sent,
    keys: programs.at("keys"),
    sp1Verifier: verifier.code
  })
  return { fixture, gas: Number((await l1.getTransactionReceipt({ hash })).gasUsed) }
}

/** A transaction that ran out of gas would leave little to prove. */
const assertSucceeded = async ({ client }) => {
  for (const blockNumber of [1n, 2n, 3n]) {
    const receipts = await client.getBlockReceipts({ blockNumber })
    assert.ok(receipts.every(({ status }) => status === "success"), `a transaction of block ${blockNumber} has failed`)
  }
}

const settle = async (rollup) => {
  const { geth, programs } = rollup
  await geth.makeOnce(join(kept, "start.rlp"), [[{
    data: await compile(join(evmExample, "Raffle.sol")),
    gas: 3_000_000n
  }]])
  const verifier = await createSp1Verifier(rollup)
  makeKeys(
    programs.at("keys"),
    "evm",
    "--genesis",
    programs.at("genesis.json"),
    "--sp1-verifier",
    verifier.address,
    "--circuit",
    circuit
  )
  await rollup.deploy(rollupChanges)
  await rollup.start({ l1BlockSeconds: 12, settling })
  say("geth makes two blocks, each with a transfer and a contract call")
  await geth.makeOnce(join(kept, "blocks.rlp"), [traffic(1), traffic(2)])
  await assertSucceeded(geth)
  await awaitUpdate(rollup)
  return verifier
}

export const realRun = () => {
  for (const folder of [proofs, nodeTimes]) mkdirSync(folder, { recursive: true })
  Object.assign(process.env, { SP1_CIRCUIT: circuit, SP1_CACHE: proofs })
  return withRollup(2, async (rollup) => {
    const verifier = await settle(rollup)
    const { complaints } = rollup
    const { batches, provers } = await rollup.audit()
    const { fixture, gas } = await saveUpdate(rollup, batches, verifier)
    const header = Schema.decodeUnknownSync(Schema.toCodecJson(Header))(batches[1].header)
    const { root } = await runEffect(readRoot({ url: rollup.url, deployment: rollup.join }, header))
    const paidFor = (wanted) =>
      provers.filter(({ paid }) => paid.some(({ amount, kind }) => kind === wanted && amount > 0n)).length
    const steps = readAll(proofs)
    const [nodeSeconds, provingSeconds] = [readAll(nodeTimes).flat(), steps.map((step) => step.cpuSeconds)].map((all) =>
      all.reduce((a, b) => a + b)
    )
    const bars = [
      count("provers-paid", paidFor("leaf"), { atLeast: 2 }),
      count("mergers-paid", paidFor("merge"), { atLeast: 1 }),
      count("submitters-paid", paidFor("submission"), { atLeast: 1 }),
      { id: "pay-error", value: provers[0].error + provers[1].error, unit: "wei", atMost: 0 },
      count("contract-reads-state-root", Number(root === (await rollup.geth.client.getBlock()).stateRoot), {
        atLeast: 1
      }),
      count("warnings-and-alarms", complaints.length, { atMost: 0 }),
      ...await refusalBars(rollup.programs.at("keys"), proofs, fixture)
    ]
    const credits = provers.flatMap(({ name, paid }) => paid.map(({ amount, kind }) => `${name} ${kind} ${amount}`))
    const nodesShare = nodeSeconds / (nodeSeconds + provingSeconds)
    return { bars, details: { steps, nodeSeconds, nodesShare, updateGas: gas, credits, complaints } }
  }, { forks: { amsterdamTime: 0 } })
}
