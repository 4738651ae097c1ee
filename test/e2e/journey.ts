/**
 * Plays a new operator: from a rollup's `join.json` and a funded account to the first reward, and out again with the
 * bond.
 */
import { Effect, Redacted, Schema } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import type { LocalAccount } from "viem"
import { toAddress } from "../../src/domain/Hash.ts"
import { JoinFile } from "../../src/chains/JoinFile.ts"
import { type ProverFunds, readFunds } from "../../src/chains/l1/account/ProverFunds.ts"
import { type Ended, lignum as lignumProcess } from "../cli/lignum.ts"
import { running } from "../cli/nodeProcess.ts"
import { until } from "../support/until.ts"

/** The most commands from `join.json` to the first reward. */
const mostCommands = 6

/** A devnet whose prover keeps up with the blocks, on a slow machine too. */
export const startDevnet = (folder: string, flags = ["--block-time", "10 seconds"]) =>
  lignumProcess([
    "devnet",
    "--data",
    folder,
    "--operators",
    "1",
    "--workers",
    "1",
    "--blocks-per-update",
    "2",
    ...flags
  ])

export interface JourneyOptions {
  readonly joinFile: string
  /** JSON-RPC address of L1. Default: that of `join.json`. */
  readonly l1?: string | undefined
  /** A proving-key folder whose command the operator trusts. */
  readonly keys?: string
  /** An empty folder for the operator's files. */
  readonly folder: string
  /** The funded account. */
  readonly account: LocalAccount
  readonly privateKey: Redacted.Redacted<string>
  readonly run: (words: ReadonlyArray<string>) => Promise<Ended>
  readonly print?: (line: string) => void
}

/** Prepares the operator. Every step fails if a command does not do what a newcomer expects. */
export const startJourney = (
  { account, folder, joinFile, keys, l1, print = () => {}, privateKey, run }: JourneyOptions
) => {
  const config = join(folder, "prover.json")
  const keyFile = join(folder, "l1.key")
  const began = Date.now()
  const seconds = (since: number) => `${((Date.now() - since) / 1_000).toFixed(1)} s`
  let commands = 0

  /** Runs a command as the operator would, and checks that its output says what it should. */
  const lignum = async (words: ReadonlyArray<string>, expected: RegExp) => {
    const since = Date.now()
    print(`${++commands}. lignum ${words.join(" ")}`)
    const { code, stderr, stdout } = await run(words)
    if (code !== 0 || !expected.test(stdout))
      throw new Error(`lignum ${words[0]} ended with ${code}, and did not say ${expected}: ${stdout}${stderr}`)
    for (const line of stdout.trimEnd().split("\n")) print(`   ${line}`)
    print(`   ${seconds(since)}`)
  }

  const deployment = Schema.decodeUnknownSync(JoinFile)(JSON.parse(readFileSync(joinFile, "utf8")))
  const contracts = { deployment, url: l1 ?? deployment.l1.url! }
  /** Asks L1 until the condition holds. A devnet that restarts does not answer meanwhile. */
  const untilFunds = (what: string, holds: (funds: ProverFunds) => boolean) =>
    Effect.runPromise(
      until(what, readFunds(contracts, toAddress(account.address)), {
        holds,
        every: "500 millis",
        within: "20 minutes"
      })
    )

  return {
    /** Joins the rollup and waits for the first reward. Returns the running node. */
    earn: async () => {
      writeFileSync(keyFile, Redacted.value(privateKey), { mode: 0o600 })
      const provider = l1 === undefined ? [] : ["--l1", l1]
      const trust = keys === undefined ? [] : ["--proving-keys", keys]
      await lignum(
        ["init", "--join", joinFile, "--config", config, "--l1-key-file", keyFile, ...provider, ...trust],
        new RegExp(account.address)
      )
      // The journey listens on loopback only, beside other nodes.
      const given = JSON.parse(readFileSync(config, "utf8")) as object
      writeFileSync(
        config,
        JSON.stringify({ ...given, gossip: { listen: ["/ip4/127.0.0.1/tcp/0"] }, api: { port: 0 } })
      )
      await lignum(["register", "--config", config], /is registered with a bond of \d/)
      const since = Date.now()
      print(`${++commands}. lignum node --config ${config}`)
      const node = await running(config, "--attached")
      print(`   runs after ${seconds(since)}`)
      await untilFunds("the prover has a credit", ({ claimable }) => claimable > 0n)
      print(`   earned the first reward after ${seconds(since)}`)
      await lignum(["rewards", "--config", config], /was credited 0\.\d+ ETH/)
      await lignum(["status", "--config", config], /^earnings .* to claim/m)
      print(`\nfrom join.json to the first reward: ${commands} commands, ${seconds(began)}\n`)
      if (commands > mostCommands)
        throw new Error(`the first reward took ${commands} commands, and ${mostCommands} are allowed`)
      return node
    },
    /** Draws the reward while the node runs. */
    claim: async () => {
      await lignum(["updates", "explain", "1", "--config", config], /^block 1 took [^]* settled blocks 1 to \d+/)
      await lignum(["claim", "--config", config], /has claimed 0\.\d+ ETH/)
    },
    /** Waits for the next reward. */
    earnMore: () => untilFunds("the prover has a credit", ({ claimable }) => claimable > 0n),
    /** Leaves, waits until the bond is free, and gets it back. */
    leave: async () => {
      await lignum(["leave", "--config", config], /has left\. From 2\S+Z on/)
      await untilFunds("the bond is free", ({ bond }) => bond.state === "free")
      await lignum(["withdraw", "--config", config], /got \d\S* ETH back/)
      print(`\nout again with the bond: ${seconds(began)} in all`)
    }
  }
}
