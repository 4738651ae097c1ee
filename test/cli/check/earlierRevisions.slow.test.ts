// @module-tag realtime
/** The contracts as the revisions a59f82e, 8ac1db2a and 1622caf2 compiled them. */
import { assert } from "@effect/vitest"
import { Effect, Layer, Stream } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { decodeDeployData, decodeFunctionData, encodeDeployData, parseEther, parseTransaction } from "viem"
import { plainCall } from "../../../src/chains/l1/Calls.ts"
import { decodeUpdateWork } from "../../../src/chains/l1/Calls.ts"
import { L1 } from "../../../src/chains/l1/L1.ts"
import * as ViemL1 from "../../../src/chains/l1/ViemL1.ts"
import { LedgerSource } from "../../../src/chains/ledger/LedgerSource.ts"
import { buildContracts } from "../../../src/chains/l1/contracts/ContractBuild.ts"
import {
  checkpointRegistryAbi,
  feeSignalAbi,
  proverRegistryAbi,
  rewardVaultAbi,
  stateUpdateAbi
} from "../../../src/chains/l1/contracts/abi.ts"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { devnetGenesis, DevnetLedgerConfig } from "../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { installSuccessor } from "../../../src/rollup/decisions/DecisionTransactions.ts"
import { decideUnanimously } from "../../../src/devnet/scenarios/decisions.ts"
import { readRollup } from "../../../src/rollup/deploy/ConfiguredRollup.ts"
import {
  executeDeployment,
  deploySuccessor,
  planDeployment,
  startDeployment
} from "../../../src/rollup/creation/Deploy.ts"
import { serveLedger } from "../../../src/rollup/ledger/LedgerServer.ts"
import { releasedContracts } from "../../chains/l1/releasedContracts.ts"
import { withL1Client } from "../../../src/chains/l1/L1Client.ts"
import { startPeer } from "../../prover/checks/peer.ts"
import { blsEntry, commandsIn, word } from "../../rollup/deciding.ts"
import { account, liveWithBls, writeAddresses } from "../../rollup/deploying.ts"
import { lastLine, lignumHere } from "../lignum.ts"

const contracts = releasedContracts("a59f82e")

const abis = {
  CheckpointRegistry: checkpointRegistryAbi,
  ProverRegistry: proverRegistryAbi,
  RewardVault: rewardVaultAbi,
  StateUpdate: stateUpdateAbi,
  FeeSignal: feeSignalAbi
}

/** A creation as the first revision encoded it: its parameters have no `market`. */
const asThen = (creation) => {
  const abi = abis[creation.name]
  if (abi === undefined) return creation
  const { bytecode } = contracts.contracts[creation.name]
  const { args } = decodeDeployData({ abi, bytecode, data: creation.data })
  const now = abi.find(({ type }) => type === "constructor")
  const inputs = now.inputs.map((input) => ({
    ...input,
    components: input.components?.filter(({ name }) => name !== "market")
  }))
  const data = encodeDeployData({ abi: [{ ...now, inputs }], bytecode, args })
  assert.isBelow(data.length, creation.data.length)
  return { ...creation, data }
}

const deployContracts = Effect.fnUntraced(function*(options) {
  const { creations, deployment } = planDeployment(options, yield* withL1Client(startDeployment(options), options))
  const sent = options.contracts.hash === contracts.hash ? creations.map(asThen) : creations
  yield* withL1Client(
    executeDeployment({ ...options, contracts: yield* buildContracts() }, { creations: sent, deployment }),
    options
  )
  return deployment
})

liveWithBls(
  "check deployment accepts the first revision's contracts, and names what they lack",
  ({ at, deploy, url }) =>
    Effect.gen(function*() {
      const rollup = yield* readRollup(at("rollup.json"))
      const deployment = yield* deployContracts({ ...rollup.contracts, contracts, url, chainId: 31_337, account })
      yield* writeAddresses(at, deployment)
      assert.strictEqual((yield* deploy)?.stateUpdate, deployment.stateUpdate)

      const watched = yield* Effect.promise(() =>
        lignumHere(["watch", "--join", at("join.json"), "--l1", url, "--once"])
      )
      assert.match(watched.stdout, /^▲ the sequencer does not answer[^]*settlement fund +none/, watched.stderr)

      const command = ["check", "deployment", at("join.json"), "--l1", url, "--config", at("rollup.json")]
      const { code, stdout } = yield* Effect.promise(() => lignumHere(command))
      assert.strictEqual(code, 0, stdout)
      assert.match(stdout, /✓ their code: .*first revision.*\(ST-9\).*\(RW-3\)/)
      assert.include(stdout, "✓ their creation")

      const join = JSON.parse(readFileSync(at("join.json"), "utf8"))
      join.rollup.parameters.market = { ...noMarketRules, refundMaxBaseFee: "7", minPot: "0", updateBlocks: 8 }
      writeFileSync(at("join.json"), JSON.stringify(join))
      const promised = yield* Effect.promise(() => lignumHere(command.slice(0, -2)))
      assert.include(
        promised.stdout,
        "✗ the parameters: market.refundMaxBaseFee is 0 instead of 7; market.updateBlocks is 0"
      )
    })
)

