/**
 * Two provers prove a batch each with SP1: one has a deposit, and one a withdrawal. L1 verifies the Groth16 proof of
 * both, and the portal pays. Each run makes the same blocks, so it finds the proofs that an earlier run has finished.
 */
import { Effect } from "effect"
import assert from "node:assert/strict"
import { mkdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { decodeFunctionData, keccak256, parseEther } from "viem"
import { plainCall } from "../../../src/chains/l1/Calls.ts"
import { stateUpdateAbi } from "../../../src/abi/index.ts"
import { compileContract } from "../../../src/chains/l1/contracts/ContractBuild.ts"
import { recordUpdate } from "../sp1/recordUpdate.ts"
import { build, buildSp1, say } from "../sp1/tools.ts"
import { startDrivenChain } from "./DrivenChain.ts"
import { sourceAt } from "./judge.ts"
import { built } from "./optimism.ts"
import { awaitGame, copied, installGame, logOf, payment, payOut, startLignum, until, userOf } from "./settling.ts"
import { wait } from "./tools.ts"
import { deposit, depositor, withdrawal } from "./traffic.ts"

const circuit = join(build, "circuit")
const proofs = join(built, "proofs")

/** Each block is a batch. Turns and lateness are as long as two provers on one machine with two cores need. */
const changesFrom = (start) => ({
  rollup: {
    source: { kind: "command", inbox: true, start },
    blockTime: "1 second",
    checkpointInterval: 2,
    settling: { blocksPerUpdate: 2, maxBlocks: 2 },
    parameters: { turnLength: "2 hours", targetLag: "6 hours" }
  },
  // The machine has memory for one proof at a time, so no prover repeats the other's work.
  settling: { patience: "2 hours", headStart: "2 hours", redundancy: false },
  work: { grace: "20 seconds" }
})

/** Returns the withdrawal's receipt. */
const makeBlocks = Effect.fnUntraced(function*({ finalize, l2, makeBlock, portal, sendToL1 }) {
  const mint = parseEther("3")
  // A block's origin is the L1 block with the batch before it.
  yield* sendToL1(depositor, deposit(portal, mint, { to: l2.account.address, value: mint }))
  yield* makeBlock([])
  yield* makeBlock([])
  const { hash, signed } = yield* makeBlock([withdrawal(payment.to, payment.value)])
  yield* finalize
  say(`block 2 has a deposit of 3 ETH, and block 3 a withdrawal of 1 ETH. Its hash is ${hash}`)
  return yield* wait(l2.getTransactionReceipt({ hash: keccak256(signed[0]) }))
})

const deployVerifier = Effect.fnUntraced(function*({ owner }) {
  const code = yield* compileContract(join(circuit, "SP1VerifierGroth16.sol"))
  const { address } = yield* owner.create({ abi: [], bytecode: code })
  return { code, flags: `--sp1-verifier ${address} --circuit ${circuit}` }
})

/** Prints what the provers have logged since the last call. */
const followLogs = () => {
  const shown = [0, 0]
  return () => {
    for (const [i, count] of shown.entries()) {
      const lines = readFileSync(logOf(`prover-${i}`), "utf8").split("\n").slice(count, -1)
      shown[i] += lines.length
      for (const line of lines) console.error(`prover-${i}: ${line}`)
      assert.ok(!lines.some((line) => line.includes("JobQuarantined")), `prover-${i} has given up a job`)
    }
  }
}

/** A rehearsal takes the same steps in the quick mode. */
export const realRun = Effect.fnUntraced(function*({ isRehearsal }) {
  buildSp1(...isRehearsal ? [] : ["circuit"])
  mkdirSync(proofs, { recursive: true })
  Object.assign(process.env, { SP1_CIRCUIT: circuit, SP1_CACHE: proofs })
  const copy = yield* copied
  say("building and starting op-geth and op-node")
  const chain = yield* startDrivenChain({}, copy.urls)
  const receipt = yield* makeBlocks(chain)
  const { l1, files, urls: [execution, opNode] } = chain
  const { gas, timestamp, ...start } = yield* Effect.scoped(
    Effect.flatMap(sourceAt(chain.urls), (source) => source.block(1))
  )
  yield* l1.rpc("evm_mine", Math.floor(Date.now() / 1_000))
  yield* l1.rpc("evm_setIntervalMining", isRehearsal ? 2 : 12)

  const verifier = isRehearsal ? { code: "0x" } : yield* deployVerifier(chain)
  const changes = {
    ...changesFrom({ ...start, gas: String(gas), timestamp: String(timestamp) }),
    verifier: verifier.flags
  }
  const { lastUpdate, readBatches, stops } = yield* startLignum(copy, [{ execution, files, opNode }], changes)
  yield* installGame(copy, chain)

  const showLogs = followLogs()
  const update = yield* until("L1 has settled both batches", () => (showLogs(), lastUpdate()), { within: "12 hours" })
  const { input } = yield* wait(l1.getTransaction({ hash: update.transactionHash }))
  const [sent] = decodeFunctionData({ abi: stateUpdateAbi, data: plainCall(input) }).args
  const headers = (yield* readBatches(0)).slice(0, 3).map(({ header }) => header)
  recordUpdate(join(built, "update.json"), { headers, sent, keys: copy.at("keys"), sp1Verifier: verifier.code })
  const { gasUsed } = yield* wait(l1.getTransactionReceipt({ hash: update.transactionHash }))
  say(`L1 has verified both batches for ${gasUsed} gas. ${join(built, "update.json")} has that update`)
  yield* Effect.all(stops.values())

  const user = userOf(copy, chain)
  yield* awaitGame(copy, user, receipt)
  yield* payOut(user, opNode, receipt)
  assert.equal(new Set(sent.leaves.map(({ prover }) => prover)).size, 2, "each prover has proven a batch")
  assert.equal(sent.mergers.length, 1)
})
