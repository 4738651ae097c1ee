// @module-tag realtime
/** The guide for an existing chain. A second anvil is the chain, so there are no witnesses. Proofs are stand-ins that ask for them. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { join } from "node:path"
import { createTestClient, http } from "viem"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { commandsOf, textOf } from "../documents/pages.ts"
import { guideShell, temporaryFolder } from "../examples/guideShell.ts"
import { until } from "../../support/until.ts"

it.live("docs/rollup/validators.md leads to a checkpoint of a chain's finalized blocks", () =>
  Effect.gen(function*() {
    const [l1, chain] = yield* Effect.forEach([31_337, 7], (chainId) => Anvil.start({ port: 0, chainId }))
    const ports = yield* freePorts(6)
    const folder = yield* temporaryFolder
    const guide = textOf("docs/rollup/validators.md").replaceAll(/\b460([0-3])\b/g, (_, i) => ports[i]).replaceAll("9000", ports[4])
      .replaceAll("http://127.0.0.1:8545", l1.url).replaceAll("http://127.0.0.1:9545", chain.url).replace("\"ACCOUNT\"", `"'$account'"`)
    const mine = (blocks) => Effect.promise(() => createTestClient({ mode: "anvil", transport: http(chain.url) }).mine({ blocks, interval: 3 }))
    writeStandIn(join(folder, "rehearsal/stand-in"))
    yield* mine(100)

    const { commands, run, said, start } = yield* guideShell(guide, folder)
    const [copy, create, configure, fund, deploy, validate, post, init, prove, watch] = commands
    const fundAfter = Effect.fnUntraced(function*(printing) {
      const [, account] = /account is (0x\w{40})/.exec((yield* run(printing)).stdout)
      yield* run(`account=${account}\n${fund.trim()} --noproxy '*'`)
    })
    yield* run(`${copy}\n${create}`)
    yield* fundAfter(configure)
    assert.notInclude((yield* run(deploy)).stderr, "provers cannot find each other")
    yield* Effect.forEach([...commandsOf(validate), post], start)
    yield* fundAfter(init)
    const [register, node] = commandsOf(prove)
    yield* run(`cd prover\n${register}`)
    yield* start(`${node} --api-port ${ports[5]} --config prover/prover.json`)
    yield* until("the prover's node runs", () => said().includes("NodeRunning"))
    yield* mine(100)
    yield* until(
      "L1 has a checkpoint, and the validators miss their witnesses",
      () => /the newest checkpoint on L1 is of \w+ [1-9]/.test(said()) && said().includes("WitnessMissing")
    )
    assert.isAbove(JSON.parse((yield* run(`${watch.trim()} --json`)).stdout).rollup.settling.checkpointedBlock, 0)
    const located = JSON.parse((yield* run(`lignum locate 37 --l1 ${l1.url} --json`)).stdout)
    assert.include(located, { stage: "checkpointed", batch: 1, settledHeight: 36 })
    // anvil's newest 64 blocks are not final.
    for (const [, height] of said().matchAll(/has the blocks \d+ to (\d+)/g)) assert.isAtMost(Number(height), 200 - 64)
  }).pipe(Effect.scoped))
