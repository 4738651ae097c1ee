import { assert, it } from "@effect/vitest"
import { blockedNumbers } from "../../../src/domain/source/Detour.ts"

const offer = (publicKey, ...taken) => ({ publicKey, head: "head", checkpoints: [], taken })
const blocked = (...offers) => [...blockedNumbers(["a", "b", "c", "d"], "head", offers)]

it("a number is blocked only if no quorum is free to sign it", () => {
  assert.deepStrictEqual(blocked(offer("a", 4, 6), offer("b", 4), offer("c"), offer("d")), [4])
})

it("a validator that answers with another one's key neither blocks a number nor counts twice", () => {
  assert.isEmpty(blocked(offer("a"), offer("b"), offer("b", 4, 5, 6), offer("d")))
  assert.deepStrictEqual(blocked(offer("a", 4), offer("b"), offer("b"), offer("d")), [4])
})
