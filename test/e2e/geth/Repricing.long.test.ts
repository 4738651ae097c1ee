// @module-tag realtime
/** Real geth switches to the Amsterdam rules under a deployed rollup. `rollup/refunded.ts` names the stand-ins. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { setTimeout as sleep } from "node:timers/promises"
import { hasGo } from "../../support/go.ts"
import { commandsIn } from "../../rollup/deciding.ts"
import { genesis, settingOn } from "../../rollup/deploying.ts"
import { accounts, assertCovered, startSettling, usual, writeBlindKeys } from "../../rollup/refunded.ts"
import { startGeth } from "./Geth.ts"

const outliveRepricing = async (geth, its) => {
  const { checking, deploying, json, ok, pass, proposing } = commandsIn(its)
  const now = async () => (await geth.client.getBlock()).timestamp
  // The time to install a successor is as long as the delay, and must be enough on a busy machine.
  const delay = 60n
  const market = { highestBaseFee: "100 gwei" }
  const parameters = { successionDelay: `${delay} seconds` }
  const fields = { ...usual, market, parameters, proofSystems: await writeBlindKeys(its.at("keys")) }
  its.configure(fields)
  assert.include(await ok([...deploying, "--log-level", "debug"]), "with groth16, measured on L1")
  const settle = await startSettling(geth.url, json("join.json"), genesis)
  await settle(4, 4)
  assertCovered(await settle(8, 4))

  its.configure({ ...fields, market: { ...market, fork: "Amsterdam" } })
  assert.include(await ok(proposing("upgrade")), "assumed for Amsterdam")
  const { deciding } = await pass("upgrade")
  const due = await now() + delay
  await Effect.runPromise(geth.activateAmsterdam)
  const repriced = await settle(8, 4)
  assert.isBelow(repriced.refund, repriced.gas)
  assert.include(await ok(checking()), "the refund does not cover an update: on this L1")

  while (await now() <= due) await sleep(250)
  await ok(deciding)
  for (const interval of [4, 4, 320]) assertCovered(await settle(8, interval))
  assert.match(await ok(checking()), /^✓ the refund$/m)
}

it.live.skipIf(!hasGo)(
  "RW-11: a successor that was proposed before Amsterdam covers an update after it",
  () =>
    Effect.gen(function*() {
      const geth = yield* startGeth("Osaka")
      for (const { address } of accounts) yield* geth.fund(address)
      const its = yield* settingOn(geth)
      yield* Effect.promise(() => outliveRepricing(geth, its))
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
)
