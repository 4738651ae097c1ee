// @module-tag realtime
/** Plays the tour without a terminal, and reads its L1 with another client. The proofs are MOCKS. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { readdirSync, readFileSync, readlinkSync } from "node:fs"
import { join } from "node:path"
import { createPublicClient, createTestClient, formatEther, http, parseEventLogs } from "viem"
import manifest from "../../../package.json" with { type: "json" }
import { creditKinds, feeSignalAbi, rewardVaultAbi, stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { operatorAccount, startL1 } from "../../../src/devnet/Chain.ts"
import { lignum, writtenBy } from "../../cli/lignum.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { until } from "../../support/until.ts"

const tour = manifest.scripts.tour.split(" ").slice(2)

const start = (words, env) =>
  Effect.acquireRelease(Effect.sync(() => lignum([...tour, ...words], env)), ({ killAll }) => Effect.sync(killAll))

const accountOf = (name) => operatorAccount(Number(name.at(-1)) - 1).account.address

/** The saved chain's logs, each with the time of its block. */
const readChain = Effect.fnUntraced(function*(folder) {
  const client = createPublicClient({ transport: http((yield* startL1(0, folder)).url) })
  const logs = yield* Effect.promise(() => client.getLogs({ fromBlock: 0n }))
  const events = parseEventLogs({ abi: [...stateUpdateAbi, ...rewardVaultAbi, ...feeSignalAbi], logs })
  return yield* Effect.forEach(
    events,
    ({ args, blockNumber, eventName, transactionHash }) =>
      Effect.promise(async () => ({
        ...args,
        eventName,
        transactionHash,
        time: Number((await client.getBlock({ blockNumber })).timestamp)
      }))
  )
})

it.live("the tour shows all five ideas, and L1 has done what its sentences say", () =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const { ended } = yield* start(["--data", folder])
    const { code, stderr, stdout } = yield* Effect.promise(() => ended)
    expect(code, stdout + stderr).toBe(0)
    expect(stdout).toContain("MOCKS")
    expect(stdout + stderr).not.toMatch(/.{81}|\d{10}/)
    expect(stdout).toMatch(
      /┏━+\d━+┓\n.*\nmerged by .*\nproved by( +[1-3](\+\d)*){8}\nblocks .*\nheaviest +━━ 88,000 prover gas/
    )
    const acts = stdout.replace(/\s+/g, " ").split(/Act \d of 5: /).slice(1)
    expect(acts).toHaveLength(5)

    const events = yield* readChain(folder)
    const all = (name) => events.filter(({ eventName }) => eventName === name)
    const updateTo = (last) => all("StateUpdated").find(({ toNumber }) => toNumber === BigInt(last))
    /** What a transaction paid, in ETH and rounded as the tour does. */
    const paid = ({ transactionHash }, kinds, name) => {
      const credits = all("Credited").filter((credit) =>
        credit.transactionHash === transactionHash && kinds.includes(creditKinds[credit.kind]) &&
        (!name || credit.account === accountOf(name))
      )
      expect(credits).not.toEqual([])
      return expect.toSatisfy((said) =>
        Math.abs(said / Number(formatEther(credits.reduce((sum, { amount }) => sum + amount, 0n))) - 1) < 0.0051
      )
    }
    const said = (act, pattern) => {
      expect(acts[act]).toMatch(pattern)
      return pattern.exec(acts[act]).slice(1)
    }

    const [treeEnd, payments] = said(
      0,
      /one proof of blocks 1 to (\d+), and paid each prover for its part of the tree: (.*)\./
    )
    const parts = [...payments.matchAll(/([\d.]+) ETH to (prover-\d)/g)]
    expect(parts.length).toBeGreaterThan(1)
    for (const [, amount, name] of parts) expect(amount).toEqual(paid(updateTo(treeEnd), ["leaf", "merge"], name))

    const [absent, raceEnd, winner, share] = said(
      1,
      /(prover-\d) is drawn first.* to (\d+) from (prover-\d), paid it ([\d.]+) ETH for winning/
    )
    expect(winner).not.toBe(absent)
    expect(share).toEqual(paid(updateTo(raceEnd), ["submission"], winner))

    const [turnEnd, holder, bounty] = said(
      2,
      /(\d+) had waited 5 h[^,]*, L1 took the update from (prover-\d) in its turn, .* bounty of ([\d.]+) ETH/
    )
    expect(bounty).toEqual(paid(updateTo(turnEnd), ["bounty"], holder))
    expect(updateTo(turnEnd).time - updateTo(raceEnd).time).toBeGreaterThanOrEqual(5 * 3_600)

    const [againEnd, minutes, spare, earned] = said(
      3,
      /redundant proof of blocks \d+ to (\d+), (\d+) min after the first one, and paid (prover-\d) ([\d.]+) ETH/
    )
    const [proven] = all("RedundancyProven")
    expect(earned).toEqual(paid(proven, ["redundancy"], spare))
    expect(Math.floor((proven.time - updateTo(againEnd).time) / 60)).toBe(Number(minutes))

    const [voters, percent, high, highEnd, low, lowEnd] = said(
      4,
      /votes of (.*), raised the price by (\d+) %, and paid the provers ([\d.]+) ETH for blocks \d+ to (\d+), up from ([\d.]+) ETH for blocks \d+ to (\d+)/
    )
    expect(all("Flagged").map(({ prover }) => prover)).toEqual(
      expect.arrayContaining(voters.match(/prover-\d/g).map(accountOf))
    )
    expect(all("MultiplierRaised").map(({ multiplier }) => Number(multiplier))).toEqual([
      1_000_000 + 10_000 * Number(percent)
    ])
    expect([high, low]).toEqual([paid(updateTo(highEnd), ["leaf", "merge"]), paid(updateTo(lowEnd), ["leaf", "merge"])])
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)), 30 * 60_000)

