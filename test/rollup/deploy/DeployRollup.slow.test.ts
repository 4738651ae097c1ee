// @module-tag realtime
import { assert, describe } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs"
import { readDeployment, writeDeployment } from "../../../src/chains/l1/contracts/Deployment.ts"
import { readRollup } from "../../../src/rollup/deploy/ConfiguredRollup.ts"
import { deploy as deployContracts } from "../../../src/rollup/creation/Deploy.ts"
import { deployRollup } from "../../../src/rollup/deploy/DeployRollup.ts"
import { registerProver } from "../../../src/chains/l1/account/Registration.ts"
import { account, live, transactions } from "../deploying.ts"

describe("lignum deploy", () => {
  live(
    "deploys a rollup once, and writes what its provers need",
    ({ at, configure, deploy, sent }) =>
      Effect.gen(function*() {
        assert.isUndefined(yield* deployRollup(at("rollup.json"), true))
        assert.isFalse(existsSync(at("addresses.json")) || existsSync(at("deployment.json")))

        const joinFile = yield* deploy
        assert.strictEqual(yield* sent, transactions)
        assert.isFalse(existsSync(at("deployment.json")))
        const deployment = yield* readDeployment(at("addresses.json"))
        assert.deepStrictEqual(
          { ...(yield* readDeployment(at("join.json"))), values: deployment.values },
          { ...deployment }
        )
        assert.notProperty(
          JSON.parse(readFileSync(at("join.json"), "utf8")),
          "values",
          "nodes of 0.10.0 refuse that field"
        )
        const { parameters, price } = joinFile!.rollup
        const { bond, idleFallback, shares, signalMax, signalQuorum, turnLength } = parameters
        assert.deepStrictEqual(
          [idleFallback, turnLength, signalQuorum, signalMax, shares.leaf],
          [7_200, 1_800, 4_000, 4_000_000, 7_000]
        )
        assert.deepStrictEqual<ReadonlyArray<bigint>>(
          [bond, price.floor, price.target],
          [5n * 10n ** 17n, 20n * 10n ** 9n, 11_000n]
        )

        configure({ ledger: { url: "http://ledger.example" } })
        yield* deploy
        assert.include(readFileSync(at("join.json"), "utf8"), "http://ledger.example")
        assert.strictEqual(yield* sent, transactions)
        configure({ parameters: { idleFallback: "3 hours" } })
        assert.match(
          yield* Effect.map(Effect.flip(deploy), ({ message }) => message),
          /idleFallback is 7200 instead of 10800.*deploy from a new folder/
        )
      })
  )

  live(
    "goes on with a live rollup whose addresses.json is lost, and keeps each join.json that it replaces",
    ({ at, configure, deploy, sent }) =>
      Effect.gen(function*() {
        const read = (name) => readFileSync(at(name), "utf8")
        const { registry } = yield* deploy
        const addresses = read("addresses.json")
        const join = read("join.json")
        rmSync(at("addresses.json"))
        assert.include((yield* Effect.flip(deployRollup(at("rollup.json"), true))).message, registry)
        assert.isFalse(existsSync(at("addresses.json")))
        yield* deploy
        assert.deepStrictEqual([read("join.json"), yield* sent], [join, transactions])
        assert.strictEqual(read("addresses.json"), addresses.replace(/,\s+"reserve": "\d+ wei"/, ""))
        assert.isFalse(existsSync(at("replaced")))
        configure({ ledger: { url: "http://ledger.example" } })
        yield* deploy
        assert.deepStrictEqual(readdirSync(at("replaced")).map((name) => read(`replaced/${name}`)), [join])
      })
  )

  live(
    "begins no rollup beside any file that names a live one, but beside one that L1 has lost",
    ({ at, chain, deploy, refusal, sent }) =>
      Effect.gen(function*() {
        const before = yield* Effect.promise(() => chain.snapshot())
        const { registry } = yield* deploy
        const join = readFileSync(at("join.json"), "utf8")
        renameSync(at("addresses.json"), at("addresses.json.bak"))
        rmSync(at("join.json"))
        assert.match(yield* refusal, /addresses\.json\.bak names the registry .* deploy from a new folder/)
        rmSync(at("addresses.json.bak"))
        const files = {
          "join.json": join.slice(0, -20),
          "join.next.json": join,
          "terms.json": JSON.stringify({ registry: registry.toLowerCase() }),
          "l1-view.json": JSON.stringify({ name: `rollup 7 31337 ${registry} 1 ${account.address}` })
        }
        for (const [name, text] of Object.entries(files)) {
          writeFileSync(at(name), text)
          assert.include(yield* refusal, `${name} names the registry ${registry}`)
          rmSync(at(name))
        }
        assert.strictEqual(yield* sent, transactions)

        // An OP Stack chain's registry is no rollup of lignum.
        writeFileSync(at("l1-deployments.json"), JSON.stringify({ AnchorStateRegistry: registry }))
        yield* deploy

        // An addresses.json of another rollup does not replace the live one's join.json.
        writeFileSync(at("join.json"), join)
        assert.include(yield* refusal, `join.json names the registry ${registry}`)

        yield* Effect.promise(() => chain.revert({ id: before }))
        rmSync(at("addresses.json"))
        yield* deploy
        assert.strictEqual(yield* sent, transactions)
      })
  )

  live(
    "a prover learns that a restarted test chain has lost the contracts",
    ({ at, chain, deploy, url }) =>
      Effect.gen(function*() {
        const before = yield* Effect.promise(() => chain.snapshot())
        yield* deploy
        const deployment = yield* readDeployment(at("addresses.json"))
        yield* Effect.promise(() => chain.revert({ id: before }))
        const { message } = yield* Effect.flip(registerProver({ account, deployment, maxFeePerGas: 10n ** 11n, url }))
        assert.include(message, `L1 has no contract at ${deployment.provers} with the function isRegistered`)
      })
  )

  live("goes on after a crash, with a transaction on its way", ({ at, chain, deploy, sent }) =>
    Effect.gen(function*() {
      const whilePending = (least: number) =>
        Effect.promise(() => chain.getTransactionCount({ address: account.address, blockTag: "pending" })).pipe(
          Effect.delay("20 millis"),
          Effect.repeat({ while: (count) => count < least })
        )
      yield* Effect.promise(() => chain.setAutomine(false))
      for (const crashAt of [1, 2]) {
        const run = yield* Effect.forkChild(deploy)
        yield* whilePending(crashAt)
        yield* Fiber.interrupt(run)
        yield* Effect.promise(() => chain.mine({ blocks: 1 }))
      }
      yield* Effect.promise(() => chain.setAutomine(true))
      yield* deploy
      assert.strictEqual(yield* sent, transactions)
      assert.isTrue(existsSync(at("join.json")))
    }))

  live(
    "fills the protocol reserve once, also if it was stopped while the payment waited",
    ({ chain, configure, deploy, sent }) =>
      Effect.gen(function*() {
        configure({ reserve: "0 wei" })
        yield* deploy
        assert.strictEqual(yield* sent, transactions - 1)
        configure({ reserve: "2 ETH" })
        yield* Effect.promise(() => chain.setAutomine(false))
        const run = yield* Effect.forkChild(deploy)
        yield* Effect.promise(() => chain.getTransactionCount({ address: account.address, blockTag: "pending" })).pipe(
          Effect.delay("20 millis"),
          Effect.repeat({ until: (count) => count === transactions })
        )
        yield* Fiber.interrupt(run)
        const again = yield* Effect.forkChild(deploy)
        // The second run has seen the contracts, and meets the payment that waits.
        yield* Effect.sleep("1 second")
        yield* Effect.promise(() => chain.mine({ blocks: 1 }))
        const { vault } = (yield* Fiber.join(again))!
        assert.deepStrictEqual(
          [yield* sent, yield* Effect.promise(() => chain.getBalance({ address: vault }))],
          [transactions, 2n * 10n ** 18n]
        )
      })
  )

  live(
    "stops when gas becomes much dearer, and goes on later",
    ({ at, chain, deploy, refusal, sent }) =>
      Effect.gen(function*() {
        yield* Effect.promise(() => chain.setAutomine(false))
        const run = yield* Effect.forkChild(refusal)
        yield* Effect.promise(() => chain.getTransactionCount({ address: account.address, blockTag: "pending" })).pipe(
          Effect.delay("20 millis"),
          Effect.repeat({ until: (count) => count > 0 })
        )
        yield* Effect.promise(() => chain.mine({ blocks: 1 }))
        yield* Effect.promise(() => chain.setNextBlockBaseFeePerGas({ baseFeePerGas: 10n ** 12n }))
        yield* Effect.promise(() => chain.mine({ blocks: 1 }))
        assert.match(
          yield* Fiber.join(run),
          /asks for 1\d\d\d.* gwei per gas, and the limit is \d+.* gwei.*the next attempt goes on/
        )
        const before = yield* sent
        assert.isBelow(before, transactions)

        yield* Effect.promise(() => chain.setAutomine(true))
        yield* Effect.promise(() => chain.setNextBlockBaseFeePerGas({ baseFeePerGas: 10n ** 9n }))
        yield* Effect.promise(() => chain.mine({ blocks: 1 }))
        yield* deploy
        assert.strictEqual(yield* sent, transactions)
        assert.isTrue(existsSync(at("join.json")))
      })
  )

  live(
    "does not complete a deployment whose nonces or configuration have changed",
    ({ at, chain, configure, deploy, refusal, sent, wallet }) =>
      Effect.gen(function*() {
        yield* Effect.promise(() => chain.setAutomine(false))
        const run = yield* Effect.forkChild(deploy)
        yield* Effect.sync(() => existsSync(at("deployment.json"))).pipe(
          Effect.delay("20 millis"),
          Effect.repeat({ until: (started) => started })
        )
        yield* Fiber.interrupt(run)
        configure({ parameters: { bond: "3 ETH" } })
        assert.match(yield* refusal, /another account, configuration.*delete .*deployment\.json/)

        // Takes the place of the first contract's transaction.
        yield* Effect.promise(() =>
          wallet.sendTransaction({
            to: account.address,
            nonce: 0,
            maxFeePerGas: 10n ** 11n,
            maxPriorityFeePerGas: 10n ** 11n
          })
        )
        yield* Effect.promise(() => chain.setAutomine(true))
        yield* Effect.promise(() => chain.mine({ blocks: 1 }))
        configure({})
        assert.match(yield* refusal, /transaction 0 of 0xf39F.*delete .*deployment\.json/)
        assert.strictEqual(yield* sent, 1)
      })
  )

  live(
    "names what is wrong before it spends anything",
    ({ chain, configuration, configure, refusal, sent }) =>
      Effect.gen(function*() {
        const refused = (changes: object) => Effect.suspend(() => {
          configure(changes)
          return refusal
        })
        assert.match(
          yield* refused({ parameters: { idleFallback: "five hours", bond: "1", signalCap: "1/3" }, blockgas: 5 }),
          /blockgas: there is no such field.*blockGas[^]*parameters\.idleFallback: Expected a finite duration[^]*parameters\.bond: Expected an amount with its unit[^]*parameters\.signalCap: Expected a percentage/
        )
        assert.match(
          yield* refused({ parameters: { turnLength: "2 days" } }),
          /parameters: .*a leave delay of at least one turn/
        )
        assert.match(
          yield* refused({ genesis: { ...configuration.genesis, proverFees: "7" } }),
          /genesis: Expected a genesis header/
        )
        assert.match(
          yield* refused({
            validators: configuration.validators.map(({ publicKey }) => ({
              publicKey,
              possession: configuration.validators[1]!.possession
            }))
          }),
          /validator 0 does not prove/
        )
        assert.match(
          yield* refused({ validators: ["alice.json"] }),
          /alice\.json: the file does not exist.*`lignum validator create .* > alice\.json` writes it/
        )
        assert.match(yield* refused({ l1: { ...configuration.l1, chainId: 1 } }), /for development only/)
        assert.match(
          yield* refused({ l1: { ...configuration.l1, url: "http://127.0.0.1:1024" } }),
          /asking L1 for its chain id: .*ECONNREFUSED/
        )
        assert.match(yield* refused({ l1: { ...configuration.l1, chainId: 1_337 } }), /is chain 31337, not 1337/)
        assert.match(
          yield* refused({ l1: { ...configuration.l1, maxFeePerGas: "0.5 gwei" } }),
          /asks for [\d.]+ gwei per gas, and the limit is 0\.5 gwei/
        )
        const twice = [...configuration.proofSystems, ...configuration.proofSystems]
        assert.match(yield* refused({ proofSystems: twice }), /two folders .* groth16/)
        const baseFee = (gwei: bigint) =>
          Effect.promise(async () => {
            await chain.setNextBlockBaseFeePerGas({ baseFeePerGas: gwei * 10n ** 9n })
            await chain.mine({ blocks: 1 })
          })
        yield* baseFee(300n)
        assert.match(yield* refused({}), /asks for 30\d.* gwei per gas, and the limit is 100 gwei/)
        yield* baseFee(1n)
        assert.match(
          yield* refused({ parameters: { crossSystemRedundancy: true } }),
          /trying StateUpdate: RW4_NoOtherSystem/
        )
        yield* Effect.promise(() => chain.setBalance({ address: account.address, value: 10n ** 15n }))
        assert.match(yield* refused({}), /has 0\.001 ETH, and needs 0\.\d+ ETH/)
        assert.strictEqual(yield* sent, 0)
      })
  )
})

live("a new rollup gets today's defaults for the price, and keeps them", ({ deploy }) =>
  Effect.gen(function*() {
    for (const { rollup } of [yield* deploy, yield* deploy]) {
      assert.deepStrictEqual([rollup.parameters.signalEpoch, rollup.price.backlogStep], [900, 0n])
    }
  }))

live(
  "a rollup with the first defaults keeps them, though its file names none",
  ({ at, deploy, url }) =>
    Effect.gen(function*() {
      const { contracts } = yield* readRollup(at("rollup.json"))
      const parameters = { ...contracts.parameters, bonusCap: 10n ** 15n, signalEpoch: 3_600, signalStep: 1_250_000 }
      yield* writeDeployment(
        at("addresses.json"),
        yield* deployContracts({ ...contracts, parameters, url, chainId: 31_337, account })
      )
      for (const { rollup } of [yield* deploy, yield* deploy]) {
        assert.deepStrictEqual([rollup.parameters.signalEpoch, rollup.price.backlogStep], [3_600, rollup.price.target])
      }
    })
)
