/** The contracts as revision a59f82e compiled them. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { brotliDecompressSync } from "node:zlib"
import { decodeDeployData, encodeDeployData } from "viem"
import { buildContracts } from "../../../src/chains/l1/contracts/ContractBuild.ts"
import { writeDeployment } from "../../../src/chains/l1/contracts/Deployment.ts"
import { checkpointRegistryAbi, feeSignalAbi, proverRegistryAbi, rewardVaultAbi, stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { DevnetLedgerConfig } from "../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { installSuccessor } from "../../../src/rollup/decisions/Sending.ts"
import { decideUnanimously } from "../../../src/devnet/scenarios/decisions.ts"
import { readRollup } from "../../../src/rollup/deploy/ConfiguredRollup.ts"
import { carryOut, deploySuccessor, planDeployment, startDeployment } from "../../../src/rollup/deploy/Deploy.ts"
import { commandsIn, entries } from "../../rollup/deciding.ts"
import { account, live } from "../../rollup/deploying.ts"
import { lignumHere } from "../lignum.ts"

const stored = new URL("../../vectors/contracts-a59f82e.json.br", import.meta.url)
const contracts = JSON.parse(brotliDecompressSync(readFileSync(stored)).toString())

const abis = {
  CheckpointRegistry: checkpointRegistryAbi,
  ProverRegistry: proverRegistryAbi,
  RewardVault: rewardVaultAbi,
  StateUpdate: stateUpdateAbi,
  FeeSignal: feeSignalAbi
}

/** A creation as that revision encoded it: its parameters have no `market`. */
const asThen = (creation) => {
  const abi = abis[creation.name]
  if (abi === undefined) return creation
  const { bytecode } = contracts.contracts[creation.name]
  const { args } = decodeDeployData({ abi, bytecode, data: creation.data })
  const now = abi.find(({ type }) => type === "constructor")
  const inputs = now.inputs.map((input) => ({ ...input, components: input.components?.filter(({ name }) => name !== "market") }))
  const data = encodeDeployData({ abi: [{ ...now, inputs }], bytecode, args })
  assert.isBelow(data.length, creation.data.length)
  return { ...creation, data }
}

const deployContracts = Effect.fnUntraced(function*(options) {
  const { creations, deployment } = planDeployment(options, yield* startDeployment(options))
  yield* carryOut({ ...options, contracts: yield* buildContracts() }, { creations: creations.map(asThen), deployment })
  return deployment
})

live(
  "check deployment accepts the first revision's contracts, and names what they lack",
  ({ at, deploy, url }) =>
    Effect.gen(function*() {
      const rollup = yield* readRollup(at("rollup.json"))
      const deployment = yield* deployContracts({ ...rollup.contracts, contracts, url, chainId: 31_337, account })
      yield* writeDeployment(at("addresses.json"), deployment)
      assert.strictEqual((yield* deploy)?.stateUpdate, deployment.stateUpdate)

      const watched = yield* Effect.promise(() => lignumHere(["watch", "--join", at("join.json"), "--l1", url, "--once"]))
      assert.match(watched.stdout, /^● all is well[^]*settlement fund +none/, watched.stderr)

      const command = ["check", "deployment", at("join.json"), "--l1", url, "--config", at("rollup.json")]
      const { code, stdout } = yield* Effect.promise(() => lignumHere(command))
      assert.strictEqual(code, 0, stdout)
      assert.match(stdout, /✓ their code: .*first revision.*\(ST-9\).*\(RW-3\)/)
      assert.include(stdout, "✓ their creation")

      const join = JSON.parse(readFileSync(at("join.json"), "utf8"))
      join.rollup.parameters.market = { ...noMarketRules, refundMaxBaseFee: "7", minPot: "0", updateBlocks: 8 }
      writeFileSync(at("join.json"), JSON.stringify(join))
      const promised = yield* Effect.promise(() => lignumHere(command.slice(0, -2)))
      assert.include(promised.stdout, "✗ the parameters: market.refundMaxBaseFee is 0 instead of 7; market.updateBlocks is 0")
    })
)

live(
  "ST-10: the present state update succeeds the first revision's, and does not take its word that a block is proven",
  ({ at, chain, url }) =>
    Effect.gen(function*() {
      const options = { ...(yield* readRollup(at("rollup.json"))).contracts, url, chainId: 31_337, account }
      const deployment = yield* deployContracts({ ...options, contracts })
      // The old vault cannot refund, whatever the successor's parameters say (RW-11).
      const market = { ...noMarketRules, refundMaxBaseFee: 10n ** 10n, updateBlocks: 8 }
      const parameters = new ProtocolParameters({ ...options.parameters, market })
      const successor = yield* deploySuccessor({ ...options, contracts: yield* buildContracts(), deployment, parameters })
      const devnet = { config: { ledger: new DevnetLedgerConfig({}) }, deployment, url }
      yield* decideUnanimously(devnet, { kind: "successor", contract: successor, namings: 0, created: [] })
      yield* Effect.promise(() => chain.increaseTime({ seconds: options.parameters.successionDelay + 1 }).then(() => chain.mine({ blocks: 1 })))
      yield* installSuccessor({ account, deployment, url }, successor)

      const read = (address, functionName, ...args) => Effect.promise(() => chain.readContract({ address, abi: stateUpdateAbi, functionName, args }))
      assert.isFalse(yield* read(successor, "refundsGas"))
      const { hash } = options.genesis
      assert.deepStrictEqual(yield* read(successor, "tip"), [hash, 0n])
      assert.isTrue((yield* read(deployment.stateUpdate, "boundary", hash))[0])
      assert.isFalse((yield* read(successor, "boundary", hash))[0])
    })
)

live("the commands wind the first revision's contracts down, and upgrade them", (its) =>
  Effect.gen(function*() {
    const { at, chain, configure, url } = its
    const { checking, ok, pass, passDays } = commandsIn(its)
    configure({ validators: [entries[0]] })
    const options = { ...(yield* readRollup(at("rollup.json"))).contracts, contracts, url, chainId: 31_337, account }
    yield* writeDeployment(at("addresses.json"), yield* deployContracts(options))
    yield* its.deploy
    const carry = (...decision) =>
      Effect.promise(async () => {
        const { deciding, shown } = await pass(...decision)
        await passDays(7)
        await ok(deciding)
        return shown
      })
    const address = `0x${"22".repeat(20)}`
    yield* carry("wind-down", "--to", address)
    assert.strictEqual(yield* Effect.promise(() => chain.getBalance({ address })), 10n ** 16n)
    assert.match(yield* carry("upgrade"), /lignum's Groth16BatchVerifier[^]*No parameter changes/)
    yield* its.deploy
    assert.notInclude(yield* Effect.promise(() => ok(checking())), "first revision")
  }))
