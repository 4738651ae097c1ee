// @module-tag realtime
/**
 * Measures the figures of `docs/reference/gas.md` on geth, because forge lacks Amsterdam.
 * `laboratory/market/receipts.ts` names the stand-ins for proofs.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Array, Effect, Record } from "effect"
import { checkpointOf, freshWorld, joinTurns, packed, register, send } from "../../../bench/L1World.ts"
import * as abis from "../../../src/chains/l1/contracts/abi.ts"
import { l1Accounts, operatorAccount } from "../../../src/devnet/Chain.ts"
import { builtInSystems } from "../../../src/domain/BuiltInSystems.ts"
import { encodeCheckpoint } from "../../../src/domain/Checkpoint.ts"
import { toAddress } from "../../../src/domain/Hash.ts"
import { provePossession, validatorKeyPairFrom } from "../../../src/domain/QuorumCertificate.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { rootOf } from "../../../src/rollup/creation/Deploy.ts"
import { settingOf } from "../../laboratory/market/markets.ts"
import { groth16, headerOf, leavesOf, readRedundancyTurn, ultrahonk } from "../../laboratory/market/receipts.ts"
import { commandsIn, entries } from "../../rollup/deciding.ts"
import { account, settingOn } from "../../rollup/deploying.ts"
import { hasGo } from "../../support/go.ts"
import { startGeth } from "../geth/Geth.ts"
import { sentBy } from "../geth/wholeLife.ts"
import stored from "./receipts.json" with { type: "json" }

const accounts = [0, 1, 2].map((index) => operatorAccount(index).account)
const [leader] = accounts

/** Led runs and a refund. A prover can flag, and get its bond back, after a second. */
const parametersOf = (system, blocks) => {
  const terms = {
    market: { highestBaseFee: "100 gwei", ledRuns: true },
    settling: { blocksPerUpdate: blocks, maxBlocks: blocks }
  }
  const { parameters } = marketOf(settingOf(1, { l1: { fork: "Amsterdam" } }, terms, system)).rollup
  return { ...parameters, turnLength: 1, leaveDelay: 1, market: { ...parameters.market, signalIdle: 1 } }
}

const deployOn = Effect.fnUntraced(function*(geth, system, blocks) {
  const { prove, verifier } = yield* system.merges ? ultrahonk : groth16
  const world = yield* freshWorld("receipts", headerOf(0), 4, undefined, parametersOf(system, blocks), verifier, geth)
  // An estimate repeats a hundred pairings many times, so the gas limit is fixed.
  const callerOf = (name, abi) => (functionName, args = [], { sender = leader, value } = {}) => {
    return send(world, { address: world.deployment[name], abi, functionName, args, value, gas: 8_000_000n }, sender)
  }
  const chain = [rootOf(headerOf(0))]
  return {
    chain,
    prove,
    world,
    signal: callerOf("feeSignal", abis.feeSignalAbi),
    bonds: callerOf("provers", abis.proverRegistryAbi),
    state: callerOf("stateUpdate", abis.stateUpdateAbi),
    submit: (name, proof, sender = leader) => {
      const { args, functionName } = packed(name, proof)
      return callerOf("stateUpdate", abis.stateUpdateAbi)(functionName, args, { sender })
    },
    vault: callerOf("vault", abis.rewardVaultAbi),
    certify: (number) => {
      chain.push(checkpointOf(chain.at(-1), headerOf(number)))
      return register(world, chain.at(-1))
    }
  }
})

/** The turn-holder has proven all blocks of the last update again. */
const proveAgain = Effect.fnUntraced(function*({ client }, { prove, submit, world }, fromNumber, { from, leaves }) {
  const { at, holder, shares } = yield* Effect.promise(() => readRedundancyTurn(client, world.deployment.stateUpdate))
  const { timestamp: settledAt } = yield* Effect.promise(() => client.getBlock({ blockNumber: BigInt(at.block) }))
  const transition = { from, fromNumber, system: 1, leaves, shares, holder, settledAt }
  const redundancy = { transition, system: 1, provers: leaves.map(() => holder), ...prove(leaves.length, 0, [holder]) }
  return yield* submit("submitRedundant", redundancy, accounts.find(({ address }) => toAddress(address) === holder))
})