liveWithBls(
  "ST-10: the present state update succeeds the first revision's, and does not take its word that a block is proven",
  ({ at, chain, url }) =>
    Effect.gen(function*() {
      const options = { ...(yield* readRollup(at("rollup.json"))).contracts, url, chainId: 31_337, account }
      const deployment = yield* deployContracts({ ...options, contracts })
      // The old vault cannot refund, whatever the successor's parameters say (RW-11).
      const market = { ...noMarketRules, refundMaxBaseFee: 10n ** 10n, updateBlocks: 8 }
      const parameters = new ProtocolParameters({ ...options.parameters, market })
      const successor = yield* deploySuccessor({
        ...options,
        contracts: yield* buildContracts(),
        deployment,
        parameters
      })
      const devnet = { config: { ledger: new DevnetLedgerConfig({}) }, deployment, url }
      yield* decideUnanimously(devnet, { kind: "successor", contract: successor, namings: 0, created: [] })
      yield* Effect.promise(() =>
        chain.increaseTime({ seconds: options.parameters.successionDelay + 1 }).then(() => chain.mine({ blocks: 1 }))
      )
      yield* installSuccessor({ account, deployment, url }, successor)

      const read = (address, functionName, ...args) =>
        Effect.promise(() => chain.readContract({ address, abi: stateUpdateAbi, functionName, args }))
      assert.isFalse(yield* read(successor, "refundsGas"))
      const { hash } = options.genesis
      assert.deepStrictEqual(yield* read(successor, "tip"), [hash, 0n])
      assert.isTrue((yield* read(deployment.stateUpdate, "boundary", hash))[0])
      assert.isFalse((yield* read(successor, "boundary", hash))[0])
    })
)

