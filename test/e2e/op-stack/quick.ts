/**
 * A deposit, a higher fee and a withdrawal on a running chain. Provers execute every batch in SP1's VM, but the PROOFS
 * ARE STAND-INS. Each run leaves its logs in `build/op-stack`, with a `recorded.json` that can replace the one in this
 * folder.
 */
import { Array, Effect } from "effect"
import assert from "node:assert/strict"
import { join } from "node:path"
import { concat, parseEther, toHex } from "viem"
import { getL2TransactionHashes } from "viem/op-stack"
import { buildSp1, say } from "../sp1/tools.ts"
import { startChain } from "./chain.ts"
import { dearProofs, passPriceOn } from "./operatorFee.ts"
import { built } from "./optimism.ts"
import { awaitGame, copied, installGame, payment, payOut, startLignum, until, userOf } from "./settling.ts"
import { connect, headerAt, refusesFalseGames, wait, write } from "./tools.ts"

const rollup = { blockTime: "24 seconds", checkpointInterval: 1, settling: { blocksPerUpdate: 2, maxBlocks: 16 } }

/**
 * What the test of SP1's program `op-stack` needs of consecutive batches: op-node's outputs, and the headers of both
 * chains.
 */
const record = (batches, l1, l2, opNode) =>
  Effect.forEach(
    batches,
    Effect.fnUntraced(function*({ header, height }, i) {
      const parent = batches[i - 1] ?? batches[0]
      const numberOf = ({ inbox }) => wait(l1.getBlock({ blockHash: inbox }).then(({ number }) => Number(number)))
      const headersOf = (client, after, last) =>
        Effect.forEach(Array.range(after, last).slice(1), (n) => headerAt(client, n))
      const output = yield* opNode.rpc("optimism_outputAtBlock", toHex(height))
      return {
        header,
        height,
        outputRoot: output.outputRoot,
        output: concat([output.version, output.stateRoot, output.withdrawalStorageRoot, output.blockRef.hash]),
        l2Headers: yield* headersOf(l2, parent.height, height),
        l1Headers: yield* headersOf(l1, yield* numberOf(parent.header), yield* numberOf(header))
      }
    })
  )

export const quickRun = Effect.gen(function*() {
  buildSp1()
  const copy = yield* copied
  say("building and starting op-geth, op-node and op-batcher")
  const chain = yield* startChain(...copy.urls)
  const { factory, l2Chain: targetChain, replica, sequencer } = chain
  const user = userOf(copy, chain)
  const { l1, l2 } = user
  const opNode = connect(replica.opNode, 6)
  yield* until("the chain has final blocks", async () => (await l2.getBlock({ blockTag: "finalized" })).number > 1n)

  const changes = { ...dearProofs, rollup: { ...rollup, ...dearProofs.rollup }, settling: { patience: "3 seconds" } }
  const { lastUpdate, post, readBatches, stops } = yield* startLignum(copy, [sequencer, replica], changes)
  const proposer = yield* installGame(copy, chain)

  const first = yield* until("there are three batches", readBatches(0), { holds: ({ length }) => length > 3 })
  const recorded = yield* record(first.slice(0, 4), l1, l2, opNode)
  write(join(built, "recorded.json"), `${JSON.stringify(recorded, null, 2)}\n`)

  const { args: { submitter: stopped } } = yield* until("a prover has settled", lastUpdate)
  yield* stops.get(stopped)
  say(`the prover ${stopped} has settled the first batches, and is now stopped`)

  const request = { to: l1.account.address, mint: parseEther("3"), gas: 100_000n }
  // The portal burns gas by L1's base fee, so an estimate can be too low for the next block.
  const deposit = yield* l1.mined(l1.depositTransaction({ request, targetChain, gas: 1_000_000n }))
  const { blockNumber } = yield* l2.mined(getL2TransactionHashes(deposit)[0])
  assert.equal(yield* wait(l2.getBalance(l2.account)), request.mint)
  say(`a deposit of 3 ETH has arrived in block ${blockNumber}`)

  yield* passPriceOn(copy, chain, user, post)

  const receipt = yield* l2.mined(l2.initiateWithdrawal(yield* wait(l1.buildInitiateWithdrawal(payment))))
  assert.ok(receipt.l1Fee > 0n, "L1Block has the fee for L1's data")
  say(`a withdrawal of 1 ETH has started in block ${receipt.blockNumber}`)
  yield* awaitGame(copy, user, receipt)
  const { args: { submitter, toNumber } } = yield* Effect.promise(lastUpdate)
  assert.notEqual(submitter, stopped)

  const [{ header, height }] = yield* readBatches(toNumber)
  const l1Head = yield* wait(l1.getBlock({ blockHash: header.inbox }))
  const safeAt = (number) =>
    Effect.map(opNode.rpc("optimism_safeHeadAtL1Block", toHex(number)), (it) => it.safeHead.number)
  assert.ok((yield* safeAt(l1Head.number)) >= height && (yield* safeAt(l1Head.number - 1n)) < height)
  yield* refusesFalseGames(l1, proposer, factory, [header, yield* headerAt(l2, height), l1Head.number])
  yield* payOut(user, replica.opNode, receipt)
})
