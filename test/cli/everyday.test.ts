// @module-tag realtime
/** What operators type without reading the manual. */
import { describe, expect, it, onTestFinished, vi } from "vitest"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { least, leastJoin } from "../prover/node/configurations.ts"
import { nodeFields } from "../../src/prover/node/NodeConfig.ts"
import { lastLine, lignumHere } from "./lignum.ts"
import { inFolder } from "./nodeProcess.ts"

const valueIn = (shown, name) => lastLine(shown).fields.find((field) => field.name === name).value

/** Works in a folder until the test ends. */
const enter = (folder) => {
  const before = process.cwd()
  process.chdir(folder)
  onTestFinished(() => process.chdir(before))
}

describe("lignum", () => {
  it("knows `help` and `version`", async () => {
    expect(await lignumHere(["help", "claim"])).toEqual(await lignumHere(["claim", "--help"]))
    expect(await lignumHere(["version"])).toEqual({ ...await lignumHere(["--version"]), code: 0 })
  })

  it("finds the file that `init` wrote, unless flags name another node", () =>
    inFolder(async (folder, other) => {
      enter(folder)
      writeFileSync("join.json", JSON.stringify(leastJoin))
      await lignumHere(["init", "--join", "join.json", "--l1", "http://127.0.0.1:9"])
      expect(valueIn(await lignumHere(["config", "show", "--json"]), "data")).toBe(join(folder, "prover"))
      expect(valueIn(await lignumHere(["config", "show", "--json", "--config", other]), "data")).toBe(
        join(folder, "data")
      )
      expect((await lignumHere(["config", "show", "--join", "join.json", "--data", "mine"])).stderr).toMatch(
        /l1\.url: this field is missing/
      )
    }))

  it("takes a list of providers in --l1", () =>
    inFolder(async (folder) => {
      enter(folder)
      writeFileSync("join.json", JSON.stringify(leastJoin))
      const urls = ["http://127.0.0.1:8", "http://127.0.0.1:9"]
      expect((await lignumHere(["init", "--join", "join.json", "--l1", `${urls[0]},http://`])).code).toBe(2)
      await lignumHere(["init", "--join", "join.json", "--l1", urls.join(", ")])
      expect(JSON.parse(readFileSync("prover.json", "utf8")).l1.url).toEqual(urls)
      await lignumHere(["init", "--join", "join.json", "--config", "other.json", "--l1", urls[0], "--l1", urls[1]])
      expect(JSON.parse(readFileSync("other.json", "utf8")).l1.url).toEqual(urls)
    }))

  it("does not ask the node at the usual port in the place of a stopped one with another port", () =>
    inFolder(async (folder) => {
      enter(folder)
      writeFileSync("prover.json", JSON.stringify({ ...least, data: "stopped", api: { port: 7711 } }))
      expect((await lignumHere(["status"])).stderr).toContain(join("stopped", "api.url"))
    }))

  it("expands ~ in a flag, and warns of a limit that has lost its unit", () =>
    inFolder(async (folder) => {
      vi.stubEnv("HOME", folder)
      onTestFinished(() => void vi.unstubAllEnvs())
      writeFileSync(join(folder, "mine.json"), JSON.stringify(least))
      const show = (...flags) => lignumHere(["config", "show", "--json", "--config=~/mine.json", ...flags])
      expect(valueIn(await show("--settling-max-fee-per-gas", "30 wei"), "settling.maxFeePerGas")).toBe("30")
      const limits = nodeFields.filter(({ name }) =>
        /budget$|FeePerGas$|maxLoss|lossAllowance|claimAtLeast/i.test(name)
      )
      expect(limits).toHaveLength(9)
      for (const { flag } of limits) expect((await show(`--${flag}=30`)).stderr).toMatch(/30 is too small to mean wei/)
    }))

  it("explains a flag's value in plain words", async () => {
    const said = async (...words) => (await lignumHere(words)).stderr.split("\n")[0]
    expect(await said("quote", "--rpc", "http://127.0.0.1:9", "--prover-gas", "1,5")).toMatch(
      /--prover-gas: "1,5"\. Expected an amount of gas.*comma/
    )
    expect(await said("register", "--max-bond", "2")).toMatch(/"2"\. Expected an amount with its unit/)
    expect(await said("rewards", "--days", "many")).toMatch(/"many"\. Expected a number$/)
    expect(await said("balance", "--account", `0x${"aB".repeat(20)}`)).toMatch(/right checksum/)
  })
})

describe("lignum node", () => {
  it("takes a host's flags beside its configuration", () =>
    inFolder(async (folder, config) => {
      const said = async (...flags) => (await lignumHere(["node", "--config", config, ...flags])).stderr
      expect(await said("--workers", "2", "--keys", join(folder, "none"))).toMatch(/none\/manifest\.json/)
      expect(await said("--workers", "2", "--proving-workers", "3")).toMatch(/two flags set `proving\.workers`/)
      expect(await said("--database-file", "database.url")).toMatch(/omit --config/)
      const url = "postgres://me:SECRET@127.0.0.1:9/lignum"
      expect(await said("--join", url)).toMatch(/^(?!.*SECRET).*process list.*--database-file FILE/s)
      expect(await said("--cluster-database", url)).toMatch(/process list.*--cluster-database FILE/)
    }))

  it("names the validators in its alarm about the ledger, if the rollup has a source", () =>
    inFolder(async (folder, config) => {
      const hash = leastJoin.genesis
      const start = { height: 1, hash, parentHash: hash, stateRoot: hash, gas: "0", timestamp: "1" }
      writeFileSync(join(folder, "addresses.json"), JSON.stringify({ ...leastJoin, source: { kind: "evm", start } }))
      const { stderr } = await lignumHere(["node", "--config", config], {
        until: (log) => log.includes("LedgerUnavailable")
      })
      expect(stderr).toContain("Check that the rollup's validators answer")
    }))

  it("logs from the level that --log-level names", () =>
    inFolder(async (_, config) => {
      const logUntil = async (level, ...lines) => {
        const until = (log) => lines.every((line) => line.test(log))
        return (await lignumHere(["node", "--config", config, "--log-level", level], { until })).stderr
      }
      expect(await logUntil("error", / ERROR /)).not.toMatch(/ (INFO|WARN) /)
      expect(await logUntil("debug", / DEBUG peers: /, /NodeRunning/)).toMatch(
        /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ INFO NodeRunning: /m
      )
    }))
})
