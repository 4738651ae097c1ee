/** The test ether that `configure` prints for a quiet L2 at a base fee of 1 gwei, and that rollup in the simulator. */
import { NodeServices } from "@effect/platform-node"
import { expect } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { parseEther } from "viem"
import { forkGas } from "../../src/domain/fees/ForkGas.ts"
import { marketOf } from "../../src/laboratory/market/Market.ts"
import { Scenario } from "../../src/laboratory/market/ScenarioFile.ts"
import { readStudy } from "../../src/laboratory/market/Study.ts"
import { governor, quietTeam, run, sepolia, startL1 } from "./testnet.ts"

export const gwei = 10n ** 9n

const flags = `--recommended --governor ${governor}`

export const amountIn = (text, name) => parseEther(new RegExp(`${name}[ |]+([\\d.]+) ETH`).exec(text)[1])

export const configured = Effect.fnUntraced(function*(tip: bigint) {
  const { config, configure, source } = yield* quietTeam(yield* startL1({ chainId: sepolia, fork: "Amsterdam", tip }))
  const { json, stderr, stdout } = yield* configure(flags)
  const [total, rollup, prover] = ["test ether", "the rollup", "each prover"].map((name) => amountIn(stderr, name))
  expect([total, amountIn(stdout, "and send")]).toEqual([rollup + 2n * prover, rollup])

  const l1 = { baseFees: ["1 gwei"], tip: `${tip} wei`, needsTip: true }
  const scenario = Schema.decodeSync(Scenario)({ duration: "1 day", l1, provers: [{ count: 2 }] })
  const { cases: [{ setting }] } = yield* Effect.provide(readStudy(config, scenario, source), NodeServices.layer)
  const market = marketOf(setting)
  // The model's provers are registered from the start, so that is paid here, with more gas than it takes.
  const forGas = prover - market.rollup.parameters.bond - 1_000_000n * (gwei + tip)
  return { forGas, json, market, prover, rollup, total }
})

export const expectCreationGas = Effect.fnUntraced(function*(fork, l1, fund) {
  const { config, configure, source } = yield* quietTeam(l1)
  yield* fund(/account is (0x\w{40})/.exec((yield* configure(flags)).stdout)[1])
  const { stderr } = yield* run(`deploy --config ${config} --source ${source} --dry-run`)
  const gas = BigInt(/for ([\d,]+) gas of \d contracts/.exec(stderr)[1].replaceAll(",", ""))
  expect(gas).toBeLessThan(forkGas[fork].creation.contracts)
  expect(gas).toBeGreaterThan(forkGas[fork].creation.contracts * 85n / 100n)
})
