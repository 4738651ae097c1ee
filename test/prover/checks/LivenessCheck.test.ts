// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Console, Effect, FileSystem } from "effect"
import { createTestClient, http, parseEther, parseGwei } from "viem"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { report } from "../../../src/cli/check/Findings.ts"
import { livenessCheck } from "../../../src/prover/checks/LivenessCheck.ts"
import { readNodeConfig } from "../../../src/prover/node/NodeConfig.ts"
import { lignumHere } from "../../cli/lignum.ts"
import { leastJoin } from "../node/configurations.ts"

it.live("`doctor` warns of a base fee that is too high for the limits, and does not fail", () =>
  Effect.gen(function*() {
    const fs = yield* FileSystem.FileSystem
    const folder = yield* fs.makeTempDirectoryScoped()
    yield* fs.writeFileString(`${folder}/join.json`, JSON.stringify(leastJoin))
    const { url } = yield* Anvil.start({ port: 0, chainId: leastJoin.chainId })
    const chain = createTestClient({ mode: "anvil", transport: http(url) })
    yield* Effect.promise(() => chain.setNextBlockBaseFeePerGas({ baseFeePerGas: parseGwei("2") }))
    yield* Effect.promise(() => chain.mine({ blocks: 1 }))

    const [join, file, key] = ["join.json", "prover.json", "l1.key"].map((name) => `${folder}/${name}`)
    yield* Effect.promise(() =>
      lignumHere(["init", "--join", join, "--config", file, "--l1-key-file", key, "--l1", url])
    )
    const config = yield* readNodeConfig(file)

    // `report` fails if a check does.
    const printed = Effect.fnUntraced(function*(limits, json = false) {
      const check = livenessCheck({ ...config, settling: { ...config.settling, ...limits } }, leastJoin)
      const lines = []
      yield* report("", [{ subject: "L1", look: Effect.void }, check], json).pipe(
        Effect.provideService(Console.Console, { ...console, log: (line) => lines.push(line) })
      )
      return lines.at(-1)
    })
    expect(yield* printed({})).toMatch(/^▲ 2 of 2 checks passed\. WARNING about the highest gas price\.\n/)
    expect(yield* printed({})).toMatch(/^▲ the highest gas price: the node cannot keep up at .* of 2 gwei: /m)
    expect(yield* printed({})).toMatch(/\n +Raise settling\.dailyBudget: .* needs about [\d.]+ ETH\.$/)
    expect(JSON.parse(yield* printed({}, true)).checks[1]).toMatchObject({ result: "ok", severity: "warning" })
    const dailyBudget = parseEther("100")
    expect(yield* printed({ dailyBudget, maxFeePerGas: parseGwei("1") })).toMatch(/Raise settling\.maxFeePerGas\.$/)
    expect(yield* printed({ dailyBudget })).toMatch(/^✓ the highest gas price/m)
  }).pipe(Effect.provide(NodeServices.layer)))
