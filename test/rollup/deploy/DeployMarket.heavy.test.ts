// @module-tag realtime
import { assert, describe } from "@effect/vitest"
import { Duration, Effect, Fiber, Logger } from "effect"
import { rewardVaultAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { openCommandClient } from "../../../src/chains/l1/L1Client.ts"
import { livenessCheck } from "../../../src/prover/checks/LivenessCheck.ts"
import { readNodeConfig } from "../../../src/prover/node/NodeConfig.ts"
import { deployRollup } from "../../../src/rollup/deploy/DeployRollup.ts"
import { readDeployedRollup } from "../../../src/rollup/config/DeployedRollup.ts"
import { readFundRules } from "../../../src/rollup/posting/PostingGetters.ts"
import { lignumHere } from "../../cli/lignum.ts"
import { account, live, transactions } from "../deploying.ts"

const market = { highestBaseFee: "200 gwei" }
const ether = 10n ** 18n
const messageOf = (effect) => Effect.map(Effect.flip(effect), ({ message }) => message)
const fundOf = (chain, { vault }) =>
  Effect.promise(() => chain.readContract({ address: vault, abi: rewardVaultAbi, functionName: "settlementFund" }))

describe("lignum deploy with a market", () => {
  live(
    "says what it costs, deploys its rules, and pays the advance once",
    ({ at, chain, configure, deploy, refusal, sent, url }) =>
      Effect.gen(function*() {
        configure({ market: { ...market, advance: "20000 ETH" } })
        assert.match(yield* refusal, /has 10000 ETH, and needs 20000\./)
        configure({ market })
        const log = []
        const logger = Logger.layer([Logger.make(({ message }) => void log.push(String(message)))])
        yield* Effect.provide(deployRollup(at("rollup.json"), true), logger)
        assert.match(
          log.join("\n"),
          /prover fees: 1\.584 ETH[^]* at 200 gwei[^]*1\.7\d+ ETH into the settlement fund[^]*\nupdate: 64 blocks/
        )
        assert.strictEqual(yield* sent, 0)

        const joinFile = yield* deploy
        yield* deploy
        const rollup = yield* readDeployedRollup(at("rollup.json"))
        const rules = yield* Effect.promise(() =>
          readFundRules(Effect.runSync(openCommandClient({ url, chainId: 31_337 })).reader, joinFile)
        )
        assert.deepStrictEqual(rules, rollup.parameters.market)
        assert.deepStrictEqual([yield* sent, yield* fundOf(chain, joinFile)], [transactions + 1, rollup.advance])
        assert.deepStrictEqual(
          [joinFile.settling.blocksPerUpdate, Duration.toMinutes(joinFile.settling.patience)],
          [64, 16]
        )
        assert.strictEqual(rollup.maxFeePerGas, 225n * 10n ** 9n, "checkpoints go on up to the highest base fee")

        configure({ market, settling: { blocksPerUpdate: 8, maxBlocks: 16 } })
        assert.match(yield* refusal, /refunds updates of 64 blocks, and this file leads to 8/)
        configure({})
        assert.match(yield* refusal, /was deployed with a settlement fund/)

        // It is stopped while a higher advance waits for its block.
        configure({ market: { ...market, advance: "5 ETH" } })
        yield* Effect.promise(() => chain.setAutomine(false))
        const run = yield* Effect.forkChild(deploy)
        yield* Effect.promise(() => chain.getTransactionCount({ address: account.address, blockTag: "pending" })).pipe(
          Effect.delay("20 millis"),
          Effect.repeat({ until: (count) => count === transactions + 2 })
        )
        yield* Fiber.interrupt(run)
        const again = yield* Effect.forkChild(deploy)
        yield* Effect.sleep("1 second")
        yield* Effect.promise(() => chain.mine({ blocks: 1 }))
        yield* Fiber.join(again)
        assert.deepStrictEqual([yield* sent, yield* fundOf(chain, joinFile)], [transactions + 2, 5n * ether])
      })
  )

  live(
    "says on a public chain that the section exists, and warns of a fee limit that defeats it",
    ({ at, chain, configuration, configure, url }) =>
      Effect.gen(function*() {
        const dryRun = (changes) => {
          const log = []
          configure(changes)
          const logger = Logger.layer([Logger.make(({ message }) => void log.push(String(message)))])
          return Effect.map(Effect.provide(deployRollup(at("rollup.json"), true), logger), () => log.join("\n"))
        }
        assert.notMatch(yield* dryRun({}), /NO SETTLEMENT FUND/)
        const l1 = { ...configuration.l1, chainId: 11_155_111, maxFeePerGas: "50 gwei" }
        const fields = { developmentKeys: true, governor: "none" }
        yield* Effect.promise(() => chain.request({ method: "anvil_setChainId", params: [l1.chainId] }))
        assert.match(yield* dryRun({ l1, ...fields }), /NO SETTLEMENT FUND.*"market": "none"/)
        assert.include(yield* dryRun({ l1, ...fields, market }), "raise or remove `l1.maxFeePerGas`")

        configure({ l1: { ...l1, confirmations: 1 }, ...fields })
        const deployed = yield* Effect.promise(() => lignumHere(["deploy", "--config", at("rollup.json")]))
        const checked = yield* Effect.promise(() =>
          lignumHere(["check", "deployment", at("join.json"), "--l1", url, "--as-prover"])
        )
        assert.deepStrictEqual([deployed.code, checked.code], [0, 0])
        assert.match(
          deployed.stderr,
          /^▲ The rollup can be deployed, with .*\n\nWARN this rollup has NO SETTLEMENT FUND/m
        )
        assert.match(
          checked.stdout,
          /^▲ .*WARNING about [^.]*the market[;.][^]*▲ the market: this rollup has NO SETTLEMENT FUND/
        )
      })
  )

  live(
    "the dry run and `doctor` name each other's highest gas price, and why it differs",
    (its) =>
      Effect.gen(function*() {
        const { at, configuration, configure, deploy, url } = its
        const l1 = { ...configuration.l1, chainId: 11_155_111, confirmations: 1 }
        yield* Effect.promise(() => its.chain.request({ method: "anvil_setChainId", params: [l1.chainId] }))
        configure({
          l1,
          developmentKeys: true,
          governor: "none",
          blockTime: "2 seconds",
          checkpointInterval: 4,
          market: { highestBaseFee: "10 gwei" }
        })
        const lignum = (...words) => Effect.promise(() => lignumHere(words))
        const { stderr } = yield* lignum("deploy", "--config", at("rollup.json"), "--dry-run")
        assert.match(stderr, /WARN a checkpoint every .* faster than /)
        assert.match(stderr, /WARN at the present base fee, .* unless each has two L1 providers/)
        const joinFile = yield* deploy
        const files = ["--join", at("join.json"), "--config", at("prover.json"), "--l1-key-file", at("l1.key")]
        yield* lignum("init", ...files, "--l1", url)
        const remark = yield* livenessCheck(yield* readNodeConfig(at("prover.json")), joinFile).remark

        const [one, two] = /\n\nlive up to +(\S+) gwei .*one L1 provider.*\n +(\S+) gwei/.exec(stderr).slice(1).map(
          Number
        )
        const [own, withTwo] = /base fee of (\S+) gwei.*two providers .*? to (\S+) gwei/.exec(remark).slice(1).map(
          Number
        )
        assert.isAbove(two, 2 * one)
        // `init` rounds the limits up.
        assert.closeTo(own, one, one / 20)
        assert.closeTo(withTwo, two, two / 20)
      })
  )

  live(
    "refuses a market that was added after the deployment",
    ({ at, configure, deploy, refusal, url }) =>
      Effect.gen(function*() {
        const joinFile = yield* deploy
        assert.notProperty(joinFile.settling, "patience")
        configure({ market })
        for (const message of [yield* refusal, yield* messageOf(readDeployedRollup(at("rollup.json")))]) {
          assert.match(message, /rollup\.json: the rollup was deployed without the section `market`/)
        }
        // The registry stands in for an earlier version's vault: both lack the function.
        const earlier = { ...joinFile, vault: joinFile.registry }
        assert.isUndefined(
          yield* Effect.promise(() =>
            readFundRules(Effect.runSync(openCommandClient({ url, chainId: 31_337 })).reader, earlier)
          )
        )
      })
  )
})
