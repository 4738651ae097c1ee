// @module-tag realtime
/** Whole nodes whose `lignum-sp1` buys from a STAND-IN for Succinct's network. No real service takes part. */
import { beforeAll, describe, expect, it } from "@effect/vitest"
import { Effect, Redacted } from "effect"
import fs from "node:fs"
import { join } from "node:path"
import { startProcess } from "../../../bench/rig/NodeProcess.ts"
import { sumOf } from "../../../src/domain/Amount.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { canBuildSp1 } from "../../support/rust.ts"
import { alarmsOf, buildEngines, newKey, openStage, startCounter, startService, warningsOf } from "./engines.ts"

const config = { proving: { workers: 4 }, buying: { dailyBudget: "1 ETH" }, settling: { redundancy: false } }
const chargedBy = (purchases) => sumOf(purchases.map(({ cost }) => BigInt(cost)))
const expectOnceEach = (purchases) => expect(new Set(purchases.map(({ values }) => values)).size).toBe(purchases.length)

describe.skipIf(!canBuildSp1())("nodes that buy their proofs", { timeout: 3_600_000 }, () => {
  beforeAll(buildEngines, 2 * 3_600_000)

  it.live("two nodes settle 50 batches with merges, and the service sells each proof once", () =>
    Effect.gen(function*() {
      const stage = yield* openStage()
      yield* startService(stage, "network")
      const rig = yield* startCounter(stage, 10)
      const nodes = [
        ...yield* rig.startNodes(1, { config }),
        ...yield* Effect.andThen(newKey(stage), rig.startNodes(1, { config }))
      ]
      yield* rig.acquainted
      yield* rig.addBlocks(50)
      yield* rig.settled(50, "30 minutes")

      const purchases = stage.events("purchase")
      const credits = yield* rig.credits
      expectOnceEach(purchases)
      expect(purchases.filter(({ expected, values }) => expected !== values)).toEqual([])
      expect(stage.events("unexecutable")).toEqual([])
      expect(credits.filter(({ kind }) => kind === "merge").length).toBe(50 - (yield* rig.updates).length)
      expect(new Set(credits.filter(({ kind }) => kind === "leaf").map(({ account }) => account)).size).toBe(2)
      const paid = credits.filter(({ kind }) => ["leaf", "merge", "submission"].includes(kind)).length
      console.log(`${purchases.length} proofs were bought, and L1 paid for ${paid}`)
      const counted = Effect.map(
        Effect.forEach(nodes, ({ state }) => state),
        (all) => sumOf(all.map(({ earnings }) => earnings.profit.proofs))
      )
      // A proof that became superfluous keeps its highest cost.
      yield* rig.until(
        "the profits have all costs",
        Effect.map(counted, (wei) => wei >= chargedBy(purchases)),
        "6 minutes"
      )
    }))

  it.live("each fault of the service raises an alarm with its cause, and the node goes on when it ends", () =>
    Effect.gen(function*() {
      const stage = yield* openStage()
      yield* startService(stage, "network")
      const rig = yield* startCounter(stage, 1)
      const [node] = yield* rig.startNodes(1, {
        config: { ...config, proving: { workers: 1 }, settling: { blocksPerUpdate: 1 } }
      })
      const faults = {
        "refuse-request_proof": /refuses to take the request: the requester is not on the list/,
        "no-bids": /no prover bids at 0.505 PROVE for a billion prover gas. Raise SP1_MAX_PRICE/,
        empty: /the account 0x\w+ has 0 PROVE on the network/,
        outage: /fails to tell its prices: no healthy upstream/
      }
      for (const [i, [fault, cause]] of Object.entries(faults).entries()) {
        stage.set(fault)
        yield* rig.addBlocks(1)
        yield* rig.until(`the alarm of ${fault}`, Effect.map(alarmsOf(node), (all) => all.length > 0))
        expect((yield* alarmsOf(node)).map(({ message }) => message)).toEqual([expect.stringMatching(cause)])
        stage.clear(fault)
        yield* rig.settled(i + 1)
        expect(yield* alarmsOf(node)).toEqual([])
      }
      const purchases = stage.events("purchase")
      expectOnceEach(purchases)
      yield* rig.until(
        "the profit has the costs",
        Effect.map(node.state, ({ earnings }) => earnings.profit.proofs === chargedBy(purchases))
      )
    }))

  it.live(
    "a second host finishes the order of a killed one, a false proof is not stored, and the budget holds",
    () =>
      Effect.gen(function*() {
        const stage = yield* openStage()
        yield* startService(stage, "network")
        const rig = yield* startCounter(stage, 2)
        const budget = 15n * 10n ** 14n
        const cluster = { name: "control", roles: ["control"] }
        const own = { ...config, cluster, buying: { dailyBudget: `${budget} wei` }, settling: { blocksPerUpdate: 2 } }
        const [node] = yield* rig.startNodes(1, { database: "postgres", config: own })
        fs.writeFileSync(stage.at("database.url"), Redacted.value(node.database), { mode: 0o600 })
        const startHost = (name) => {
          const flags = [
            "--role",
            "prover",
            "--database-file",
            stage.at("database.url"),
            "--keys",
            stage.keys,
            "--allow-port",
            process.env.STAND_IN_FILES,
            "--name",
            name,
            "--listen",
            "127.0.0.1:0"
          ]
          return startProcess({
            name,
            flags,
            main: join(packageRoot, "src/main.ts"),
            nodeFlags: [],
            logFile: stage.at(`${name}.log`)
          })
        }

        stage.set("hold-request_proof")
        const first = yield* startHost("first")
        yield* rig.addBlocks(1)
        yield* stage.seen("purchase", 1)
        yield* first.stop("SIGKILL")
        stage.clear("hold-request_proof")
        const second = yield* startHost("second")
        yield* rig.until("block 1 is proven", Effect.map(node.state, ({ chain }) => chain.provenTo.number === 1))
        expect(stage.events("request").length).toBe(1)

        stage.set("false-proof")
        yield* rig.addBlocks(1)
        yield* rig.settled(2)
        expect(warningsOf(second)).toEqual([
          expect.stringMatching(/its proof is false/)
        ])
        expect(stage.events("purchase").length).toBe(5)

        yield* rig.addBlocks(40)
        const isSpent = Effect.map(alarmsOf(node), (all) => all.some(({ code }) => code === "ProofBudgetSpent"))
        yield* Effect.andThen(rig.until("the budget is spent", isSpent, "10 minutes"), Effect.sleep("30 seconds"))
        expect(chargedBy(stage.events("purchase"))).toBeLessThanOrEqual(budget)
        expectOnceEach(stage.events("purchase"))
      }),
    { tags: ["postgres"] }
  )
})
