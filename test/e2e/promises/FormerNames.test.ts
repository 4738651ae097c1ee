/** Fields and flags of revision f19dd54 work where they have a meaning. The others name their replacement. */
import { Effect, Logger, Option } from "effect"
import { join } from "node:path"
import { describe, expect, it } from "vitest"
import { readDeployment } from "../../../src/chains/l1/contracts/Deployment.ts"
import { parametersFrom } from "../../../src/cli/keys/sizes.ts"
import { readNodeConfig } from "../../../src/prover/node/NodeConfig.ts"
import { lastLine, lignumHere } from "../../cli/lignum.ts"
import { refusal, run, useFolder } from "../../support/files.ts"
import { least } from "../../prover/node/configurations.ts"
import { querySqlite, restoreDevnet, storedText, writeSqlite } from "./stored.ts"

const { at, write } = useFolder()

/** The result of an effect, and its log. */
const logged = async (effect) => {
  const log = []
  const result = await run(Effect.provide(effect, Logger.layer([Logger.make(({ message }) => log.push(String(message)))])))
  return { result, log }
}

describe("a configuration", () => {
  it("of f19dd54 is read, and each former field names its replacement", async () => {
    const text = storedText(1, "node.json")
    const { log, result: { ledger, rollup } } = await logged(readNodeConfig(write("node.json", text)))
    expect(ledger).toEqual({ url: `http://127.0.0.1:${JSON.parse(text).ledger.port}` })
    expect(rollup.blockGas).toBe(BigInt(JSON.parse(storedText(2, "node.json")).rollup.blockGas))
    expect(rollup.parameters).toMatchObject({ crossSystemRedundancy: false, submissionGas: 60_000 })
    expect(log).toEqual([
      expect.stringMatching(/node\.json: `ledger\.host` and `ledger\.port` are now `ledger\.url`/),
      expect.stringMatching(/`ledger\.secretFile` is not used.*`ledger\.url`/),
      expect.stringMatching(/`rollup\.slots` is now `rollup\.blockGas`/),
      expect.stringMatching(/lacks crossSystemRedundancy, successionDelay, submissionGas.*join\.json/)
    ])
  })

  it("of a59f82e is read without a notice", async () => {
    expect((await logged(readNodeConfig(write("node.json", storedText(2, "node.json"))))).log).toEqual([])
  })

  it("may have an IPv6 host, and its port in quotes", async () => {
    const { result } = await logged(readNodeConfig(write("node.json", { ...least, ledger: { host: "::1", port: "8081" } })))
    expect(result.ledger.url).toBe("http://[::1]:8081")
  })

  it.each([
    [{ ledger: { ...least.ledger, host: "other", port: 1 } }, /ledger\.host: there is no such field/],
    [{ rollup: { ...least.rollup, slots: 4 } }, /rollup\.slots: there is no such field.*blockGas/],
    [{ rollup: { ...least.rollup, parameters: { ...least.rollup.parameters, submissionGas: undefined } } }, /submissionGas/]
  ])("that mixes both forms is refused: case %#", async (fields, cause) => {
    expect(await refusal(readNodeConfig(write("node.json", { ...least, ...fields })))).toMatch(cause)
  })
})

it("an addresses file of f19dd54 names that revision and today's fields", async () => {
  const message = await refusal(readDeployment(join(restoreDevnet(1, at("devnet")).devnet, "addresses.json")))
  expect(message).toMatch(/its chain needs that revision.*`verifyingKeys` are under `proofSystems`\. Run that revision/)
})

describe("--depth", () => {
  const none = Option.none()
  const withDepth = (depth) => parametersFrom({ chainId: none, circuit: none, slots: none, transferGas: none, maxHeaders: 8, depth: Option.some(depth) })

  it("keeps the meaning of a59f82e, and says so", async () => {
    const { log, result } = await logged(withDepth(8))
    expect(result.block.depth).toBe(8)
    expect(log).toEqual([expect.stringMatching(/65,536 accounts: --depth N means 4\^N accounts/)])
  })

  it("of a binary tree names the value to give", async () => {
    expect(await refusal(withDepth(32))).toMatch(/at most 16.*for 2\^N accounts, give half of N/)
  })
})

describe("lignum jobs, on data of today", () => {
  const jobs = async (...args) => lastLine(await lignumHere(["jobs", ...args, "--json"]))

  it("takes --state blocked, and prints `needs`", async () => {
    const { config } = restoreDevnet(2, at("devnet"))
    expect(await jobs("list", "--config", config, "--state", "blocked")).toEqual({ jobs: [] })
    expect((await jobs("list", "--config", config)).jobs[0].needs).toEqual([])
  })

  it("takes a block's job by its id without the proof system", async () => {
    const { config, store } = restoreDevnet(2, at("devnet"))
    writeSqlite(store, "UPDATE jobs SET state = 'cancelled'")
    const [{ id }] = querySqlite(store, "SELECT id FROM jobs WHERE kind = 'block'")
    const former = id.replace(/:groth16$/, "")
    expect(former).not.toBe(id)
    expect((await jobs("show", former, "--config", config)).job).toMatchObject({ id, needs: [] })
    expect(await jobs("retry", former, "--config", config)).toEqual({ job: id, was: "cancelled" })
  })
})
