// @module-tag realtime
/**
 * The guide for an existing chain. A second anvil is the chain, so there are no witnesses. Proofs are stand-ins that
 * ask for them.
 */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { join } from "node:path"
import { createTestClient, http, parseEther } from "viem"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { commandsOf, textOf } from "../documents/pages.ts"
import { guideShell, temporaryFolder } from "../examples/guideShell.ts"
import { until } from "../../support/until.ts"
import { blocksOf } from "../documents/guideBlocks.ts"

it.live("docs/rollup/deployment.md leads to a checked rollup, and a checkpoint of a chain's finalized blocks", () =>
  Effect.gen(function*() {
    const [l1, chain] = yield* Effect.forEach([31_337, 7], (chainId) => Anvil.start({ port: 0, chainId }))
    const ports = yield* freePorts(6)
    const folder = yield* temporaryFolder
    const guide = textOf("docs/rollup/deployment.md").replaceAll("https://l1.example", l1.url)
      .replaceAll("http://127.0.0.1:9545", chain.url).replace("prover.example:7720", `127.0.0.1:${ports[4]}`)
      .replace(
        "--governor SAFE",
        `--governor 0x${"5a".repeat(20)} --settle-within "10 minutes" --traffic "0 gas every 3 s"`
      )
    const anvilAt = ({ url }) => createTestClient({ mode: "anvil", transport: http(url) })
    const mine = (blocks) => Effect.promise(() => anvilAt(chain).mine({ blocks, interval: 3 }))
    writeStandIn(join(folder, "keys"))
    yield* mine(100)

    const { create, configure, deploy, check, validate } = blocksOf("docs/rollup/deployment.md", guide)
    const { run, said, start } = yield* guideShell(
      guide,
      folder
    )
    const fundAfter = Effect.fnUntraced(function*(printing) {
      const [, address] = /account is (0x\w{40})/.exec((yield* run(printing)).stdout)
      yield* Effect.promise(() => anvilAt(l1).setBalance({ address, value: parseEther("1000") }))
    })
    const names = ["alice", "bob", "carol", "dave"]
    const keyOf = (command, name) => name === "alice" ? command : command.replace("validator.key", `${name}.key`)
    yield* run(create)
    for (const [i, name] of names.entries()) {
      yield* run(
        keyOf(create, name).replace("https://alice.example", `http://127.0.0.1:${ports[i]}`).replace("alice", name)
      )
    }
    yield* fundAfter(configure)
    assert.notInclude((yield* run(deploy)).stderr, "provers cannot find each other")
    assert.match((yield* run(check)).stdout, /checks passed/)
    for (const [i, name] of names.entries()) {
      yield* start(`${keyOf(commandsOf(validate)[0], name)} --data ${name} --port ${ports[i]}`)
    }
    yield* start("lignum post --config rollup.json")
    const peer = `127.0.0.1:${ports[4]}`
    yield* fundAfter(
      `lignum init --join join.json --l1 ${l1.url} --l1-key-file prover.key --keys keys --gossip-listen ${peer}`
    )
    yield* run("lignum register")
    yield* start(`lignum node --api-port ${ports[5]}`)
    yield* until("the prover's node runs", () => said().includes("NodeRunning"))
    // Ten minutes of blocks fill a checkpoint's batches, wherever the first one begins.
    yield* mine(200)
    yield* until(
      "L1 has a checkpoint, and the validators miss their witnesses",
      () => /the newest checkpoint on L1 is of \w+ [1-9]/.test(said()) && said().includes("WitnessMissing")
    )
    assert.isAbove(
      JSON.parse((yield* run(`lignum watch --join join.json --l1 ${l1.url} --once --json`)).stdout).rollup.settling
        .checkpointedBlock,
      0
    )
    const located = JSON.parse((yield* run(`lignum locate 37 --l1 ${l1.url} --json`)).stdout)
    assert.include(located, { stage: "checkpointed", batch: 1, settledHeight: 36, isFinal: false })
    // anvil's newest 64 blocks are not final.
    for (const [, height] of said().matchAll(/has the blocks \d+ to (\d+)/g)) assert.isAtMost(Number(height), 300 - 64)
  }).pipe(Effect.scoped))
