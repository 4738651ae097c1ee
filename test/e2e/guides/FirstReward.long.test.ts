// @module-tag realtime
/** The first program of the library's page, with that page's steps, beside a prover that keeps up with the devnet. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { copyFileSync, readFileSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { until } from "../../support/until.ts"
import { textOf } from "../documents/pages.ts"
import { guideShell, temporaryFolder } from "../examples/guideShell.ts"

it.live("the library's first program earns within five updates, although it has a rival", () =>
  Effect.gen(function*() {
    const [, steps, program] = /## Embed a node([^]*?)```ts\n([^]*?)```/.exec(textOf("docs/start/library.md"))
    const folder = yield* temporaryFolder
    const at = (name) => join(folder, name)
    const devnet = yield* guideShell("", folder)
    const reader = yield* guideShell("", folder)
    // With faster blocks, a busy machine lets the rival fall behind, and it then leaves work to anyone.
    yield* devnet.start(`lignum devnet --data devnet --operators 1 --block-time "18 seconds"`)
    yield* until("a checkpoint is on L1", () => /checkpoint \d+ is on L1/.test(devnet.said()))

    const [, key] = /(0x\w{64})\s+free/.exec(readFileSync(at("devnet/accounts.txt"), "utf8"))
    writeFileSync(at("l1.key"), key, { mode: 0o600 })
    writeFileSync(at("prover.mts"), program)
    copyFileSync(at("devnet/join.json"), at("join.json"))
    symlinkSync(join(packageRoot, "node_modules"), at("node_modules"))
    for (const [, command] of steps.matchAll(/`(lignum [^`]+)`/g)) yield* reader.run(command)
    yield* reader.start("node prover.mts")
    yield* until("the node runs", () => reader.said().includes("NodeRunning"))

    const updates = () => devnet.said().match(/settled blocks?/g)?.length ?? 0
    const lastUpdate = updates() + 5
    const reward = /has earned [1-9]\d* wei/
    const isDecided = () => reward.test(reader.said()) || updates() >= lastUpdate
    yield* until("a reward, or five updates", isDecided, { within: "15 minutes" })
    expect(reader.said()).toMatch(reward)
  }).pipe(Effect.provide(NodeServices.layer)))
