// @module-tag realtime
/** The commands of the page for a team with its own sequencer. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { writeFileSync } from "node:fs"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { blocksIn, textOf } from "../documents/pages.ts"
import { guideShell } from "../examples/guideShell.ts"
import { live } from "../../rollup/deploying.ts"
import { until } from "../../support/until.ts"
import { blocksOf } from "../documents/guideBlocks.ts"

live(
  "by docs/rollup/sequencer.md, a team asks for its next header, and has a checkpoint signed",
  (its) =>
    Effect.gen(function*() {
      const { at, configuration: { genesis }, configure } = its
      // No ledger runs yet: `post` answers the sequencer all the same.
      const [port, ledgerPort] = yield* freePorts(2)
      configure({
        validators: ["alice.json"],
        market: { highestBaseFee: "100 gwei" },
        ledger: { url: `http://127.0.0.1:${ledgerPort}` }
      })
      const guide = textOf("docs/rollup/sequencer.md").replaceAll("8081", port).replace(
        /(?<=--json ').*(?=')/,
        JSON.stringify(genesis)
      )
      const { restore, post, ask, certify } = blocksOf("docs/rollup/sequencer.md", guide)
      const { run, start } = yield* guideShell(guide, at("."))
      yield* run("lignum validator create --key-file validator.key > alice.json\nlignum deploy --config rollup.json")

      yield* start(post)
      assert.strictEqual(
        JSON.parse((yield* until("the sequencer answers", run(ask), { every: "1 second" })).stdout).number,
        1
      )
      const { checkpoint } = JSON.parse(
        blocksIn(textOf("docs/rollup/ledger.md")).find(({ text }) => text.includes("\"certificate\"")).text
      )
      writeFileSync(at("checkpoint.json"), JSON.stringify({ checkpoint }))
      assert.strictEqual(JSON.parse((yield* run(certify)).stdout).certificate.signers, "1")

      // `Sequencer.slow.test.ts` starts a sequencer from a real copy.
      yield* run(`mkdir backups\necho copy > ${/backups\/\S+/.exec(restore)[0]}`)
      yield* run(restore)
      assert.strictEqual((yield* run("cat ledger.db")).stdout, "copy\n")
    }).pipe(Effect.scoped)
)
