// @module-tag realtime
/** The commands of the pages for a rollup's team. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { createTestClient, http, parseEther } from "viem"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { blocksIn, textOf } from "../documents/pages.ts"
import { guideShell, temporaryFolder } from "../examples/guideShell.ts"
import { live } from "../../rollup/deploying.ts"
import { until } from "../../support/until.ts"

const anvilAt = ({ url }) => createTestClient({ mode: "anvil", transport: http(url) })

it.live("by docs/rollup/deployment.md, a team deploys a governed rollup for an L2, and checks it", () =>
  Effect.gen(function*() {
    const [l1, l2] = yield* Effect.forEach([31_337, 7], (chainId) => Anvil.start({ port: 0, chainId }))
    const folder = yield* temporaryFolder
    writeStandIn(join(folder, "keys"))
    yield* Effect.promise(() => anvilAt(l2).mine({ blocks: 100, interval: 3 }))
    const guide = textOf("docs/rollup/deployment.md").replaceAll("https://l1.example", l1.url)
      .replaceAll("http://127.0.0.1:9545", l2.url).replace("--governor SAFE", `--governor 0x${"5a".repeat(20)}`)
    const { commands: [create, configure, deploy, check], run } = yield* guideShell(guide, folder)
    yield* run(create)
    for (const name of ["bob", "carol", "dave"]) yield* run(create.replaceAll("alice", name).replace("validator.key", `${name}.key`))
    const [, address] = /account is (0x\w{40})/.exec((yield* run(configure)).stdout)
    yield* Effect.promise(() => anvilAt(l1).setBalance({ address, value: parseEther("1000") }))
    yield* run(deploy)
    assert.match((yield* run(check)).stdout, /checks passed/)
  }).pipe(Effect.scoped))

live("by docs/rollup/sequencer.md, a team asks for its next header, and has a checkpoint signed", (its) =>
  Effect.gen(function*() {
    const { at, configuration: { genesis }, configure } = its
    // No ledger runs yet: `post` answers the sequencer all the same.
    const [port, ledgerPort] = yield* freePorts(2)
    configure({ validators: ["alice.json"], market: { highestBaseFee: "100 gwei" }, ledger: { url: `http://127.0.0.1:${ledgerPort}` } })
    const guide = textOf("docs/rollup/sequencer.md").replaceAll("8081", port).replace(/(?<=--json ').*(?=')/, JSON.stringify(genesis))
    const { commands: [post, ask, certify], run, start } = yield* guideShell(guide, at("."))
    yield* run("lignum validator create --key-file validator.key > alice.json\nlignum deploy --config rollup.json")

    yield* start(post)
    assert.strictEqual(JSON.parse((yield* until("the sequencer answers", run(ask), { every: "1 second" })).stdout).number, 1)
    const { checkpoint } = JSON.parse(blocksIn(textOf("docs/rollup/ledger.md")).find(({ text }) => text.includes("\"certificate\"")).text)
    writeFileSync(at("checkpoint.json"), JSON.stringify({ checkpoint }))
    assert.strictEqual(JSON.parse((yield* run(certify)).stdout).certificate.signers, "1")
  }).pipe(Effect.scoped))
