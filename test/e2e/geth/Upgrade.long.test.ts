// @module-tag realtime
/**
 * A rollup that version 0.10.0 has deployed gets the present contracts while three nodes work. Proofs are stand-ins.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { writeFileSync } from "node:fs"
import { toHex } from "viem"
import { rigValidator, startRig } from "../../../bench/rig/Rig.ts"
import { rewardVaultAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { conditions } from "../../../src/domain/Condition.ts"
import { creditKinds } from "../../../src/domain/contracts/Rewards.ts"
import { commandsIn } from "../../rollup/deciding.ts"
import { hasGo } from "../../support/go.ts"
import { checkoutOf, hasRevision } from "../promises/checkout.ts"
import { startGeth } from "./Geth.ts"

const released = "fc5d78a4"
const size = 4
const rollup = {
  market: { highestBaseFee: "100 gwei", ledRuns: true, leadTime: "10 minutes", verifierGas: { update: 20_000 } },
  // The merge shares of a run do not divide by three.
  price: { floor: "1000001 wei", ceiling: "4000004 wei" },
  checkpointInterval: size,
  settling: { blocksPerUpdate: size, maxBlocks: size },
  parameters: { bond: "1 ETH", bonusCap: "1000 gwei", successionDelay: "100 seconds" }
}
const config = { settling: { redundancy: false, profitableOnly: false, maxLoss: "100 ETH", patience: "15 minutes" } }

it.live.skipIf(!hasGo || !hasRevision(released))(
  "ST-10: every auditor agrees with L1 before and after",
  () =>
    Effect.gen(function*() {
      const geth = yield* startGeth("Amsterdam")
      const rig = yield* startRig({ l1: geth, prover: { merges: true }, rollup, deployer: yield* checkoutOf(released) })
      const { checking, ok, pass } = commandsIn({ ...rig.rollup, url: geth.url })
      const check = Effect.promise(() => ok([...checking(), "--keys", rig.keys]))
      writeFileSync(rig.rollup.at("0.key"), toHex(rigValidator.secretKey))
      const nodes = yield* rig.startNodes(3, { config })

      /** Settles runs until each node has sent one, and has audited it. Returns the merge credits of each update. */
      const letEachSettle = Effect.gen(function*() {
        const fromBlock = yield* Effect.promise(() => geth.client.getBlockNumber())
        const filter = { abi: rewardVaultAbi, eventName: "Credited", fromBlock }
        const credited = (kind) =>
          Effect.promise(async () =>
            (await geth.client.getContractEvents(filter)).filter(({ args }) => creditKinds[args.kind] === kind)
          )
        const submitters = Effect.map(credited("refund"), (all) => new Set(all.map(({ args }) => args.account)).size)
        for (let run = 0; (yield* submitters) < nodes.length; run++) {
          assert.isBelow(run, 9, "each node leads a run")
          const { number } = (yield* rig.addBlocks(size)).at(-1)
          const isSettled = Effect.map(
            credited("refund"),
            (all) => all.some(({ args }) => Number(args.number) === number)
          )
          yield* rig.until(`L1 has block ${number}`, isSettled)
        }
        const newest = Number(yield* Effect.promise(() => geth.client.getBlockNumber()))
        for (const { name, state } of nodes) {
          const agrees = Effect.map(state, ({ earnings }) => earnings?.audit.agrees && earnings.audit.l1Block >= newest)
          yield* rig.until(`the auditor of ${name} agrees`, agrees)
        }
        const byUpdate = Map.groupBy(yield* credited("merge"), ({ transactionHash }) => transactionHash)
        return [...byUpdate.values()].map(({ length }) => length)
      })

      assert.match(yield* check, /✓ their code: .*sixth revision/)
      assert.sameMembers([...new Set(yield* letEachSettle)], [size - 1])

      const { deciding, shown } = yield* Effect.promise(() => pass("upgrade"))
      assert.include(shown, "PROVERS MUST UPDATE LIGNUM")
      yield* Effect.sleep("102 seconds")
      yield* Effect.promise(() => ok(deciding))
      assert.include(yield* letEachSettle, 1)
      assert.notInclude(yield* check, "revision")

      const lines = nodes.flatMap(({ log }) => log)
      const alarms = lines.filter(({ code = "", level }) => level === "ERROR" || code in conditions)
      assert.deepStrictEqual(alarms.filter(({ code }) => code !== "SuccessorNamed"), [])
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
)