it.live("the tour exits with 1 if L1 lacks an outcome", () =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const running = yield* start(["--data", folder, "--json"])
    yield* Effect.promise(() => writtenBy(running, join(folder, "join.json")))
    // Six hours pass between two blocks of this L1, so every race is over before its update arrives.
    const anvil = createTestClient({
      mode: "anvil",
      transport: http(JSON.parse(readFileSync(join(folder, "join.json"), "utf8")).l1.url)
    })
    yield* Effect.promise(() => anvil.setBlockTimestampInterval({ interval: 6 * 3_600 }))
    const { code, stderr, stdout } = yield* Effect.promise(() => running.ended)
    expect([code, stderr]).toEqual([1, expect.stringContaining("the tour failed: it did not see the open race")])
    expect(JSON.parse(stdout).scenario.seen.map(({ step }) => step)).toEqual(["the heaviest tree"])
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)), 30 * 60_000)

/** The processes that have a folder in their command line, or work in it. */
const processesIn = (folder) =>
  readdirSync("/proc").filter((pid) => {
    try {
      return `${readFileSync(`/proc/${pid}/cmdline`, "utf8")} ${readlinkSync(`/proc/${pid}/cwd`)}`.includes(folder)
    } catch {
      return false
    }
  })

it.live("Ctrl-C ends the tour's processes, and deletes its data folder", () =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const running = yield* start([], { TMPDIR: folder })
    const own = () => readdirSync(folder).filter((name) => /^lignum-\w{6}$/.test(name))
    // Three nodes and their mock provers.
    yield* until("the provers work", () => processesIn(folder).length > 6, { within: "10 minutes", every: "1 second" })
    expect(own()).not.toEqual([])
    running.interrupt()
    const { code, stderr, stdout } = yield* Effect.promise(() => running.ended)
    expect([code, stderr]).toEqual([1, expect.stringContaining("the devnet was stopped")])
    expect(stdout).not.toContain("L1 has all five outcomes")
    yield* until("no process is left", () => processesIn(folder).length === 0)
    expect(own()).toEqual([])
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)), 30 * 60_000)
