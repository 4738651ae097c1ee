// @module-tag realtime
import { expect, it } from "vitest"
import { hasRust } from "../../support/rust.ts"
import { cargoTest } from "./cargoTest.ts"

it.skipIf(!hasRust)("the trie of both EVM programs agrees with alloy's, and names the nodes that it lacks", () => {
  expect(cargoTest("witness", "trie")).toBe(3)
})
