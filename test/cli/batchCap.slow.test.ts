// @module-tag realtime
/**
 * `configure`, `deploy` and `check source` on an L2 whose blocks can exceed the proving-key folder's cap. Two anvils
 * are L1 and L2.
 */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { createTestClient, http } from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { writeStandIn } from "../../bench/rig/StandIn.ts"
import * as Anvil from "../../src/devnet/anvil/Anvil.ts"
import { temporaryFolder } from "../e2e/examples/guideShell.ts"
import { lignumHere } from "./lignum.ts"

const run = (words) => Effect.map(Effect.promise(() => lignumHere(words.split(" "))), ({ code, stderr, stdout }) => {
  expect(code, stdout + stderr).toBe(0)
  return (stdout + stderr).replaceAll(/\s+/g, " ")
})

const anvilAt = (url) => createTestClient({ mode: "anvil", transport: http(url) })

const setGasLimit = (url, gasLimit) =>
  Effect.promise(() =>
    anvilAt(url).setBlockGasLimit({ gasLimit }).then(() => anvilAt(url).mine({ blocks: 70, interval: 2 }))
  )

it.live("all three compare the L2's gas limit with the cap, and a deployed rollup learns that its batches exceed it", () =>
  Effect.gen(function*() {
    const [l1, chain] = yield* Effect.forEach(
      [31_337, 7],
      (chainId) => Effect.map(Anvil.start({ port: 0, chainId }), ({ url }) => url)
    )
    yield* setGasLimit(chain, 150_000_000n)
    const folder = yield* temporaryFolder
    const config = `--config ${folder}/rollup.json --source ${chain}`
    writeStandIn(`${folder}/keys`, { manifest: { maxBlockGas: 95_000_000, witnesses: false } })
    const created = yield* Effect.promise(() =>
      lignumHere(`validator create --key-file ${folder}/a.key --url http://127.0.0.1:4600`.split(" "))
    )
    writeFileSync(`${folder}/a.json`, created.stdout)

    const warning =
      /allows 150 million gas in a block.*95 million gas in a batch.*Lower the L2's gas limit to 95,000,000/
    expect(
      yield* run(
        `configure ${folder}/a.json ${config} --l1-key-file ${folder}/l1.key --keys ${folder}/keys --price 1gwei --governor none --traffic 0\tevery\t2s --l1 ${l1}`
      )
    ).toMatch(warning)
    const { address } = privateKeyToAccount(readFileSync(`${folder}/l1.key`, "utf8").trim())
    yield* Effect.promise(() => anvilAt(l1).setBalance({ address, value: 10n ** 22n }))
    expect(yield* run(`deploy ${config} --dry-run`)).toMatch(warning)
    expect(yield* run(`check source ${config}`)).toMatch(warning)

    yield* setGasLimit(chain, 95_000_000n)
    expect(yield* run(`check source ${config}`)).toContain("✓ gas limit: a block of 95 million gas fits a batch")

    const rollup = JSON.parse(readFileSync(`${folder}/rollup.json`, "utf8"))
    const traffic = { blockTime: "2 seconds", gas: 1_000, gasLimit: 150_000_000 }
    writeFileSync(`${folder}/rollup.json`, JSON.stringify({ ...rollup, source: { ...rollup.source, traffic } }))
    expect(yield* run(`check source ${config}`), "a stated limit counts, too").toMatch(warning)

    writeFileSync(`${folder}/rollup.json`, JSON.stringify({ ...rollup, blockGas: 500_000_000 }))
    expect(yield* run(`deploy ${config}`)).toContain(
      "`blockGas` is above the proof system's `maxBlockGas` of 95 million gas"
    )
    expect(yield* run(`check source ${config}`)).toMatch(
      /a batch of 500 million gas.*terms change --block-gas 95000000/
    )
    yield* run(`terms change --config ${folder}/rollup.json --block-gas 95000000 --from-batch 5`)
    expect(yield* run(`check source ${config}`)).not.toContain("--block-gas")

    const mistyped = `terms change --config ${folder}/rollup.json --price 1000gwei --ceiling 4000gwei --from-batch 9`
    const refused = yield* Effect.promise(() => lignumHere(mistyped.split(" ")))
    expect(refused.stderr).toMatch(/not changed.*over a hundredfold.*add --accept-price "1000 gwei"/)

    // A validator watches the limit, too.
    yield* setGasLimit(chain, 150_000_000n)
    const validator =
      `validator run --join ${folder}/join.json --source ${chain} --l1 ${l1} --data ${folder}/data --port 0`
    const alarm = /fails the check of gas limit: the chain allows 150 million gas/
    const { stderr } = yield* Effect.promise(() =>
      lignumHere(validator.split(" "), { until: (log) => alarm.test(log) })
    )
    expect(stderr).toMatch(alarm)
  }))
