// @module-tag realtime
import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { DevnetReport, isSound } from "../../src/devnet/Report.ts"
import { lastLine, lignum } from "../cli/lignum.ts"

describe("a devnet that merges proofs", () => {
  it("ST-3, RW-3: L1 verifies one proof for the blocks of an update, and pays every prover and merger", async () => {
    const flags = [
      "--proof-system",
      "ultrahonk",
      "--development-crs",
      // Both provers share the work of the one update.
      "--open-race",
      "--operators",
      "2",
      "--blocks-per-update",
      "2",
      "--until-updates",
      "1"
    ]
    // The provers also prove the blocks that arrive while they merge. Slow blocks keep that work small.
    const ended = await lignum(["devnet", ...flags, "--block-time", "40 seconds", "--json"]).ended
    assert.strictEqual(ended.code, 0, ended.stderr)
    const report = Schema.decodeUnknownSync(Schema.toCodecJson(DevnetReport))(lastLine(ended))
    assert.isTrue(isSound(report), JSON.stringify(report.invariants))
    const [update] = report.updates
    assert.strictEqual(update!.system, "ultrahonk")
    assert.strictEqual(update!.provers.length, 2)
    assert.strictEqual(update!.mergers.length, 1)
    for (const account of [...update!.provers, ...update!.mergers]) {
      assert.isAbove(Number(report.credits.find((each) => each.account === account)?.credited ?? 0n), 0)
    }
  })
})