liveWithBls("the commands wind the first revision's contracts down, and upgrade them", (its) =>
  Effect.gen(function*() {
    const { at, chain, configure, url } = its
    const { checking, json, ok, pass, passDays } = commandsIn(its)
    configure({ validators: [blsEntry()] })
    const options = { ...(yield* readRollup(at("rollup.json"))).contracts, contracts, url, chainId: 31_337, account }
    yield* writeAddresses(at, yield* deployContracts(options))
    yield* its.deploy
    const carry = (...decision) =>
      Effect.promise(async () => {
        const { deciding, shown } = await pass(...decision)
        await passDays(7)
        await ok([...deciding, "--yes", json("proposal.json").decision.contract])
        return shown
      })
    const address = `0x${"22".repeat(20)}`
    yield* carry("wind-down", "--to", address)
    assert.strictEqual(yield* Effect.promise(() => chain.getBalance({ address })), 10n ** 16n)
    assert.match(yield* carry("upgrade"), /lignum's Groth16BatchVerifier[^]*No parameter changes/)
    yield* its.deploy
    assert.notInclude(yield* Effect.promise(() => ok(checking())), "first revision")
  }))

const leaf = { blockHash: word(1), prover: account.address, proverFees: parseEther("1"), proverGas: 22_000n }

/** A stand-in for an update: the state update's address has the vault pay for a block. */
const payForBlock = async ({ chain, wallet }, { stateUpdate, vault }) => {
  await chain.setBalance({ address: stateUpdate, value: parseEther("5") })
  await chain.impersonateAccount({ address: stateUpdate })
  const calls = [
    { functionName: "fund", value: leaf.proverFees },
    { functionName: "reward", args: [[leaf], [], [], 1n, leaf.prover, 0n, 0n] }
  ]
  for (const call of calls) {
    const hash = await wallet.writeContract({ address: vault, abi: rewardVaultAbi, account: stateUpdate, ...call })
    await chain.waitForTransactionReceipt({ hash, pollingInterval: 20 })
  }
}

/** What a node finds on L1, and the function that its updates call. */
const seenByNode = (deployment, name, url, sendUrl) => {
  const options = { ...deployment, url, sendUrl, signer: account, deployedAt: deployment.block }
  return Effect.gen(function*() {
    const l1 = yield* L1
    const statement = { from: { hash: word(0), number: 0 }, to: { number: 1 }, leaves: [leaf] }
    const rest = { mergers: [], checkpoints: [], ancestry: [], proof: "0x" }
    const call = { kind: "update", update: { statement, system: 1, submitter: leaf.prover, tooFew: 0, ...rest } }
    assert.include((yield* Effect.flip(l1.dryRun(call))).error, "ST1_FromIsNotABoundary")
    const signed = yield* l1.sign(call, 0, 100_000n, { maxFeePerGas: 1n, maxPriorityFeePerGas: 1n })
    yield* l1.checkOwn(signed)
    const { data } = parseTransaction(signed.raw)
    assert.deepStrictEqual(decodeUpdateWork(data).provers, [leaf.prover])
    assert.strictEqual("petitioned" in (yield* l1.signal), name === "third")
    return [
      decodeFunctionData({ abi: stateUpdateAbi, data: plainCall(data) }).functionName,
      (yield* l1.deployedRules).vaultRevision
    ]
  }).pipe(Effect.provide(Layer.provide(ViemL1.layer, Layer.succeed(ViemL1.ViemL1Options, options))), Effect.runPromise)
}

const ledgerWithoutBlocks = Effect.provideService(serveLedger({ at: { host: "127.0.0.1", port: 0 } }), LedgerSource, {
  genesis: Effect.succeed(devnetGenesis(new DevnetLedgerConfig({})).block.header),
  blocks: () => Stream.never,
  witness: () => Effect.never,
  checkpoints: () => Stream.never
})

const revisions = [
  { commit: "a59f82e", name: "first" },
  { commit: "8ac1db2a", name: "second", market: { highestBaseFee: "100 gwei" }, vaultRevision: 2 },
  {
    commit: "1622caf2",
    name: "third",
    market: { highestBaseFee: "100 gwei" },
    relayed: "submitOrRevert",
    vaultRevision: 3
  }
]

for (const { commit, market, name, relayed = "submit", vaultRevision } of revisions) {
  liveWithBls(
    `ST-1: commands work on the ${name} revision, and a lost race reverts after an upgrade`,
    (its) =>
      Effect.gen(function*() {
        const { at, configure, url } = its
        const { checking, deploying, joined, ok, pass, passDays } = commandsIn(its)
        // Any open port is a peer that can be reached.
        const bootstrap = [yield* startPeer]
        configure({ validators: [blsEntry()], ledger: { url: yield* ledgerWithoutBlocks }, bootstrap, market })
        const options = { ...(yield* readRollup(at("rollup.json"))).contracts, url, chainId: 31_337, account }
        const deployment = yield* deployContracts({ ...options, contracts: releasedContracts(commit) })
        yield* writeAddresses(at, deployment)
        yield* Effect.promise(async () => {
          await ok(deploying)
          assert.match(await ok(checking()), new RegExp(`✓ their code: .*${name} revision[^]*✓ their creation`))
          const run = (command, ...flags) => ok([command, "--config", at("prover.json"), ...flags])
          await run("init", ...joined, "--l1-key-file", at("deployer.key"))
          await run("register")
          const ports = ["--api-port", "0", "--gossip-listen", "/ip4/127.0.0.1/tcp/0"]
          assert.include(await run("doctor", ...ports), `${name} revision`)
          await payForBlock(its, deployment)
          const earned = `${parseEther("0.85")}`
          assert.strictEqual(lastLine({ stdout: await run("rewards", "--json") }).total, earned)
          assert.strictEqual(lastLine({ stdout: await run("claim", "--json") }).claimed, earned)
          assert.deepStrictEqual(await seenByNode(deployment, name, url, url), [relayed, vaultRevision])

          const { deciding } = await pass("upgrade")
          await passDays(7)
          await ok(deciding)
          assert.notInclude(await ok(checking()), `${name} revision`)
          const registry = { address: deployment.registry, abi: checkpointRegistryAbi }
          const address = await its.chain.readContract({ ...registry, functionName: "stateUpdate" })
          const read = (functionName, ...args) =>
            its.chain.readContract({ address, abi: stateUpdateAbi, functionName, args })
          assert.strictEqual((await read("boundary", options.genesis.hash))[0], name !== "first")
          assert.strictEqual(BigInt(await read("senderOf", account.address)), 0n)
          assert.deepStrictEqual(await seenByNode(deployment, name, url, url), ["submitOrRevert", vaultRevision])
          assert.deepStrictEqual(await seenByNode(deployment, name, url), ["submit", vaultRevision])
        })
      })
  )
}
