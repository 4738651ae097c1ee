// @module-tag realtime
/** The commands of the pages for a rollup's team. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { writeFileSync } from "node:fs"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { blocksIn, textOf } from "../documents/pages.ts"
import { guideShell } from "../examples/guideShell.ts"
import { live } from "../../rollup/deploying.ts"
import { until } from "../../support/until.ts"

live("by docs/rollup/deployment.md and docs/rollup/sequencer.md, a team deploys and asks for its next header", (its) =>
  Effect.gen(function*() {
    const { at, configuration: { genesis }, configure, url } = its
    // No ledger runs yet: `post` answers the sequencer all the same.
    const [port, ledgerPort] = yield* freePorts(2)
    const ledger = { url: `http://127.0.0.1:${ledgerPort}` }
    configure({ validators: ["alice.json"], market: { highestBaseFee: "100 gwei" }, ledger })
    const deployment = textOf("docs/rollup/deployment.md").replaceAll("https://l1.example", url)
    const { commands: [create, certify, deploy, check], run } = yield* guideShell(deployment, at("."))
    yield* run(create)
    yield* run(deploy)
    yield* run(check)
    const { checkpoint } = JSON.parse(blocksIn(textOf("docs/rollup/ledger.md")).find(({ text }) => text.includes("\"certificate\"")).text)
    writeFileSync(at("checkpoint.json"), JSON.stringify({ checkpoint }))
    assert.strictEqual(JSON.parse((yield* run(certify)).stdout).certificate.signers, "1")

    const guide = textOf("docs/rollup/sequencer.md").replaceAll("8081", port).replace(/(?<=--json ').*(?=')/, JSON.stringify(genesis))
    const sequencer = yield* guideShell(guide, at("."))
    const [post, ask] = sequencer.commands
    yield* sequencer.start(post)
    assert.strictEqual(JSON.parse((yield* until("the sequencer answers", sequencer.run(ask), { every: "1 second" })).stdout).number, 1)
  }).pipe(Effect.scoped))
