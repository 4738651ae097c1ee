// @module-tag realtime
/** Mock proofs on public chains, which are anvils with those chains' ids. */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { createTestClient, http } from "viem"
import { hoodi, mainnet, optimismSepolia, sepolia } from "viem/chains"
import * as Anvil from "../../src/devnet/anvil/Anvil.ts"
import { temporaryFolder } from "../e2e/examples/guideShell.ts"
import { commandsIn } from "../rollup/deciding.ts"
import { lignumHere } from "./lignum.ts"
import { hasScript, inTerminal } from "./terminal.ts"

const warning = "anyone can forge this rollup's proofs"

const run = async (words) => {
  const { code, stderr, stdout } = await lignumHere(words.split(" "))
  return { code, stdout, text: (stdout + stderr).replaceAll(/\s+/g, " ") }
}

const ending = (code, text) => ({ code, text: expect.stringContaining(text) })
const read = (file) => JSON.parse(readFileSync(file, "utf8"))
const edit = (file, fields) => writeFileSync(file, JSON.stringify({ ...read(file), ...fields }))

/** Runs a test in a team's empty folder, because `--keys mock` writes into the working directory. */
const onChain = (chainId, test) =>
  Effect.gen(function*() {
    const { url } = yield* Anvil.start({ port: 0, chainId })
    const chain = createTestClient({ mode: "anvil", transport: http(url) })
    const folder = yield* temporaryFolder
    const before = process.cwd()
    yield* Effect.acquireRelease(
      Effect.sync(() => process.chdir(folder)),
      () => Effect.sync(() => process.chdir(before))
    )
    const source =
      `command:${process.execPath}\t${import.meta.dirname}/../rollup/validator/chain.mjs\t${folder}/chain.json`
    writeFileSync("chain.json", JSON.stringify({ final: 300 }))
    const configure = async (flags = "") => {
      const ended = await run(
        `configure a.json --price 1gwei --governor none --traffic 100gas\tevery\t6s --l1 ${url} --source ${source} --keys mock ${flags}`
          .trim()
      )
      const [, address] = /account is (0x\w+)/.exec(ended.text) ?? []
      if (address !== undefined) await chain.setBalance({ address, value: 10n ** 22n })
      return ended
    }
    const deploy = () => run(`deploy --config rollup.json --source ${source}`)
    yield* Effect.promise(async () => {
      await chain.mine({ blocks: 1 })
      writeFileSync("a.json", (await run("validator create --key-file a.key --url http://127.0.0.1:4600")).stdout)
      await test({ chain, configure, deploy, folder, url })
    })
  })

