import { expect, it } from "vitest"
import { sortUnions } from "../../../packaging/sortUnions.ts"

it.each([
  ["type T = Of<C | A> | Of<B | D>", "type T = Of<A | C> | Of<B | D>"],
  ["type T = Of<D | B> | Of<A | C>", "type T = Of<A | C> | Of<B | D>"],
  ["type T = Long | (() => B | A)", "type T = (() => A | B) | Long"],
  [`/** … */ type T = "é | b" | "a"`, `/** … */ type T = "a" | "é | b"`],
  ["type T = B /** of A */ | A", "type T = B /** of A */ | A"]
])("%s becomes %s", (given, sorted) => {
  expect(sortUnions(given)).toBe(sorted)
})
