// @module-tag realtime
import { assert } from "@effect/vitest"
import { Array, Effect, Schedule, Schema } from "effect"
import { JoinFile } from "../../../src/chains/JoinFile.ts"
import { layerView } from "../../../src/chains/l1/view/ViewLayer.ts"
import { postCheckpoints } from "../../../src/rollup/posting/PostCheckpoints.ts"
import { word } from "../deciding.ts"
import { deployed, fees } from "../decisions/deployed.ts"
import { account } from "../deploying.ts"

deployed("RW-9: a poster credits 80 debts in the real vault, without a further checkpoint", {}, async (its) => {
  for (const number of Array.range(1, 80)) {
    const totals = { totalProverFees: BigInt(number) * fees, totalProverGas: 0n }
    await its.certify({ number, blockHash: word(number), stateRoot: word(number), ...totals })
    assert.isTrue(await its.settle(number))
  }
  await its.send({ ...its.vault, functionName: "fund", value: 80n * fees })
  assert.strictEqual(await its.read(its.vault, "owed"), 64n * fees)

  const before = await its.sent()
  const rollup = { deployment: Schema.decodeSync(JoinFile)(its.json("join.json")), url: its.url }
  await Effect.promise(() => its.read(its.vault, "owed")).pipe(
    Effect.repeat({ until: (owed) => owed === 0n, schedule: Schedule.spaced("1 second") }),
    Effect.raceFirst(postCheckpoints({ ...rollup, account, waiting: () => Effect.never })),
    Effect.provide(layerView(rollup, account)),
    Effect.runPromise
  )
  assert.strictEqual(await its.sent(), before + 1)
  const { gasUsed } = await its.chain.getBlock()
  assert.closeTo(Number(gasUsed), 730_000, 10_000)
})
