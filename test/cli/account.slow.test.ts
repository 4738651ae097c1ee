// @module-tag realtime
/** An operator's commands about its money, against a rollup's contracts. */
import { assert, describe } from "@effect/vitest"
import { Effect, Redacted } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { createWalletClient, formatEther, http, parseEther } from "viem"
import { anvil } from "viem/chains"
import { l1Account } from "../../src/devnet/Chain.ts"
import { toAddress, toHex32 } from "../../src/domain/Hash.ts"
import { rewardVaultAbi } from "../../src/chains/l1/contracts/abi.ts"
import { live } from "../rollup/deploying.ts"
import { lastLine, lignumHere } from "./lignum.ts"

const { account, privateKey } = l1Account(7)
const prover = toAddress(account.address)

describe("a prover's account", () => {
  live(
    "RW-5: its owner sees what it has, and draws its credit once",
    ({ at, chain, deploy, url }) =>
      Effect.gen(function*() {
        const deployment = (yield* deploy)!
        const { stateUpdate, vault } = deployment
        writeFileSync(at("l1.key"), Redacted.value(privateKey), { mode: 0o600 })
        const run = (command: string, ...flags: ReadonlyArray<string>) =>
          Effect.map(Effect.promise(() => lignumHere([command, "--config", at("prover.json"), ...flags])), (ended) => {
            assert.strictEqual(ended.code, 0, ended.stderr)
            return ended
          })
        yield* run("init", "--join", at("join.json"), "--l1-key-file", at("l1.key"), "--l1", url)
        assert.match((yield* run("balance")).stdout, /bond +none.*\ncredit +0 ETH\n[^]*next: `lignum register --config/)

        const payTo = (earnings?: string) => {
          const config = JSON.parse(readFileSync(at("prover.json"), "utf8")) as { readonly l1: object }
          writeFileSync(at("prover.json"), JSON.stringify({ ...config, l1: { ...config.l1, earnings } }))
        }
        const refusal = Effect.map(
          Effect.promise(() => lignumHere(["register", "--config", at("prover.json")])),
          ({ code, stderr }) => {
            assert.strictEqual(code, 2)
            return stderr
          }
        )
        payTo(vault)
        assert.match(
          yield* refusal,
          /takes no ether \(.*\), and rewards for it would be lost for ever\. Set l1\.earnings to another address/
        )
        assert.deepInclude(lastLine(yield* run("balance", "--json")), {
          bond: { state: "none", amount: "0", unlocksAt: null }
        })
        payTo(undefined)
        yield* run("register")
        assert.match((yield* run("claim")).stdout, /nothing to claim: its credit on L1 is 0 ETH$/m)

        // The state update pays for a block that the prover has proven and submitted.
        yield* Effect.promise(async () => {
          await chain.setBalance({ address: stateUpdate, value: parseEther("5") })
          await chain.impersonateAccount({ address: stateUpdate })
          const wallet = createWalletClient({ account: stateUpdate, chain: anvil, transport: http(url) })
          const contract = { address: vault, abi: rewardVaultAbi } as const
          await wallet.writeContract({ ...contract, functionName: "fund", value: parseEther("1") })
          const leaf = { blockHash: toHex32(1n), prover, proverFees: parseEther("1"), proverGas: 22_000n }
          const hash = await wallet.writeContract({
            ...contract,
            functionName: "reward",
            args: [[leaf], [], [], 1n, prover, 0n, 0n]
          })
          return (await chain.waitForTransactionReceipt({ hash })).transactionHash
        })
        const credit = yield* Effect.promise(() =>
          chain.readContract({ address: vault, abi: rewardVaultAbi, functionName: "creditOf", args: [prover] })
        )
        assert.isAbove(Number(credit), 0)
        const before = lastLine(yield* run("balance", "--json")) as {
          readonly claimable: string
          readonly bond: object
          readonly balance: string
        }
        assert.deepInclude(before, {
          claimable: `${credit}`,
          bond: { state: "registered", amount: `${parseEther("0.5")}`, unlocksAt: null }
        })
        assert.match((yield* run("balance")).stdout, /next: `lignum claim/)

        const found = lastLine(yield* run("rewards", "--json")) as {
          readonly total: string
          readonly credits: ReadonlyArray<{ readonly kind: string }>
        }
        assert.strictEqual(found.total, `${credit}`)
        assert.sameMembers(found.credits.map(({ kind }) => kind), ["leaf", "submission"])
        assert.match(
          (yield* run("rewards")).stdout,
          /^day +blocks +leaf +submission +total +updates\n\S+ +1 +0\.\d+ .* 1\n/
        )
        const hash = toHex32(1n)
        const start = { height: 1, hash, parentHash: hash, stateRoot: hash, gas: "0", timestamp: "1" }
        const joined = JSON.parse(readFileSync(at("join.json"), "utf8"))
        writeFileSync(at("join.json"), JSON.stringify({ ...joined, source: { kind: "evm", start } }))
        assert.match((yield* run("rewards")).stdout, /^day +batches /)
        const [head, ...lines] = (yield* run("rewards", "--csv")).stdout.trimEnd().split("\n")
        assert.strictEqual(
          head,
          "time,l1Block,transaction,block,kind,amount,unit,amountEth,gasCostWei,gasCostEth,blocks"
        )
        for (const [wei, ...added] of lines.map((line) => line.split(",").slice(5)))
          assert.deepStrictEqual(
            added,
            ["wei", formatEther(BigInt(wei!)), "0", "0", ""],
            "another account paid the gas"
          )
        assert.strictEqual(lines.reduce((sum, line) => sum + BigInt(line.split(",")[5]!), 0n), credit)

        // A thief of the node's key cannot take what it earns, once another address is named for it.
        const cold = toAddress(`0x${"c0".repeat(20)}`)
        const thief = toAddress(`0x${"bad0".repeat(10)}`)
        payTo(cold)
        assert.match(
          (yield* run("register", "--accept-unused", cold)).stdout,
          new RegExp(`was registered already\nL1 pays out its rewards to ${cold}`)
        )
        assert.deepInclude(lastLine(yield* run("register", "--json")), { paid: "0", earnings: cold })
        // If the configuration does not name it, the prover's account was meant, and somebody else may have changed it.
        payTo(undefined)
        const { stdout } = yield* Effect.promise(() => lignumHere(["doctor", "--config", at("prover.json")]))
        assert.match(
          stdout,
          new RegExp(
            `pays out the prover's rewards to ${cold}, and not to ${prover}\n.*Otherwise the prover's key was stolen`
          )
        )
        payTo(thief)
        assert.include(yield* refusal, `L1 pays them out to ${cold}, and only that address can change it`)

        assert.deepInclude(lastLine(yield* run("claim", "--json")), {
          prover,
          claimed: `${credit}`,
          receiver: cold,
          owed: "0"
        })
        assert.match((yield* run("claim")).stdout, /nothing to claim: its credit on L1 is 0 ETH$/m)
        assert.strictEqual(yield* Effect.promise(() => chain.getBalance({ address: cold })), credit)

        yield* run("leave")
        assert.match(
          (yield* run("balance", "--account", prover.toLowerCase())).stdout,
          /bond +0\.5 ETH, locked until 2/
        )
      })
  )
})
