/** New terms cannot have what a new rollup is refused for. */
import { join } from "node:path"
import { expect, it } from "vitest"
import { readJoinFile } from "../../../src/chains/JoinFile.ts"
import { termsAt } from "../../../src/domain/source/Terms.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { refusalOf, refusalOfEdit } from "../../../src/rollup/terms/TermsRefusal.ts"
import { run } from "../../support/files.ts"

const onEthereum = async (name) => {
  return { ...await run(readJoinFile(join(packageRoot, "test/e2e/promises/formats/3", name, "join.json"))), chainId: 1 }
}

it("a ceiling that limits no vote is refused, also beside smaller batches, unless the rollup has one already", async () => {
  const joinFile = await onEthereum("recommended")
  const first = termsAt(joinFile.rollup, [], 0)
  const safe = { ...first, ceiling: 4n * first.floor }
  const open = { ...safe, ceiling: 8n * first.floor, blockGas: first.blockGas - 1 }
  const judge = (before, after) => refusalOf(joinFile, before, after)
  expect(judge(safe, open)).toMatch(/limits no vote.*A safe value is `price.ceiling`/)
  expect(judge(open, open)).toBeUndefined()
  expect(judge(open, { ...open, ceiling: safe.ceiling })).toBeUndefined()
})

it.each([
  [{ price: { backlogStep: 1n } }, /`price.backlog` pays provers to stall/],
  [{ price: { floor: 10n ** 18n } }, /state a lower price/],
  [{ blockGas: 50_000_000n }, /state a lower price/],
  [{ blockGas: 95_000_001n, price: { floor: 10n ** 6n } }, /lower it to 95000000/]
])("a sequencer's edit %# is refused, but a rollup that has the value keeps it", async (edit, reason) => {
  const present = await onEthereum("sequencer-0.10.0")
  const price = { ...present.rollup.price, ...edit.price }
  const next = { ...present, rollup: { ...present.rollup, ...edit, price } }
  expect(refusalOfEdit(present, next, 95e6)).toMatch(reason)
  expect([refusalOfEdit(next, next, 95e6), refusalOfEdit(next, present, 95e6)]).toEqual([undefined, undefined])
})
