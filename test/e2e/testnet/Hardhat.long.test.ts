// @module-tag realtime
/**
 * The page "Deploy to a testnet" with real Hardhat as L1 and as L2. Proofs are mocks. A failure leaves the folder with
 * all logs.
 */
import { assert, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { createPublicClient, http, parseEther, toHex } from "viem"
import { sepolia } from "viem/chains"
import { stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { bundledMain } from "../../support/command.ts"
import { succeeds, until } from "../../support/until.ts"
import { commandsOf } from "../documents/pages.ts"
import { callerOf } from "./ExecutionClient.ts"
import { readerIn } from "./Reader.ts"
import { blocksOf } from "../documents/guideBlocks.ts"

/** The date fixes the versions of Hardhat's dependencies. */
const install =
  "npm init --yes && npm pkg set type=module && npm install --ignore-scripts --before 2026-09-25 hardhat@3.18.0"

const startHardhat = Effect.fnUntraced(function*(reader, chainId: number, port: number) {
  const node = { type: "edr-simulated", chainId, mining: { auto: false, interval: 2_000 }, loggingEnabled: false }
  writeFileSync(join(reader.folder, `${chainId}.config.js`), `export default ${JSON.stringify({ networks: { node } })}`)
  const command = `node_modules/.bin/hardhat node --config ${chainId}.config.js --hostname 127.0.0.1 --port ${port}`
  const running = yield* Effect.forkScoped(reader.keepRunning(command))
  const url = `http://127.0.0.1:${port}`
  const rpc = callerOf(url)
  yield* Effect.raceFirst(until("Hardhat answers", () => rpc("eth_chainId"), succeeds), Fiber.join(running))
  return { rpc, running, url }
})

it.live("a batch settles, and `doctor` passes", () =>
  Effect.gen(function*() {
    const folder = mkdtempSync(join(tmpdir(), "lignum-hardhat-"))
    console.log(`the logs are in ${folder}`)
    const programs = [join(folder, "bin"), dirname(process.execPath)]
    mkdirSync(programs[0])
    writeFileSync(join(programs[0], "lignum"), `#!/bin/sh\nexec node '${bundledMain()}' "$@"\n`, { mode: 0o755 })
    const [l1Port, l2Port, ledgerPort, peerPort] = yield* freePorts(4)

    const story = Effect.gen(function*() {
      const env = { CI: "true", HARDHAT_DISABLE_TELEMETRY: "true" }
      const chains = readerIn({ folder: join(folder, "chains"), programs, env, amend: (command) => command })
      yield* chains.run(install)
      const l1 = yield* startHardhat(chains, sepolia.id, l1Port)
      const l2 = yield* startHardhat(chains, 77_007, l2Port)
      const [from, to] = yield* Effect.promise(() => l2.rpc("eth_accounts"))
      const transfer = Effect.promise(() => l2.rpc("eth_sendTransaction", { from, to, value: "0x1" }))
      const running = [
        l1.running,
        l2.running,
        yield* Effect.forkScoped(Effect.forever(Effect.delay(transfer, "2 seconds")))
      ]
      yield* until("the L2 has traffic to measure", () => l2.rpc("eth_blockNumber"), { holds: (number) => number > 10 })

      const values = {
        "http://127.0.0.1:9545": l2.url,
        "https://l1.example": l1.url,
        "WALLET": `0x${"7".repeat(40)} --settle-within "5 minutes"`,
        "team.example:4600": `127.0.0.1:${ledgerPort}`,
        "--recommended": `--recommended --first-peer 127.0.0.1:${peerPort}`,
        "1 million gas": "21000 gas",
        "lignum up": `lignum up --yes --accept-unused 0x${"7".repeat(40)}`
      }
      const placeholders = new RegExp(Object.keys(values).map(RegExp.escape).join("|"), "g")
      const amend = (command) => command.replace(placeholders, (text) => values[text])
      const team = readerIn({ folder: join(folder, "team"), programs, env: {}, amend })
      const blocks = blocksOf("docs/rollup/testnet.md")
      const [configure, up] = [blocks.configure, blocks.up].flatMap(commandsOf)
      assert.notMatch(amend(configure + up), /\.example/, "the page has a placeholder that this test does not know")
      const [, account] = /'s account is (0x\w{40})/.exec(yield* team.run(configure))
      yield* Effect.promise(() => l1.rpc("hardhat_setBalance", account, toHex(parseEther("50"))))
      running.push(yield* Effect.forkScoped(team.keepRunning(up)))
      yield* Effect.raceAllFirst([team.printedBy("up", /The rollup runs/), ...running.map(Fiber.join)])

      const { stateUpdate: address } = JSON.parse(readFileSync(join(team.folder, "join.json"), "utf8"))
      const client = createPublicClient({ transport: http(l1.url) })
      const updates = () =>
        client.getContractEvents({ address, abi: stateUpdateAbi, eventName: "StateUpdated", fromBlock: 0n })
      const settled = until("a batch has settled", updates, {
        holds: ({ length }) => length > 0,
        every: "2 seconds",
        within: "15 minutes"
      })
      yield* Effect.raceAllFirst([settled, ...running.map(Fiber.join)])
      assert.include(yield* team.run("lignum doctor"), "✓ the requests to L1")
    })
    yield* Effect.scoped(story)
    rmSync(folder, { recursive: true })
  }))