it.live("a mock deploys on Sepolia only with consent, and its warning outlasts an upgrade", () =>
  onChain(sepolia.id, async ({ chain, configure, deploy, folder, url }) => {
    expect(await configure()).toMatchObject(ending(0, "`deploy` will refuse the keys in mock"))
    expect(await deploy()).toMatchObject(ending(2, "anyone can forge: use a real proof system"))
    rmSync("rollup.json")
    const configured = await configure("--development-keys")
    expect(configured).toMatchObject(ending(0, warning))
    expect(configured.text).not.toContain("provers get nothing to execute")
    edit("rollup.json", { l1: { ...read("rollup.json").l1, confirmations: 1 } })
    expect(await deploy()).toMatchObject({ code: 0 })

    // A prover needs only join.json.
    mkdirSync("prover")
    process.chdir("prover")
    const init = `init --join ../join.json --l1 ${url} --keys mock`
    expect(await run(`${init} --config refuses.json`)).toMatchObject(
      ending(0, "The node will not start with these proving keys")
    )
    expect(read("refuses.json").proving).toEqual({ keys: ["mock"] })
    const accepted = await run(`${init} --development-keys`)
    expect(accepted).toMatchObject(ending(0, warning))
    expect(accepted.text).not.toContain("will not start")
    expect(read("prover.json").proving).toEqual({ keys: ["mock"], developmentKeys: true })
    if (hasScript) {
      const answers = { "Accept them on this testnet?": "yes\r", "New password": "\r" }
      const flags = "--config asked.json --l1-key-file asked.key --daily-budget 1ETH --gross-daily-budget 2ETH"
      expect(await inTerminal(`${init} ${flags}`, answers)).toBe(0)
      expect(read("asked.json").proving.developmentKeys).toBe(true)
    }
    process.chdir(folder)

    const expectWarnings = async (keys, config) => {
      const joined = `--join join.json --l1 ${url}`
      expect(await run(`watch ${joined} --once`)).toMatchObject(ending(0, warning))
      expect(await run(`watch ${joined} --once --json`)).toMatchObject(ending(0, `"mockProofs":true`))
      expect(await run(`init ${joined} --keys ${keys} --config ${config}`)).toMatchObject(ending(0, warning))
      // The check needs neither the file's word nor a proving-key folder.
      writeFileSync(
        "silent.json",
        JSON.stringify({ ...read("join.json"), developmentKeys: false, mockProofs: undefined })
      )
      expect(await run(`check deployment silent.json --l1 ${url}`)).toMatchObject(
        ending(2, `▲ the verifiers' code: ${warning}`)
      )
    }
    await expectWarnings("mock", "before.json")

    const { ok, passDays, program } = commandsIn({ at: (name) => `${folder}/${name}`, chain, url })
    edit("rollup.json", { proofSystems: program(2), developmentKeys: false })
    expect(await ok(["propose", "upgrade", "--config", "rollup.json", "--out", "proposal.json"])).toMatch(
      /when the successor is installed, changing .*`developmentKeys`.* ends the rollup's link/
    )
    const approval = await run(`validator approve proposal.json --key-file a.key --join join.json --l1 ${url} --yes`)
    writeFileSync("approval.json", approval.stdout)
    await ok(["decide", "approval.json", "--config", "rollup.json"])
    await passDays(7)
    await ok(["decide", "approval.json", "--config", "rollup.json"])
    expect(read("join.json")).toMatchObject({ proving: { keys: ["keys-2"] }, developmentKeys: false })
    await expectWarnings("keys-2", "after.json")
    // Real keys need no consent, although the file still tells of the mock.
    const real = await run(`init --join join.json --l1 ${url} --keys keys-2 --config real.json`)
    expect(real).toMatchObject(ending(0, "has not checked the rollup's contracts"))
    expect(real.text).not.toContain("will not start")
  }))

it.live("a mock on Hoodi needs consent even if its manifest denies it", () =>
  onChain(hoodi.id, async ({ configure, deploy, url }) => {
    await configure()
    edit("mock/manifest.json", { developmentOnly: false })
    expect(await deploy()).toMatchObject(ending(2, "they are a mock"))
    edit("rollup.json", { developmentKeys: true, l1: { ...read("rollup.json").l1, confirmations: 1 } })
    expect(await deploy()).toMatchObject({ code: 0 })
    expect(read("join.json").mockProofs).toBe(true)
    const init = `init --join join.json --l1 ${url} --keys mock`
    expect(await run(init)).toMatchObject(ending(0, "they are a mock"))
    expect((await run(`${init} --config accepts.json --development-keys`)).text).not.toContain("will not start")
  }))

it.live.each([mainnet, optimismSepolia])(
  "$name refuses a mock in spite of consent",
  ({ id }) =>
    onChain(id, async ({ configure, deploy }) => {
      expect(await configure("--settle-within 1s")).toMatchObject(ending(2, "Pass --settle-within"))
      expect(readdirSync(".").toSorted()).toEqual(["a.json", "a.key", "chain.json"])

      const refusal = `chain ${id} is neither Sepolia nor Hoodi`
      expect(await configure("--development-keys")).toMatchObject(ending(0, refusal))
      expect(await deploy()).toMatchObject(ending(2, refusal))
      expect(existsSync("addresses.json")).toBe(false)
    })
)

it.live("a failure leaves a broken link of the mock's name alone", () =>
  onChain(sepolia.id, async ({ configure }) => {
    symlinkSync("unmounted", "mock")
    expect(await configure()).toMatchObject(ending(2, "there is no folder mock"))
    expect(readdirSync(".")).toContain("mock")
  }))