const measure = Effect.fnUntraced(function*(geth, system, blocks) {
  const rollup = yield* deployOn(geth, system, blocks)
  const { bonds, certify, chain, prove, signal, state, submit, vault, world } = rollup
  const joined = yield* Effect.forEach(accounts, (each) => joinTurns(world, each))
  const book = yield* state("book", [leader.address])

  let tip = 0
  const settleRun = Effect.fnUntraced(function*(headers, provers = [leader]) {
    const addresses = provers.map(({ address }) => address)
    const fromNumber = tip
    const end = tip += blocks
    const checkpoint = yield* certify(end + headers)
    const payment = yield* vault("fund", [], { value: 10n ** 18n })
    const deposit = yield* vault("fundSettlement", [], { value: 10n ** 18n })
    const leaves = leavesOf(Array.range(fromNumber + 1, end), addresses)
    const statement = { from: headerOf(fromNumber).hash, leaves, checkpoints: [encodeCheckpoint(chain.at(-1))] }
    const sent = { ...statement, system: 1, submitter: leader.address, tooFew: 0, ...prove(blocks, headers, addresses) }
    const update = yield* submit("submit", sent)
    const lost = yield* submit("submit", sent)
    const redundant = yield* proveAgain(geth, rollup, fromNumber, statement)
    return { update, lost, redundant, checkpoint, payment, deposit }
  })
  // The first update pays for new storage.
  yield* settleRun(0, accounts)
  const { checkpoint, deposit, payment, ...updates } = yield* settleRun(0)
  const { update: shared } = yield* settleRun(0, accounts)
  const { update: withAncestry } = yield* settleRun(4)

  const flag = yield* signal("flag")
  const claim = yield* vault("claim", [leader.address])
  const leave = yield* bonds("deregister")
  const withdraw = yield* bonds("withdraw", [leader.address])
  const others = { register: joined.at(-1), book, flag, claim, leave, withdraw, checkpoint, payment, deposit }
  return { updates: { ...updates, shared, withAncestry }, others }
})

/** By the manual's commands, so that a limit on a transaction's gas would show. */
const handOver = Effect.fnUntraced(function*(geth, count) {
  const its = yield* settingOn(geth)
  const { deploying, ok, pass, program } = commandsIn(its)
  const validators = Array.makeBy(count, (i) => validatorKeyPairFrom(`next ${i}`)).map((pair, i) => {
    return { publicKey: pair.publicKey, possession: provePossession(pair), url: `http://127.0.0.1:${9_100 + i}` }
  })
  its.configure({ proofSystems: program(1), validators: [entries[0]] })
  yield* Effect.promise(() => ok(deploying))
  its.configure({ proofSystems: program(1), validators })
  const fromBlock = yield* Effect.promise(() => geth.client.getBlockNumber())
  yield* Effect.promise(() => pass("hand-over"))
  return Number((yield* sentBy(geth.client, account.address, fromBlock)).at(-1).receipt.gasUsed)
})

/** Signatures and times change a few bytes of each run. So a stored figure stays while it is within 1 percent. */
const steady = (name, figures) =>
  Record.map(figures, (gas, what) => {
    const before = stored[name]?.[what]
    return Math.abs(before / gas - 1) < 0.01 ? before : 100 * Math.round(gas / 100)
  })

it.live.skipIf(!hasGo)("the manual has the gas that geth charges under Amsterdam", () =>
  Effect.gen(function*() {
    const geth = yield* startGeth("Amsterdam")
    for (const { address } of [account, l1Accounts.sequencer, ...accounts]) yield* geth.fund(address)
    const measured = {}
    for (
      const [name, system] of Object.entries({ Groth16: builtInSystems.groth16, merged: builtInSystems.ultrahonk })
    ) {
      for (const blocks of [8, 64]) {
        const { others, updates } = yield* measure(geth, system, blocks)
        measured.others ??= others
        measured[`${name}, ${blocks}`] = updates
      }
    }
    measured.others.handOver = yield* handOver(geth, 64)
    const text = JSON.stringify(Record.map(measured, (figures, name) => steady(name, figures)), undefined, 2)
    yield* Effect.promise(() => expect(`${text}\n`).toMatchFileSnapshot("receipts.json"))
  }).pipe(Effect.provide(NodeServices.layer)))
