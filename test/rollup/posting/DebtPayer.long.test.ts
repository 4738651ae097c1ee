// @module-tag realtime
import { assert } from "@effect/vitest"
import { Array, Effect, Schedule, Schema } from "effect"
import { JoinFile } from "../../../src/chains/JoinFile.ts"
import { layerView } from "../../../src/chains/l1/view/ViewLayer.ts"
import { postCheckpoints } from "../../../src/rollup/posting/PostCheckpoints.ts"
import { word } from "../deciding.ts"
import { deployed, fees } from "../decisions/deployed.ts"
import { account } from "../deploying.ts"

deployed("RW-9: a poster credits debts in the real vault, past 256 blocks without fees", {}, async (its) => {
  const totals = { totalProverFees: 0n, totalProverGas: 0n }
  for (const number of Array.range(1, 16 + 256 + 64)) {
    const proverFees = number <= 16 || number > 16 + 256 ? fees : 0n
    totals.totalProverFees += proverFees
    await its.certify({ number, blockHash: word(number), stateRoot: word(number), ...totals })
    assert.isTrue(await its.settle(number, undefined, number, { proverFees }))
  }
  await its.send({ ...its.vault, functionName: "fund", value: 80n * fees })
  assert.strictEqual(await its.read(its.vault, "owed"), 64n * fees)

  const before = await its.sent()
  const rollup = { deployment: Schema.decodeSync(JoinFile)(its.json("join.json")), url: its.url }
  await Effect.promise(() => its.read(its.vault, "owed")).pipe(
    Effect.repeat({ until: (owed) => owed === 0n, schedule: Schedule.spaced("1 second") }),
    Effect.raceFirst(postCheckpoints({ ...rollup, account, parameters: {}, advance: 0n, waiting: () => Effect.never })),
    Effect.provide(layerView(rollup, account)),
    Effect.runPromise
  )
  assert.strictEqual(await its.sent(), before + 2)
  const { gasUsed } = await its.chain.getBlock()
  assert.closeTo(Number(gasUsed), 730_000, 10_000)
})
