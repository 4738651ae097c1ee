// @module-tag realtime
import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { DevnetReport, isSound } from "../../src/devnet/Report.ts"
import { Quote } from "../../src/domain/fees/Quote.ts"
import { seededRandom } from "../../src/devnet/ledger/SeededRandom.ts"
import { type Ended, lastLine, lignum, lignumHere, writtenBy } from "../cli/lignum.ts"

const reportOf = (ended: Ended): DevnetReport => {
  assert.strictEqual(ended.code, 0, ended.stderr)
  return Schema.decodeUnknownSync(Schema.toCodecJson(DevnetReport))(lastLine(ended))
}

const assertSound = (report: DevnetReport) => {
  assert.isTrue(isSound(report), JSON.stringify(report.invariants))
  for (const [i, update] of report.updates.entries()) {
    assert.strictEqual(
      update.from,
      i === 0 ? 0 : report.updates[i - 1]!.to,
      "updates follow each other without a gap or an overlap"
    )
    assert.strictEqual(update.blocks, update.to - update.from)
    assert.isAtLeast(update.continuedBy, update.to)
    assert.strictEqual(update.endIsCheckpoint, update.continuedBy === update.to)
  }
}

/**
 * Asks a devnet for quotes at the address in its data folder until they are for a newer block, and stops it by Ctrl-C.
 * Returns its report.
 */
const askedAndStopped = async (devnet: ReadonlyArray<string>, data: string): Promise<DevnetReport> => {
  const file = join(data, "rpc.json")
  const run = lignum(devnet)
  try {
    await writtenBy(run, file)
    const { url } = JSON.parse(readFileSync(file, "utf8")) as { readonly url: string }
    const ask = async () => {
      const answer = await lignumHere(["quote", "--rpc", url, "--prover-gas", "11000", "--json"])
      assert.strictEqual(answer.code, 0, answer.stderr)
      return Schema.decodeUnknownSync(Schema.toCodecJson(Quote))(lastLine(answer))
    }
    let quote = await ask()
    const first = quote.block
    while (quote.block <= first) quote = await ask()
    assert.strictEqual(quote.fee, 11_000n * quote.price)
    assert.isAbove(Number(quote.parts.settlement?.share ?? 0n), 0)
    assert.strictEqual(quote.total, quote.fee + quote.parts.settlement!.share)
    assert.isTrue(quote.maxProverFee > quote.fee)
    run.interrupt()
    const report = reportOf(await run.ended)
    assertSound(report)
    assert.isFalse(existsSync(file), "the address is gone")
    return report
  } finally {
    run.killAll()
  }
}

describe("the devnet", () => {
  // `npm run -s kills` kills it more often.
  it("ST-2, RW-5, ND-3: settles on after kill -9 at random moments; nothing is proven, settled or paid twice", async () => {
    const data = mkdtempSync(join(tmpdir(), "lignum-kill-"))
    const random = seededRandom("kill", process.env.LIGNUM_TEST_SEED ?? "1")
    // Checkpoints have even numbers, so every other update ends at one.
    const devnet = [
      "devnet",
      "--data",
      data,
      "--operators",
      "1",
      "--workers",
      "1",
      "--block-time",
      "8 seconds",
      "--blocks-per-update",
      "1",
      "--json"
    ]
    const untilUpdates = async (count: number) => {
      const report = reportOf(await lignum([...devnet, "--until-updates", String(count)]).ended)
      assertSound(report)
      return report
    }
    try {
      for (let kill = 0; kill < Number(process.env.LIGNUM_TEST_KILLS ?? 1); kill++) {
        const run = lignum(devnet)
        await sleep(1_500 + random.integer(12_000))
        run.killAll()
        const { code, stderr } = await run.ended
        assert.isNull(code, `it ended by itself before kill ${kill}: ${stderr}`)
      }
      let report = await untilUpdates(3)
      // Where an update ends depends on the machine's speed: it goes on until one ended at a checkpoint and one
      // elsewhere.
      while (new Set(report.updates.map(({ endIsCheckpoint }) => endIsCheckpoint)).size < 2)
        report = await untilUpdates(report.updates.length + 1)
      assert.isAtLeast(report.checkpoints, 2)
      assert.isAtLeast(report.blocksProven, report.updates.at(-1)!.to)
      assert.isAbove(report.credits.length, 0)
      const { parameters, price } = JSON.parse(readFileSync(join(data, "join.json"), "utf8")).rollup
      assert.deepStrictEqual([parameters.market.refundMaxBaseFee, price.backlogStep], ["100000000000", "0"])
      assert.isAbove(parameters.market.leadTime, 0, "it has led runs")

      const slower = devnet.map((word) => word === "8 seconds" ? "10 seconds" : word)
      const again = await askedAndStopped([...slower, "--rpc-port", "0", "--proving-cost", "0"], data)
      assert.deepStrictEqual(again.updates.slice(0, report.updates.length), report.updates, "everything is as it was")
    } finally {
      rmSync(data, { recursive: true, force: true })
    }
  })
})
