/** What a node stores at its first start, so that no later file from the rollup's team changes it. */
import { Effect, Logger } from "effect"
import { chmodSync, mkdirSync, readFileSync, rmSync } from "node:fs"
import { privateKeyToAccount } from "viem/accounts"
import { expect, it } from "vitest"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { loadOperatorSettings } from "../../../src/prover/node/buildNode.ts"
import { admitCommands } from "../../../src/prover/node/KeyCommands.ts"
import { decodeNodeConfig, keepLimits, readNodeConfig, withClusterLimits } from "../../../src/prover/node/NodeConfig.ts"
import { makeDataFolder } from "../../../src/prover/node/NodeFiles.ts"
import { lignumHere } from "../../cli/lignum.ts"
import { refusal, run, useFolder } from "../../support/files.ts"
import { leastJoin, withFund } from "./configurations.ts"

const { at, write } = useFolder()

const ether = 10n ** 18n
const url = "https://l1.example"
const least = () => ({ join: at("join.json"), data: at("data"), l1: { url, keyFile: at("l1.key") } })
const limitsOf = ({ settling, work }) => ({ settling, work })
const embedded = (fields = {}) => run(decodeNodeConfig({ ...least(), ...fields }, "a program"))

/** The part of a start that writes the data folder. */
const start = async (fields) => {
  const config = await embedded(fields)
  await run(
    Effect.andThen(
      makeDataFolder(config.data),
      loadOperatorSettings(config, { account: privateKeyToAccount(toHex32(1n)) })
    )
  )
  return config
}

it.each([["a fund", withFund("100000000000")], ["no fund", leastJoin]])(
  "with %s, `init`, a written file and a program give the same limits",
  async (_, joinFile) => {
    write("join.json", joinFile)
    write("own.json", least())
    await lignumHere([
      "init",
      "--join",
      at("join.json"),
      "--config",
      at("prover.json"),
      "--l1-key-file",
      at("l1.key"),
      "--l1",
      url
    ])
    const ofInit = limitsOf(await run(readNodeConfig(at("prover.json"))))
    expect([limitsOf(await run(readNodeConfig(at("own.json")))), limitsOf(await embedded())]).toEqual([ofInit, ofInit])
  }
)

it("a join.json that overstates the gas gives a limit of loss of 2 ETH", async () => {
  const { rollup, ...rest } = withFund("100000000000")
  write("join.json", {
    ...rest,
    rollup: { ...rollup, settlementGas: { ...rollup.settlementGas, update: "900000000" } }
  })
  expect((await embedded()).settling).toMatchObject({ dailyBudget: 2n * ether, claimAtLeast: ether / 2n })
  expect((await embedded({ settling: { dailyBudget: "9 ETH" } })).settling.dailyBudget).toBe(9n * ether)
})

it("no later join.json raises the limits of the first start", async () => {
  write("join.json", withFund("10000000000"))
  const first = limitsOf(await start())
  write("join.json", withFund("200000000000"))
  expect([limitsOf(await start()), limitsOf(await embedded())]).toEqual([first, first])
  expect((await embedded({ data: at("new") })).settling.dailyBudget).toBeGreaterThan(first.settling.dailyBudget)
})

it("a node that has run without stored limits keeps the ones that it had", async () => {
  write("join.json", withFund("200000000000"))
  await start()
  rmSync(at("data/limits.json"))
  await start()
  const { settling, work } = await embedded()
  expect([settling.dailyBudget, settling.grossDailyBudget, work.unblockAtLoss]).toEqual([ether / 10n, undefined, false])
})

it("a node logs the limits that it derives, once, and none that its operator states", async () => {
  write("join.json", withFund("100000000000"))
  const lines = []
  const logged = Effect.provide(Logger.layer([Logger.make(({ message }) => lines.push(String(message)))]))
  const own = { settling: { dailyBudget: "1 ETH", claimAtLeast: "1 ETH" } }
  for (const _ of ["first", "second"]) await run(logged(keepLimits(await embedded(own))))
  expect(lines).toEqual([
    expect.stringMatching(/^derived .*: settling.maxFeePerGas 113 gwei, settling.grossDailyBudget [\d.]+ ETH\. State/)
  ])
})

it.each([
  ["its stored limits", (limits) => ({ ...limits })],
  ["only the settings that 0.11.0 has published", () => ({})]
])("a cluster whose database has %s keeps its limits with a new first host", async (_, stored) => {
  write("join.json", withFund("10000000000"))
  const { config: first, ...limits } = withClusterLimits(await embedded(), undefined)
  const published = { ...first, ...stored(limits) }
  write("join.json", withFund("200000000000"))
  const { config } = withClusterLimits(await embedded({ data: at("new") }), published)
  await run(keepLimits(config))
  expect([limitsOf(config), limitsOf(await embedded({ data: at("new") }))]).toEqual([limitsOf(first), limitsOf(first)])

  const own = withClusterLimits(await embedded({ settling: { claimAtLeast: "3 ETH" } }), published).config
  expect(own.settling).toEqual({ ...first.settling, claimAtLeast: 3n * ether })
})

it("another command runs only with its own code", async () => {
  const admit = (code?) => admitCommands(at("data"), [at("keys")], code)
  const codeFor = async (command) => {
    write("keys/manifest.json", { command })
    return /--accept-command (\w+)/.exec(await refusal(admit()))[1]
  }
  mkdirSync(at("keys"))
  await run(admit())
  write("keys/manifest.json", { command: ["node", "prover.mjs"] })
  await run(Effect.andThen(admit(), admit()))

  const code = await codeFor(["node", "prover.mjs", "--new"])
  await run(Effect.andThen(admit(code), admit()))
  expect(await codeFor(["sh", "other.sh"])).not.toBe(code)
  expect(await refusal(admit(code))).toContain("starts the program `sh other.sh`")
  expect(JSON.parse(readFileSync(at("data/commands.json"), "utf8")).commands).toHaveLength(2)
})

it("`authorise` before the first start leaves the node its derived limits", async () => {
  write("join.json", withFund("100000000000"))
  write("own.json", least())
  write("l1.key", toHex32(1n))
  chmodSync(at("l1.key"), 0o600)
  const before = limitsOf(await embedded())
  expect((await lignumHere(["authorise", "--config", at("own.json")])).code).toBe(0)
  expect(limitsOf(await start())).toEqual(before)
})

it("the budgets of a development chain do not last into a chain with real money", async () => {
  write("join.json", { ...withFund("100000000000"), chainId: 31_337 })
  await lignumHere([
    "init",
    "--join",
    at("join.json"),
    "--config",
    at("prover.json"),
    "--l1-key-file",
    at("l1.key"),
    "--l1",
    url
  ])
  const ofInit = () => run(readNodeConfig(at("prover.json")))
  expect([(await ofInit()).settling.dailyBudget, (await start()).settling.dailyBudget]).toEqual([
    100n * ether,
    100n * ether
  ])

  write("join.json", withFund("100000000000"))
  const fresh = limitsOf(await embedded({ data: at("new") }))
  expect([limitsOf(await ofInit()), limitsOf(await start())]).toEqual([fresh, fresh])
  write("join.json", withFund("200000000000"))
  expect(limitsOf(await start())).toEqual(fresh)
})
