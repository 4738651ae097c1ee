// @module-tag realtime
/**
 * Follows the example's README on a real OP Stack chain. The PROOFS ARE STAND-INS. Each run leaves its logs in
 * `build/op-stack`, with a `recorded.json` that can replace the one in this folder.
 */
import { assert, it } from "@effect/vitest"
import { Array, Effect, Exit, Scope } from "effect"
import { globSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { concat, pad, parseEther, toHex } from "viem"
import { getL2TransactionHashes, publicActionsL1, publicActionsL2, walletActionsL1, walletActionsL2 } from "viem/op-stack"
import { stateUpdateAbi } from "../../../src/abi/index.ts"
import { l1Account } from "../../../src/devnet/Chain.ts"
import { gossipAddress } from "../../../src/devnet/Joining.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { hasGo } from "../../support/go.ts"
import { untilWith } from "../../support/until.ts"
import { copyExample } from "../examples/copyExample.ts"
import { built, freeUrl, startChain, withdrawalDelay } from "./chain.ts"
import { connect, deployedBy, example, gameType, headerAt, keyOf, readJson, refusesFalseGames, standInKeys, wait, write } from "./tools.ts"

const until = untilWith({ every: "2 seconds", within: "10 minutes" })
const logOf = (name) => join(built, `${name}.log`)
const logged = (name, command) => `${command} > "${logOf(name)}" 2>&1`

const copied = copyExample({
  folder: "op-stack",
  files: ["README.md", "contracts", "games.json", "rollup.json", ...globSync("*.ts", { cwd: example })],
  ports: [8545, 9545, 9547],
  changes: {}
})

/** Each node gets a validator. A checkpoint needs both, so they must agree on every L1 head. */
const startLignum = Effect.fnUntraced(function*({ at, commands, run, start, urls }, nodes) {
  const ledgers = yield* Effect.forEach(nodes, () => freeUrl)
  const bootstrap = (yield* freePorts(2)).map((port) => gossipAddress(port))
  for (const [i, url] of ledgers.entries()) yield* run(`lignum validator create --key-file v${i}.key --url ${url} > v${i}.json`)
  write(at("l1.key"), keyOf(l1Account(0)))
  write(at("rollup.json"), {
    ...readJson(at("rollup.json")),
    validators: ["v0.json", "v1.json"],
    proofSystems: [{ keys: standInKeys }],
    bootstrap,
    blockTime: "12 seconds",
    checkpointInterval: 1,
    settling: { blocksPerUpdate: 2, maxBlocks: 16 }
  })
  yield* run(commands[0])
  for (const [i, { execution, opNode }] of nodes.entries()) {
    const own = `--key-file v${i}.key --data v${i} --port ${new URL(ledgers[i]).port}`
    const source = `--source "node source.ts ${execution} ${opNode}"`
    yield* start(logged(`validator-${i}`, `lignum validator run --join join.json --l1 ${urls[0]} ${own} ${source}`))
  }
  yield* start(logged("post", "lignum post --config rollup.json"))

  const stops = new Map()
  for (const [i, address] of bootstrap.entries()) {
    const name = `prover-${i}`
    const prover = l1Account(i + 1)
    write(at(`${name}.key`), keyOf(prover))
    write(at(`${name}.json`), {
      join: "join.json",
      data: name,
      l1: { url: urls[0], keyFile: `${name}.key` },
      proving: { keys: standInKeys },
      gossip: { listen: [address] },
      settling: { patience: "3 seconds", profitableOnly: false, dailyBudget: "100 ETH" }
    })
    const scope = yield* Scope.fork(yield* Effect.scope)
    yield* Scope.provide(start(logged(name, `lignum node --config ${name}.json`)), scope)
    stops.set(prover.account.address, Scope.close(scope, Exit.void))
  }
  return { ledger: ledgers[1], stops }
})

/** What the SP1 program's test needs of consecutive batches: op-node's outputs, and the headers of both chains. */
const record = (batches, l1, l2, opNode) =>
  Effect.forEach(
    batches,
    Effect.fnUntraced(function*({ header, height }, i) {
      const parent = batches[i - 1] ?? batches[0]
      const numberOf = ({ inbox }) => wait(l1.getBlock({ blockHash: inbox }).then(({ number }) => Number(number)))
      const headersOf = (client, after, last) => Effect.forEach(Array.range(after, last).slice(1), (n) => headerAt(client, n))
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

it.live.skipIf(!hasGo)("viem deposits and withdraws through Optimism's portal, while one of two provers is stopped", () =>
  Effect.gen(function*() {
    const copy = yield* copied
    const { at, commands, run, start, urls } = copy
    const { factory, l1Chain, l2Chain: targetChain, owner, portal, replica, sequencer } = yield* startChain(...urls)
    const l1 = connect(urls[0], 6, l1Chain).extend(publicActionsL1()).extend(walletActionsL1())
    const l2 = connect(urls[1], 6, targetChain).extend(publicActionsL2()).extend(walletActionsL2())
    const opNode = connect(replica.opNode, 6)
    yield* until("the chain has final blocks", async () => (await l2.getBlock({ blockTag: "finalized" })).number > 1n)

    const { ledger, stops } = yield* startLignum(copy, [sequencer, replica])
    const readBatches = (from) => Effect.promise(async () => (await fetch(`${ledger}/batches?from=${from}`)).json())
    write(at("games.key"), keyOf(l1Account(9)))
    write(at("games.json"), { ...readJson(at("games.json")), portal: portal.address, every: "5 seconds" })
    const { implementation, proposer } = deployedBy(yield* run(commands[1]))
    yield* owner.send(factory, "setImplementation", gameType, implementation)
    yield* owner.send(portal, "setRespectedGameType", gameType)

    const first = yield* until("there are three batches", readBatches(0), { holds: ({ length }) => length > 3 })
    const recorded = yield* record(first.slice(0, 4), l1, l2, opNode)
    write(join(built, "recorded.json"), `${JSON.stringify(recorded, null, 2)}\n`)

    const stateUpdate = { abi: stateUpdateAbi, address: readJson(at("join.json")).stateUpdate }
    const lastUpdate = async () => (await l1.getContractEvents({ ...stateUpdate, eventName: "StateUpdated", fromBlock: 0n })).at(-1).args
    yield* until("the provers have met", () => readFileSync(logOf("prover-0"), "utf8").includes("PeersFound"))
    const { submitter: stopped } = yield* until("a prover has settled", lastUpdate)
    yield* stops.get(stopped)

    const request = { to: l1.account.address, mint: parseEther("3"), gas: 100_000n }
    // The portal burns gas by L1's base fee, so an estimate can be too low for the next block.
    const deposit = yield* l1.mined(l1.depositTransaction({ request, targetChain, gas: 1_000_000n }))
    yield* l2.mined(getL2TransactionHashes(deposit)[0])
    assert.strictEqual(yield* wait(l2.getBalance(l2.account)), request.mint)

    const payment = { to: pad("0xa11ce", { size: 20 }), value: parseEther("1") }
    const receipt = yield* l2.mined(l2.initiateWithdrawal(yield* wait(l1.buildInitiateWithdrawal(payment))))
    const reaches = (status) => until(status, () => l1.getWithdrawalStatus({ receipt, targetChain }), { holds: (seen) => seen === status })
    yield* reaches("waiting-to-prove")
    yield* start(logged("propose", commands[2].trim()))
    yield* reaches("ready-to-prove")
    const { submitter, toNumber } = yield* Effect.promise(lastUpdate)
    assert.notStrictEqual(submitter, stopped)

    const [{ header, height }] = yield* readBatches(toNumber)
    const l1Head = yield* wait(l1.getBlock({ blockHash: header.inbox }))
    const safeAt = (number) => Effect.map(opNode.rpc("optimism_safeHeadAtL1Block", toHex(number)), (it) => it.safeHead.number)
    assert.isAtLeast(yield* safeAt(l1Head.number), height)
    assert.isBelow(yield* safeAt(l1Head.number - 1n), height)
    yield* refusesFalseGames(l1, proposer, factory, [header, yield* headerAt(l2, height), l1Head.number])

    const { game, withdrawal } = yield* wait(l1.waitToProve({ receipt, targetChain }))
    const { outputRoot } = yield* opNode.rpc("optimism_outputAtBlock", toHex(game.l2BlockNumber))
    assert.strictEqual(game.rootClaim, outputRoot)
    yield* l1.mined(l1.proveWithdrawal(yield* wait(l2.buildProveWithdrawal({ game, withdrawal }))))
    yield* reaches("waiting-to-finalize")
    yield* l1.rpc("evm_increaseTime", withdrawalDelay + 60)
    yield* l1.rpc("evm_mine")
    yield* reaches("ready-to-finalize")
    yield* l1.mined(l1.finalizeWithdrawal({ targetChain, withdrawal }))
    yield* reaches("finalized")
    assert.strictEqual(yield* wait(l1.getBalance({ address: payment.to })), payment.value)
  }).pipe(Effect.scoped))
