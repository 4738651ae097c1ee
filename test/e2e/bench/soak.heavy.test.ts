import { assert, describe, it } from "@effect/vitest"
import { Duration } from "effect"
import { soak } from "../../../bench/soak.ts"

describe("the soak, in small", () => {
  it("ND-1, ND-3: half an hour of failing roles, refused requests and a reorganisation loses no block and raises no alarm", async () => {
    const { alarms, blocks, brokenUpdates, differences, restarts, settled, updates } = await soak(
      { hours: 0.5, blockTime: Duration.seconds(90) },
      "small",
      () => {}
    )
    assert.deepStrictEqual([alarms, differences, brokenUpdates], [[], [], 0])
    assert.isAtLeast(restarts, 6, "every role that was made to fail came back")
    assert.isAtLeast(updates, 2)
    assert.isAtLeast(settled, blocks - 8)
  })
})
