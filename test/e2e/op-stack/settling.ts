/** Follows the example's README: lignum settles a chain with SP1's program `op-evm`, and Optimism's portal reads it. */
import { Effect, Exit, Scope } from "effect"
import assert from "node:assert/strict"
import { globSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { pad, parseEther, toHex } from "viem"
import { publicActionsL1, publicActionsL2, walletActionsL1, walletActionsL2 } from "viem/op-stack"
import { stateUpdateAbi } from "../../../src/abi/index.ts"
import { l1Account } from "../../../src/devnet/Chain.ts"
import { gossipAddress } from "../../../src/devnet/Joining.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { untilWith } from "../../support/until.ts"
import { copyExample } from "../examples/copyExample.ts"
import { say } from "../sp1/tools.ts"
import { freeUrl } from "./chain.ts"
import { built, withdrawalDelay } from "./optimism.ts"
import { connect, deployedBy, example, gameType, keyOf, readJson, wait, write } from "./tools.ts"

export const payment = { to: pad("0xa11ce", { size: 20 }), value: parseEther("1") }

export const until = untilWith({ every: "2 seconds", within: "20 minutes" })
export const logOf = (name) => join(built, `${name}.log`)
const logged = (name, command) => `${command} > "${logOf(name)}" 2>&1`

export const copied = Effect.map(
  copyExample({
    folder: "op-stack",
    files: ["README.md", "contracts", "games.json", "rollup.json", ...globSync("*.ts", { cwd: example })],
    ports: [8545, 9545, 9547],
    changes: {}
  }),
  ({ commands: { makeKeys, deploy, deployGame, propose }, ...copy }) => ({
    ...copy,
    makeKeys,
    deploy,
    deployGame,
    propose
  })
)

/** One user on both chains, with viem's own actions. */
export const userOf = ({ urls }, { l1Chain, l2Chain }) => ({
  l1: connect(urls[0], 6, l1Chain).extend(publicActionsL1()).extend(walletActionsL1()),
  l2: connect(urls[1], 6, l2Chain).extend(publicActionsL2()).extend(walletActionsL2())
})

/**
 * Starts two provers, and a validator for each node. A checkpoint needs all validators, so they must agree on every
 * inbox. `changes` has fields of `rollup.json`, the provers' `settling`, `work` and `flagging`, and perhaps the flags
 * of a real verifier.
 */
export const startLignum = Effect.fnUntraced(function*({ at, deploy, makeKeys, run, start, urls }, nodes, changes) {
  const { genesis, l1, rollup } = nodes[0].files
  for (const [name, content] of Object.entries({ genesis, l1, "op-node": rollup })) write(at(`${name}.json`), content)
  yield* run(makeKeys)
  if (changes.verifier) yield* run(`rm -r keys\n${makeKeys.replace("--quick", changes.verifier)}`)
  say("the proving-key folder has the program op-evm, and the chain's rules")

  const ledgers = yield* Effect.forEach(nodes, () => freeUrl)
  const bootstrap = (yield* freePorts(2)).map((port) => gossipAddress(port))
  for (const [i, url] of ledgers.entries())
    yield* run(`lignum validator create --key-file v${i}.key --url ${url} > v${i}.json`)
  write(at("l1.key"), keyOf(l1Account(0)))
  const validators = nodes.map((_, i) => `v${i}.json`)
  const example = readJson(at("rollup.json"))
  const source = { ...example.source, schedule: readJson(at("keys/schedule.json")).surcharges, ...changes.source }
  write(at("rollup.json"), { ...example, source, validators, bootstrap, ...changes.rollup })
  yield* run(deploy)
  say(`lignum is deployed, and starts at block ${readJson(at("join.json")).source.start.height}`)

  const stops = new Map()
  for (const [i, address] of bootstrap.entries()) {
    const name = `prover-${i}`
    const prover = l1Account(i + 1)
    write(at(`${name}.key`), keyOf(prover))
    write(at(`${name}.json`), {
      join: "join.json",
      data: name,
      l1: { url: urls[0], keyFile: `${name}.key` },
      proving: { keys: "keys" },
      work: changes.work,
      flagging: changes.flagging,
      gossip: { listen: [address], startedWithin: "2 minutes" },
      settling: { profitableOnly: false, maxLoss: "100 ETH", dailyBudget: "100 ETH", ...changes.settling }
    })
    yield* run(`lignum register --config ${name}.json`)
    const scope = yield* Scope.fork(yield* Effect.scope)
    yield* Scope.provide(start(logged(name, `lignum node --config ${name}.json`)), scope)
    stops.set(prover.account.address, Scope.close(scope, Exit.void))
  }
  const hasMet = (i) => readFileSync(logOf(`prover-${i}`), "utf8").includes("PeersFound")
  yield* until("the provers have met", () => hasMet(0) && hasMet(1))
  // Each prover has then heard a hint of the other, and so they share the first batches.
  yield* Effect.sleep("15 seconds")
  say("two provers are registered and running")

  for (const [i, { execution, opNode }] of nodes.entries()) {
    const own = `--key-file v${i}.key --data v${i} --port ${new URL(ledgers[i]).port}`
    const node = `--source "node source.ts ${execution} ${opNode} ${urls[0]}"`
    yield* start(logged(`validator-${i}`, `lignum validator run --join join.json --l1 ${urls[0]} ${own} ${node}`))
  }
  const post = yield* freeUrl
  yield* start(logged("post", `lignum post --config rollup.json --port ${new URL(post).port}`))

  const stateUpdate = { abi: stateUpdateAbi, address: readJson(at("join.json")).stateUpdate }
  const updates = () =>
    connect(urls[0], 0).getContractEvents({ ...stateUpdate, eventName: "StateUpdated", fromBlock: 0n })
  return {
    post,
    stops,
    lastUpdate: async () => (await updates()).at(-1),
    readBatches: (from) => Effect.promise(async () => (await fetch(`${ledgers.at(-1)}/batches?from=${from}`)).json())
  }
})

/** Deploys the game, and makes the calls of the factory's owner and the guardian. Returns the proposer. */
export const installGame = Effect.fnUntraced(function*({ at, deployGame, run }, { factory, owner, portal }) {
  write(at("games.key"), keyOf(l1Account(9)))
  write(at("games.json"), { ...readJson(at("games.json")), portal: portal.address, every: "5 seconds" })
  const { implementation, proposer } = deployedBy(yield* run(deployGame))
  yield* owner.send(factory, "setImplementation", gameType, implementation)
  yield* owner.send(portal, "setRespectedGameType", gameType)
  say("the portal respects lignum's game")
  return proposer
})

const reaches = ({ l1, l2 }, receipt, status) => {
  return until(status, () => l1.getWithdrawalStatus({ receipt, targetChain: l2.chain }), {
    holds: (seen) => seen === status
  })
}

/** Runs the loop that creates games, until one has the withdrawal. */
export const awaitGame = Effect.fnUntraced(function*({ propose, start }, user, receipt) {
  yield* reaches(user, receipt, "waiting-to-prove")
  yield* start(logged("propose", propose.trim()))
  yield* reaches(user, receipt, "ready-to-prove")
  say("L1 has settled the withdrawal's block, and it has a game")
})

/** Proves the withdrawal to the portal, skips the portal's delay, and takes the money. */
export const payOut = Effect.fnUntraced(function*(user, opNode, receipt) {
  const { l1, l2 } = user
  const targetChain = l2.chain
  const { game, withdrawal } = yield* wait(l1.waitToProve({ receipt, targetChain }))
  const { outputRoot } = yield* connect(opNode, 0).rpc("optimism_outputAtBlock", toHex(game.l2BlockNumber))
  assert.equal(game.rootClaim, outputRoot)
  yield* l1.mined(l1.proveWithdrawal(yield* wait(l2.buildProveWithdrawal({ game, withdrawal }))))
  yield* reaches(user, receipt, "waiting-to-finalize")
  say("the portal has accepted the withdrawal, and L1's clock skips its delay of a week")
  yield* l1.rpc("evm_increaseTime", withdrawalDelay + 60)
  yield* l1.rpc("evm_mine")
  yield* reaches(user, receipt, "ready-to-finalize")
  yield* l1.mined(l1.finalizeWithdrawal({ targetChain, withdrawal }))
  yield* reaches(user, receipt, "finalized")
  assert.equal(yield* wait(l1.getBalance({ address: payment.to })), payment.value)
  say(`the portal has paid 1 ETH to ${payment.to}`)
})
