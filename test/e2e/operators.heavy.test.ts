// @module-tag realtime
/** Several operators, each in a process of its own, that reach each other through sockets alone. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import type { EarningsSection, NodeState } from "../../src/prover/api/NodeState.ts"
import { DevnetReport, isSound } from "../../src/devnet/Report.ts"
import { BlockNumber } from "../../src/domain/Amount.ts"
import type { Address } from "../../src/domain/Hash.ts"
import { seededRandom } from "../../src/devnet/ledger/SeededRandom.ts"
import { apiFile, rpcFile } from "../../src/prover/node/NodeFiles.ts"
import { layerSqlite } from "../../src/platform/sql/Sqlite.ts"
import * as SqliteDatabase from "../../src/prover/store/SqliteDatabase.ts"
import * as SqlStore from "../../src/prover/store/SqlStore.ts"
import { Store } from "../../src/prover/store/Store.ts"
import { lastLine, lignum, type Running } from "../cli/lignum.ts"
import { readEvents, type ServerEvent } from "../prover/api/http.ts"
import { chromiumProgram } from "../support/Chromium.ts"
import { checkLivePage } from "../prover/api/page/livePage.ts"
import { connect, soon } from "./connect.ts"

/** Who proved which block. */
const leaf = (prover: Address, block: number) => `block ${block} by ${prover}`

/** The proofs that a node had kept when it stopped. It keeps none that it did not verify. */
const keptBy = (folder: string) =>
  Effect.flatMap(Store, (store) => store.proofsBeyond(BlockNumber.make(0))).pipe(
    Effect.provide(
      SqlStore.layer.pipe(Layer.provide(SqliteDatabase.layer), Layer.provide(layerSqlite(join(folder, "node.db"))))
    ),
    Effect.map((proofs) =>
      new Set(
        proofs.flatMap(({ statement: { from, leaves } }) =>
          leaves.map(({ prover }, i) => leaf(prover, from.number + 1 + i))
        )
      )
    )
  )

const exists = (pid: number): boolean => {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}

// `npm run -s kills` kills more of them.
describe("three operators in processes of their own", () => {
  it.live("OC-1, ND-1: each is paid, proofs are verified before use, and a killed operator comes back while the others keep settling", () =>
    Effect.gen(function*() {
      const data = yield* Effect.acquireRelease(
        Effect.sync(() => mkdtempSync(join(tmpdir(), "lignum-operators-"))),
        (path) => Effect.sync(() => rmSync(path, { recursive: true, force: true }))
      )
      const folders = [1, 2, 3].map((i) => join(data, `prover-${i}`))
      const random = seededRandom("operators", process.env.LIGNUM_TEST_SEED ?? "1")
      const start = (...more: ReadonlyArray<string>) =>
        Effect.acquireRelease(
          Effect.sync(() =>
            lignum([
              "devnet",
              "--data",
              data,
              // Each update of the open race can have blocks of several provers.
              "--open-race",
              "--operators",
              "3",
              "--block-time",
              "9 seconds",
              "--blocks-per-update",
              "2",
              "--json",
              ...more
            ])
          ),
          (running) => Effect.sync(running.killAll)
        )
      const reportOf = Effect.fnUntraced(function*(running: Running) {
        const ended = yield* Effect.promise(() => running.ended)
        assert.strictEqual(ended.code, 0, ended.stderr)
        const report = Schema.decodeUnknownSync(Schema.toCodecJson(DevnetReport))(lastLine(ended))
        assert.isTrue(isSound(report), JSON.stringify(report.invariants))
        return report
      })
      const devnet = yield* start()
      const nodes = yield* Effect.forEach(folders, connect)
      const pids: Array<number> = []

      let settled = yield* nodes[0]!.hasSeen(1)
      assert.notInclude(devnet.seen(), "PeersUnreachable", "nodes that start together wait for each other")
      for (let kill = 0; kill < Number(process.env.LIGNUM_TEST_KILLS ?? 1); kill++) {
        const [victim] = nodes.splice(random.integer(nodes.length), 1)
        yield* Effect.sleep(random.integer(8_000))
        const pid = yield* victim!.pid
        process.kill(pid, "SIGKILL")
        settled = yield* nodes[0]!.hasSeen(settled + 1)
        const again = yield* Effect.repeat(victim!.pid, { schedule: soon, until: (one) => one !== pid })
        assert.isAtLeast(yield* victim!.hasSeen(settled), settled, "it has caught up")
        assert.isFalse(exists(pid))
        nodes.push(victim!)
        pids.push(again)
      }
      pids.push(...yield* Effect.forEach(nodes, ({ pid }) => pid))

      // How soon the slowest of them is paid depends on the machine.
      yield* Effect.forEach(nodes, ({ isPaid }) => isPaid, { concurrency: 3 })

      // Pages and programs follow an operator over HTTP. They miss nothing when the connection breaks.
      const events = `${readFileSync(join(folders[0]!, apiFile), "utf8").trim()}/api/v1/events`
      const isPaid = ({ data, event }: ServerEvent) =>
        event === "state" && Number((data as typeof NodeState.Encoded).earnings?.credited ?? 0) > 0 ||
        event === "earnings" && Number((data as typeof EarningsSection.Encoded).credited) > 0
      const seen = yield* Effect.promise(() => readEvents(events, (all) => all.length >= 10 && all.some(isPaid)))
      const resumed = yield* Effect.promise(() =>
        readEvents(events, (all) => all.length === seen.length - 5, seen[4]!.id)
      )
      assert.deepStrictEqual(resumed, seen.slice(5))
      if (chromiumProgram() !== undefined) yield* Effect.promise(() => checkLivePage(folders))
      devnet.interrupt()
      let report = yield* reportOf(devnet)
      for (const pid of pids) assert.isFalse(exists(pid), "nothing is left behind")
      for (const folder of folders)
        assert.isFalse(existsSync(join(folder, rpcFile)), "where nobody listens, no address stands")

      // So does which blocks they prove: they go on until each has proven some, and an update has blocks of several.
      const share = ({ operators, updates }: DevnetReport) =>
        operators.every(({ credited, leaves }) => leaves > 0 && credited > 0n) &&
        updates.some(({ provers }) => new Set(provers).size > 1)
      while (!share(report))
        report = yield* reportOf(yield* start("--until-updates", String(report.updates.length + 3)))
      const kept = new Map(
        yield* Effect.forEach(
          report.operators,
          ({ account, name }) => Effect.map(keptBy(join(data, name)), (leaves) => [account, leaves] as const)
        )
      )
      for (const { from, provers, submitter } of report.updates) {
        for (const [i, prover] of provers.entries()) {
          const used = leaf(prover, from + 1 + i)
          assert.isTrue(kept.get(submitter)!.has(used), `${submitter} settled ${used}, which it had not verified`)
          assert.isTrue(kept.get(prover)!.has(used))
        }
      }
      for (const [account, leaves] of kept)
        assert.isTrue([...leaves].some((one) => !one.endsWith(account)), `${account} has verified no proof of another`)
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
})
