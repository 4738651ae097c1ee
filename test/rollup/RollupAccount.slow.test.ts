// @module-tag realtime
/** The account of `rollup.json`, and the providers that it deploys through. */
import { assert, describe } from "@effect/vitest"
import { Effect } from "effect"
import { existsSync, writeFileSync } from "node:fs"
import { vi } from "vitest"
import { parseEther } from "viem"
import { privateKeyToAddress } from "viem/accounts"
import { readRollupFile } from "../../src/rollup/config/readRollupFile.ts"
import { openRollupAccount } from "../../src/rollup/config/RollupAccount.ts"
import { RpcRefusal, startHostileProvider } from "../e2e/attacks/hostileProvider.ts"
import { examples, key, password, textOf } from "../chains/l1/keystores.ts"
import * as signer from "../chains/l1/web3signer.ts"
import { live, transactions } from "./deploying.ts"
import { lignumHere } from "../cli/lignum.ts"

describe("a rollup's account", () => {
  live(
    "deploys by a remote signer, within its budget, where estimates take no third parameter",
    (setting) =>
      Effect.gen(function*() {
        const { at, chain, configuration, configure, deploy, refusal } = setting
        const provider = yield* startHostileProvider(setting.url)
        provider.lie("eth_estimateGas", (params, ask) => {
          if (params.length > 2) throw new RpcRefusal("trailing characters at line 1 column 8442", -32_602)
          return ask()
        })
        const { url } = yield* Effect.promise(() => signer.serveSigner())
        const l1 = { url: provider.url, chainId: configuration.l1.chainId, signer: { url, account: signer.account } }
        const sent = Effect.promise(() => chain.getTransactionCount({ address: signer.account }))
        yield* Effect.promise(() => chain.setBalance({ address: signer.account, value: parseEther("10") }))

        configure({ l1, parameters: { crossSystemRedundancy: true } })
        assert.match(yield* refusal, /trying StateUpdate: RW4_NoOtherSystem/)
        configure({ l1: { ...l1, dailyBudget: "0.001 ETH" } })
        assert.match(yield* refusal, /0 ETH of the 0\.001 ETH for 24 hours are spent.*raise dailyBudget/)
        assert.strictEqual(yield* sent, 0)

        configure({ l1: { ...l1, dailyBudget: "1 ETH" } })
        yield* deploy
        assert.strictEqual(yield* sent, transactions)
        assert.isTrue(existsSync(at("l1-spendings.json")))
      })
  )

  live(
    "deploys through the second provider while the first one's quota is used up",
    ({ chain, configuration: { l1 }, configure, deploy, url }) =>
      Effect.gen(function*() {
        const spent = yield* startHostileProvider("nowhere")
        spent.answerWith = 402
        configure({ l1: { ...l1, url: [spent.url, url] } })
        const deployment = yield* deploy
        assert.isDefined(yield* Effect.promise(() => chain.getCode({ address: deployment!.stateUpdate })))
        assert.isAbove(spent.asked.size, 0)
      })
  )

  live(
    "gets its password in `post` from the variable of the systemd unit, unless rollup.json names a file",
    ({ at, configuration: { l1 }, configure, deploy }) =>
      Effect.gen(function*() {
        yield* deploy
        yield* Effect.addFinalizer(() => Effect.sync(() => vi.unstubAllEnvs()))
        writeFileSync(at("deployer.key"), textOf(examples.foundry), { mode: 0o600 })
        writeFileSync(at("password"), password, { mode: 0o600 })
        const post = (variable, fields) => {
          vi.stubEnv("LIGNUM_L1_PASSWORD_FILE", at(variable))
          configure({ l1: { ...l1, ...fields }, ledger: undefined })
          return Effect.promise(async () => (await lignumHere(["post", "--config", at("rollup.json")])).stderr)
        }
        // Without a ledger, `post` ends just after it has opened its key.
        const opened = /^lignum: .*ledger/
        assert.match(yield* post("password", {}), opened)
        assert.match(yield* post("missing", { passwordFile: "password" }), opened)
        assert.match(yield* post("missing", {}), /WARN cannot use .*password[^]*it is encrypted/)
      }).pipe(Effect.scoped)
  )

  live(
    "may be a keystore, and has no budget unless one is configured",
    ({ at, configuration: { l1 }, configure }) =>
      Effect.gen(function*() {
        const open = (fields: object) => {
          configure({ l1: { ...l1, ...fields } })
          return Effect.flatMap(readRollupFile(at("rollup.json")), (file) => openRollupAccount(file, at))
        }
        writeFileSync(at("deployer.key"), textOf(examples.foundry), { mode: 0o600 })
        writeFileSync(at("password"), password, { mode: 0o600 })
        const { account, budget } = yield* open({ passwordFile: "password" })
        assert.deepStrictEqual([account.address, budget], [privateKeyToAddress(key), undefined])
        assert.match((yield* Effect.flip(open({}))).message, /it is encrypted.*`l1\.passwordFile`/)
        assert.match(
          (yield* Effect.flip(open({ keyFile: undefined }))).message,
          /`l1\.keyFile` to the file of its key, or `l1\.signer`/
        )
      })
  )
})
