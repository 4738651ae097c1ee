import { assert, it } from "@effect/vitest"
import { stubOf } from "./stub.ts"

it("a stub throws on a member that its service lacks", () => {
  assert.deepStrictEqual(stubOf({ read: 1, write: 2 }, { read: 3 }), { read: 3, write: 2 })
  assert.throws(() => stubOf({ read: 1 }, { finalized: 3 }), /no member finalized/)
  assert.doesNotThrow(() => stubOf({ dryRunSigned: 1 }, { finalized: 3 }))
  assert.throws(() => stubOf({ dryRunSigned: 1 }, { witnesses: 3 }), /no member witnesses/)
})
