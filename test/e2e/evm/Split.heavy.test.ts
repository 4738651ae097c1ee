// @module-tag realtime
/** Validators whose nodes count one block differently. The chain and the proofs are STAND-INS, and L1 is anvil. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { renameSync, writeFileSync } from "node:fs"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { postRollup } from "../../../src/rollup/index.ts"
import { lastLine, lignumHere } from "../../cli/lignum.ts"
import { until } from "../../support/until.ts"
import { temporaryFolder } from "../examples/guideShell.ts"
import { startReleasedNode } from "../promises/released.ts"
import { startValidators } from "./signedBatches.ts"

const within = "3 minutes"
const textAt = (url) => Effect.promise(async () => (await fetch(url)).text())

/** What geth and anvil count for one hash, and 9 MiB of calls that end in SELFDESTRUCT. */
const counts = { geth: { SHA256: "172", BULK_CALLS: "0" }, reth: { SHA256: "0", BULK_CALLS: "403050" } }

it.live("the command in the poster's alarm settles every block after a split of two and two", () =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const grow = (final, usageOf) => {
      for (const client of Object.keys(counts)) {
        writeFileSync(`${folder}/next`, JSON.stringify({ final, usage: usageOf(client) }))
        renameSync(`${folder}/next`, `${folder}/${client}`)
      }
    }
    const nodeOf = (client) =>
      `"${process.execPath}" "${packageRoot}/test/rollup/validator/chain.mjs" "${folder}/${client}"`
    grow(102, () => counts.geth)
    const stage = yield* startValidators({
      nodes: ["geth", "geth", "reth", "reth"].map(nodeOf),
      rollup: { source: { kind: "command", height: 100 }, blockGas: 30_000_000, blockTime: "6 seconds" },
      schedule: { surcharges: { SHA256: 2, BULK_CALLS: 33 } }
    })
    const config = stage.at("rollup.json")
    const post = yield* postRollup(config, { host: "127.0.0.1", port: 0 })
    const settled = (last) =>
      until(`batch ${last} on L1`, post.view.present, { holds: ({ tip }) => tip.number >= last, within })
    yield* startReleasedNode(stage, packageRoot)
    yield* settled(2)

    grow(106, (client) => counts[client])
    const printed = /`lignum (terms change [^`]+)`/
    const status = yield* until("the alarm", textAt(`${post.url}/status`), {
      holds: (text) => printed.test(text),
      within
    })
    const command = [...printed.exec(status)[1].split(" "), "--config", config]
    expect(yield* Effect.promise(() => lignumHere(command))).toMatchObject({ code: 0 })

    yield* settled(6)
    for (const url of stage.urls)
      expect(JSON.parse(yield* textAt(`${url}/batches?from=6`))).toMatchObject([{ height: 106 }])
    expect(yield* textAt(`${post.url}/status`)).not.toContain("QuorumMissing")

    const again = ["terms", "change", "--schedule", "capped", "--in", "2 hours", "--config", config, "--json"]
    expect(lastLine(yield* Effect.promise(() => lignumHere(again))).change.schedule).toEqual({
      SHA256: 2,
      BULK_CALLS: 3
    })
  }).pipe(Effect.provide([NodeServices.layer, Logger.layer([])])))
