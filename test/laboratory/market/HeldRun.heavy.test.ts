import { Effect } from "effect"
import { expect, it } from "vitest"
import { configured } from "../../../bench/market/configured.ts"
import { heldRun } from "../../../bench/market/heldRun.ts"
import { usualSetting } from "../../../bench/market/usual.ts"

it("FM-7: with a slow final proof, a whole node settles a held run before flags count", async () => {
  const setting = configured(usualSetting(8501), true, { encodeTime: 240_000 })
  const { atMost, value } = await Effect.runPromise(heldRun("slow", setting))
  expect(value).toBeLessThan(atMost)
  expect(value, "the time that suffices for a fast proof").toBeGreaterThan(41)
})
