import { assert, describe, it } from "@effect/vitest"
import { Duration, Schema } from "effect"
import { FiniteDuration } from "../../src/domain/FiniteDuration.ts"

describe("a configured duration", () => {
  it("is written with its unit, long or short", () => {
    for (
      const [text, seconds, written] of [
        ["30 seconds", 30, "30 seconds"],
        ["30s", 30, "30 seconds"],
        ["60 s", 60, "1 minute"],
        ["1.5h", 5_400, "90 minutes"],
        ["250ms", 0.25, "250 millis"],
        ["0s", 0, "0 millis"],
        ["1 nano", 1e-9, "1 nanos"],
        ["2d", 172_800, "2 days"]
      ] as const
    ) {
      const duration = Schema.decodeSync(FiniteDuration)(text)
      assert.strictEqual(Duration.toSeconds(duration), seconds)
      assert.strictEqual(Schema.encodeSync(FiniteDuration)(duration), written)
      assert.isTrue(Duration.equals(Schema.decodeSync(FiniteDuration)(written), duration))
    }
  })

  it("is refused without a unit, and without an end", () => {
    for (const text of ["30", "soon", "Infinity", "30 x"])
      assert.throws(() => Schema.decodeSync(FiniteDuration)(text), /a finite duration, such as/)
  })
})
