// @module-tag realtime
/**
 * "Restart the ledger" of docs/rollup/recovery.md, with real CometBFT, contracts and commands. Proofs are stand-ins.
 */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { rmSync } from "node:fs"
import { decide, sum } from "../../../bench/chain/changes.ts"
import { four } from "../../../bench/chain/Comet.ts"
import { Network, portsNeeded } from "../../../bench/chain/Network.ts"
import { until } from "../../../bench/chain/Programs.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { hasGo } from "../../support/go.ts"

const restartLedger = async (network, height) => {
  const { comet, contracts, programs } = network
  await decide(network, "switch-off", Object.keys(contracts.join.proofSystems)[0])
  const batch = await contracts.head() + 1
  await programs.kill(...four.map((i) => `validator${i}`))
  for (const i of four) network.startValidator(i, "--restart-at", `${batch}:${height}`)
  await until("a checkpoint of the new chain", async () => await contracts.head() >= batch)
  await decide(network, "upgrade", "--resume-at", String(batch))
  await contracts.passTime(contracts.join.rollup.parameters.successionDelay)
  const { contract } = JSON.parse(programs.read("upgrade.json")).decision
  await programs.run([...sum, "--yes", contract])
  await programs.kill("prover")
  const resumed = await contracts.tip()
  assert.isAtLeast(resumed, batch)
  network.startProver()
  await until("later batches to settle", async () => await contracts.tip() > resumed)
  const [settled] = await network.batches(1, await contracts.tip())
  assert.strictEqual(settled.header.stateRoot, await comet.appHashAfter(settled.height))
  return settled
}

it.skipIf(!hasGo)("a chain settles again after a new genesis, and stops when it drops a settled block", async () => {
  const network = new Network(await Effect.runPromise(freePorts(portsNeeded)))
  const { comet, programs } = network
  try {
    await network.start()
    await programs.kill("post1")
    await until("the first update", () => network.contracts.tip())

    const next = await comet.halt() + 1
    await comet.restartFromGenesis(next)
    await comet.send(4)
    await network.alarm("validator0", "SourceRestarted", `block ${next} has no parent`)
    await network.alarm("post0", "ValidatorFailing", "restarted from a new genesis")
    const { height } = await restartLedger(network, next)

    await comet.restartFromGenesis(height)
    await network.alarm("validator0", "SourceForked", "which L1 has settled")
  } finally {
    await network.stop()
  }
  rmSync(programs.folder, { recursive: true, maxRetries: 5 })
}, 2_400_000)
