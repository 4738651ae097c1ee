// @module-tag realtime
import { expect, it } from "@effect/vitest"
import { NodeServices } from "@effect/platform-node"
import { Duration, Effect } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { createTestClient, http } from "viem"
import * as Anvil from "../../src/devnet/anvil/Anvil.ts"
import { readTerms } from "../../src/laboratory/market/Study.ts"
import { hasScript, inTerminal } from "./terminal.ts"
import { governor, quietTeam, run, sepolia, startL1 } from "./testnet.ts"

const teamOn = (chainId, fork) => Effect.flatMap(startL1({ chainId, fork }), quietTeam)
const recommended = `--recommended --governor ${governor}`
const verifierGas = { update: 280_000 }

const resolved = (config, source) =>
  Effect.provide(Effect.map(readTerms(config, source), ({ terms }) => terms), NodeServices.layer)

it.live("on a testnet, a script gets amounts for a faucet, with and without `--recommended`", () =>
  Effect.gen(function*() {
    const { config, configure, source } = yield* teamOn(sepolia, "Amsterdam")
    for (const flags of ["", "--recommended"]) expect((yield* configure(flags)).stderr).toMatch(/so add --governor /)
    const script = yield* configure(`--governor ${governor}`)
    const { json, stderr } = yield* configure(recommended)
    expect(json).toEqual(script.json)
    expect([json.governor.toLowerCase(), json.market]).toEqual([governor, { highestBaseFee: "20 gwei", verifierGas }])
    expect(stderr).toMatch(/test ether +0\.\d+ ETH/)
    expect(yield* resolved(config, source)).toMatchObject({
      market: { ledRuns: true, patience: Duration.minutes(14), leaderProofTime: Duration.seconds(386) },
      parameters: { minUpdates: 1, bond: 10n ** 16n },
      source: { carryOverflow: true }
    })

    const own = yield* configure("--governor none --strangers no --highest-base-fee 50gwei")
    expect([own.json.governor, own.json.market]).toEqual(["none", {
      highestBaseFee: "50gwei",
      verifierGas,
      ledRuns: false
    }])
  }))

it.live("before Amsterdam, the refund is sized for that fork, or it says why not", () =>
  Effect.gen(function*() {
    const mainnet = yield* teamOn(1, "Osaka")
    expect((yield* mainnet.configure(`--governor ${governor}`)).stderr).not.toMatch(/does not cover|test ether/)
    expect((yield* resolved(mainnet.config, mainnet.source)).market).toMatchObject({ fork: "Amsterdam", ledRuns: true })

    const unknown = yield* (yield* teamOn(100, "Osaka")).configure(recommended)
    expect(unknown.stderr).toMatch(/WARN the refund does not cover .* no date for it on chain 100/)
  }))

it.live.skipIf(!hasScript)(
  "a terminal suggests the same, and demands an answer about the governor",
  () =>
    Effect.gen(function*() {
      const { command, config, configure, source } = yield* teamOn(31_337, "Osaka")
      const answers = {
        "Gas of its verifier": "\r",
        "Highest settlement latency": "\r",
        "Highest base fee": "\r",
        "Your own prover": "\r",
        "Address of the Safe": "\r",
        "this has no default": `${governor}\r`,
        "The most that you pay": "\r",
        "Do you expect permissionless": "\r"
      }
      expect(yield* Effect.promise(() => inTerminal(`${command} --source '${source}'`, answers))).toBe(0)
      const typed = JSON.parse(readFileSync(config, "utf8"))
      expect({ ...typed, $schema: "" }).toEqual({ ...(yield* configure(recommended)).json, $schema: "" })
    })
)

it.live("`deploy` hands the runs' rules to provers and validators, and later changes only `leaderProofTime`", () =>
  Effect.gen(function*() {
    const { url } = yield* Anvil.start({ port: 0, chainId: 31_337 })
    const { config, configure, source } = yield* quietTeam(url)
    const { json, stdout } = yield* configure(recommended)
    const address = /account is (0x\w{40})/.exec(stdout)[1]
    yield* Effect.promise(() =>
      createTestClient({ mode: "anvil", transport: http(url) }).setBalance({ address, value: 10n ** 21n })
    )
    const deploy = (changes) => {
      writeFileSync(config, JSON.stringify({ ...json, ...changes }))
      return run(`deploy --config ${config} --source ${source}`)
    }
    const joinFile = () => JSON.parse(readFileSync(config.replace("rollup.json", "join.json"), "utf8"))

    expect(yield* deploy({})).toMatchObject({ code: 0 })
    expect(joinFile()).toMatchObject({
      rollup: {
        leaderProofTime: "386 seconds",
        parameters: { minUpdates: 1, market: { leadTime: 1_260, updateInterval: 840 } }
      },
      settling: { patience: "14 minutes" },
      source: { carryOverflow: true }
    })
    expect(yield* deploy({ market: { ...json.market, leaderProofTime: "5 minutes" } })).toMatchObject({ code: 0 })
    expect(joinFile().rollup.leaderProofTime).toBe("5 minutes")

    const otherBatches = yield* deploy({ source: { ...json.source, carryOverflow: false } })
    expect(otherBatches.stderr).toContain("`source.carryOverflow` was true, and is false")
    const otherWaits = yield* deploy({ market: { ...json.market, patience: "10 minutes" } })
    expect(otherWaits.stderr).toContain("market.patience in seconds is 600, and was 840")
  }))
