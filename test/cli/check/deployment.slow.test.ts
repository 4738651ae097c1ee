// @module-tag realtime
import { assert, describe } from "@effect/vitest"
import { Effect } from "effect"
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { toAddress } from "../../../src/domain/Hash.ts"
import { rewardVaultAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { deploymentRules } from "../../../src/chains/l1/contracts/DeploymentCheck.ts"
import { account, live } from "../../rollup/deploying.ts"
import { lignumHere } from "../lignum.ts"

interface Addresses {
  readonly [field: string]: unknown
  readonly provers: `0x${string}`
  readonly vault: `0x${string}`
  readonly feeSignal: `0x${string}`
  readonly proofSystems: { readonly groth16: { readonly verifier: `0x${string}`; readonly verifyingKeys: string } }
}

interface Report {
  readonly checks: ReadonlyArray<
    { readonly subject: string; readonly result: string; readonly reason?: string; readonly rule?: string }
  >
}

describe("lignum check deployment", () => {
  live(
    "names each fault, with the rule that it breaks",
    ({ at, chain, configuration, configure, deploy, url }) =>
      Effect.gen(function*() {
        configure({ reserve: "0 wei", bootstrap: [] })
        const rehearsed = yield* Effect.promise(() =>
          lignumHere(["deploy", "--config", at("rollup.json"), "--dry-run"])
        )
        assert.include(rehearsed.stderr, "WARN provers cannot find each other")
        assert.match(rehearsed.stderr, /^. The rollup can be deployed[^]*\nlive up to [^]*`lignum simulate --config /m)
        assert.match(rehearsed.stderr, /nothing was sent/)
        assert.strictEqual(yield* Effect.promise(() => chain.getTransactionCount(account)), 0)
        yield* deploy
        const addresses = JSON.parse(readFileSync(at("addresses.json"), "utf8")) as Addresses
        const { groth16 } = addresses.proofSystems

        const check = (file: string, ...more: ReadonlyArray<string>) =>
          Effect.map(
            Effect.promise(() => lignumHere(["check", "deployment", at(file), "--l1", url, "--json", ...more])),
            ({ code, stderr, stdout }) => {
              assert.notStrictEqual(stdout, "", stderr)
              return { code, checks: (JSON.parse(stdout) as Report).checks }
            }
          )

        /** Expects one fault, or at least a first one. */
        const expectFault = (
          found: Effect.Success<ReturnType<typeof check>>,
          rule: keyof typeof deploymentRules,
          reason: RegExp
        ) => {
          const fault = found.checks.find(({ result }) => result === "missing")
          assert.deepStrictEqual([found.code, fault?.rule], [2, deploymentRules[rule]], JSON.stringify(found.checks))
          assert.match(fault!.reason!, reason)
        }

        const config = ["--config", at("rollup.json")]
        expectFault(
          yield* check("join.json", ...config),
          "funds",
          /the protocol reserve has 0 ETH, and a bounty is 0\.01 ETH: run `lignum deploy` again/
        )
        const joining = yield* check("join.json", "--as-prover")
        const money = joining.checks.find(({ subject }) => subject === "the vault's money")!
        assert.deepStrictEqual([joining.code, money.result], [0, "ok"])
        assert.match(
          money.reason!,
          /^your bond is not at risk, but tell the rollup's team that the protocol reserve has 0 ETH/
        )
        configure({})
        yield* deploy
        const correct = yield* check("join.json", ...config)
        const byDefault = yield* Effect.promise(() => lignumHere(["check", "deployment", "--json", ...config]))
        assert.deepStrictEqual(JSON.parse(byDefault.stdout).checks, correct.checks)
        assert.deepStrictEqual([correct.code, ...correct.checks.filter(({ result }) => result !== "ok")], [0])

        // The file differs from L1.
        const withFile = (changes: object, ...more) => {
          writeFileSync(at("changed.json"), JSON.stringify({ ...addresses, ...changes }))
          return check("changed.json", ...more)
        }
        expectFault(yield* withFile({ chainId: 1 }), "chain", /L1 is chain 31337, and the contracts are on chain 1/)
        expectFault(yield* withFile({ chainId: 1 }, "--as-prover"), "chain", /L1 is chain 31337/)
        expectFault(yield* withFile({ provers: account.address }), "contracts", /ProverRegistry \(0xf39F/)
        expectFault(yield* withFile({ genesis: `0x${"1".repeat(64)}` }), "genesis", /another hash or state root/)
        expectFault(
          yield* withFile({ proofSystems: { groth16: { ...groth16, verifyingKeys: `0x${"1".repeat(64)}` } } }),
          "verifiers",
          /has the verifying keys .* and the provers have 0x1111/
        )

        // The configuration differs from L1.
        const withConfiguration = (changes: object) => {
          configure(changes)
          return check("join.json", ...config)
        }
        expectFault(
          yield* withConfiguration({ validators: configuration.validators.toReversed() }),
          "validators",
          /in another order/
        )
        expectFault(
          yield* withConfiguration({ parameters: { ...configuration.parameters, bond: "2 ETH" } }),
          "parameters",
          /^bond is 500000000000000000 instead of 2000000000000000000$/
        )

        // L1 differs from both.
        configure({})
        const withCode = Effect.fnUntraced(
          function*(address: `0x${string}`, change: (code: `0x${string}`) => `0x${string}`) {
            const code = (yield* Effect.promise(() => chain.getCode({ address })))!
            yield* Effect.promise(() => chain.setCode({ address, bytecode: change(code) }))
            const found = yield* check("join.json")
            yield* Effect.promise(() => chain.setCode({ address, bytecode: code }))
            return found
          }
        )
        expectFault(
          yield* withCode(groth16.verifier, () => "0x"),
          "verifiers",
          /no contract at the address of the verifier for groth16/
        )
        expectFault(
          yield* withCode(addresses.vault, (code) => `${code.slice(0, -2) as `0x${string}`}77`),
          "code",
          /another version of lignum deployed RewardVault/
        )

        // The same code with a storage that its constructor has not written.
        const copy = toAddress(`0x${"77".repeat(20)}`)
        yield* Effect.promise(async () =>
          chain.setCode({ address: copy, bytecode: (await chain.getCode({ address: addresses.vault }))! })
        )
        assert.match(
          (yield* withFile({ vault: copy })).checks.find(({ subject }) => subject === "their creation")!.reason!,
          /no transaction .* created RewardVault \(0x7777/
        )

        // A second deployment of the same rollup: its fee signal has the right code, and another vault.
        for (const name of ["addresses.json", "join.json", "changed.json"]) rmSync(at(name))
        yield* deploy
        const { feeSignal } = JSON.parse(readFileSync(at("addresses.json"), "utf8")) as Addresses
        expectFault(yield* withFile({ feeSignal }), "links", /FeeSignal's vault is 0x.* instead of 0x/)
      })
  )

  live(
    "compares the rules for expensive gas, and finds a short settlement fund",
    ({ at, chain, configure, deploy, url, wallet }) =>
      Effect.gen(function*() {
        configure({ market: { highestBaseFee: "10 gwei", advance: "0 wei" } })
        yield* deploy
        const join = JSON.parse(readFileSync(at("join.json"), "utf8"))
        const faultsWith = (parameters) =>
          Effect.promise(async () => {
            writeFileSync(at("changed.json"), JSON.stringify({ ...join, rollup: { ...join.rollup, parameters } }))
            const { stdout } = await lignumHere(["check", "deployment", at("changed.json"), "--l1", url, "--json"])
            return (JSON.parse(stdout) as Report).checks.flatMap(({ reason, result }) =>
              result === "missing" ? [reason!] : []
            )
          })
        const { parameters } = join.rollup
        const [short, ...others] = yield* faultsWith(parameters)
        assert.match(
          short!,
          /^the settlement fund has 0 ETH, and a full update takes up to .* gwei: .*`fundSettlement`/
        )
        assert.deepStrictEqual(others, [])
        yield* Effect.promise(async () => {
          const hash = await wallet.writeContract({
            address: join.vault,
            abi: rewardVaultAbi,
            functionName: "fundSettlement",
            value: 10n ** 18n
          })
          await chain.waitForTransactionReceipt({ hash, pollingInterval: 50 })
        })
        assert.deepStrictEqual(yield* faultsWith(parameters), [])

        const { market, ...without } = parameters
        assert.deepStrictEqual(
          yield* faultsWith({ ...without, market: { ...market, assignedBlocks: true } }),
          ["market.assignedBlocks is false instead of true"]
        )
        assert.match(
          (yield* faultsWith(without))[0]!,
          /^market.refundMaxBaseFee is 10000000000 instead of 0; .*market.signalIdle is \d+ instead of 0$/
        )

        // A fee signal that enforces another idle time than the vault states.
        const word = (value: number) => `7f${value.toString(16).padStart(64, "0")}`
        yield* Effect.promise(async () => {
          const code = (await chain.getCode({ address: join.feeSignal }))!
          await chain.setCode({
            address: join.feeSignal,
            bytecode: code.replaceAll(word(market.signalIdle), word(7)) as `0x${string}`
          })
        })
        assert.include(
          (yield* faultsWith(parameters))[0],
          `FeeSignal's signalIdle is 7 instead of ${market.signalIdle}`
        )
      })
  )

  live(
    "finds a verifier that the files do not mention",
    ({ at, configure, configuration, deploy, url }) =>
      Effect.gen(function*() {
        // Its verifier answers 1 to every question, also whether a proof is valid.
        const one = `0x${"1".padStart(64, "0")}`
        mkdirSync(at("hidden"))
        writeFileSync(
          at("hidden/manifest.json"),
          JSON.stringify({ system: "hidden", verifier: "verifier.hex", verifyingKeys: one, developmentOnly: false })
        )
        writeFileSync(at("hidden/verifier.hex"), "6760015f5260205ff35f5260086018f3")
        configure({ proofSystems: [...configuration.proofSystems, { keys: "hidden" }] })
        yield* deploy
        const check = Effect.map(
          Effect.promise(() =>
            lignumHere(["check", "deployment", at("join.json"), "--l1", url, "--config", at("rollup.json")])
          ),
          ({ stdout }) => stdout
        )
        assert.notInclude(yield* check, "✗")
        const { proofSystems: { hidden: _, ...shown }, ...join } = JSON.parse(readFileSync(at("join.json"), "utf8"))
        writeFileSync(at("join.json"), JSON.stringify({ ...join, proofSystems: shown }))
        configure({})
        assert.match(yield* check, /✗ their creation: the contract StateUpdate was created with the verifier 0x/)
      })
  )
})
