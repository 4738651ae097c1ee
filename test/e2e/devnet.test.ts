// @module-tag realtime
import { assert, describe, it } from "@effect/vitest"
import { onTestFinished } from "vitest"
import { lignum, loggedBy } from "../cli/lignum.ts"

describe("the devnet", () => {
  it("settles real proofs, and says in plain lines what happens; a second Ctrl-C ends it at once", async () => {
    // From the sources, as `npm start` runs it.
    const sizes = ["--operators", "1", "--workers", "1", "--block-time", "1 second", "--blocks-per-update", "1"]
    const run = lignum(["devnet", ...sizes, "--rpc-port", "0"], {}, undefined, "src/main.ts")
    onTestFinished(run.killAll)
    const expected = [
      /L1 is listening at http:\/\/127\.0\.0\.1:\d+/,
      /the node answers quotes at http:\/\/127\.0\.0\.1:\d+/,
      /block 1: \d transfers?, prover fees/,
      /checkpoint 2 is on L1, certified by [34] validators/,
      /prover-1 settled block.* on L1, in an update of [\d,]+ gas/
    ]
    for (const line of expected) await loggedBy(run, line)
    // The devnet cannot finish its report while L1 and the operator are frozen.
    onTestFinished(run.freezeChildren())
    run.interrupt()
    await loggedBy(run, /press Ctrl-C again/)
    run.interrupt()
    const { code, stdout } = await run.ended
    assert.deepStrictEqual([code, stdout], [130, ""])
  })
})
