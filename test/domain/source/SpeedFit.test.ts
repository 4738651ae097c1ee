import { expect, it } from "vitest"
import { fitFinalProof, fitSpeed, isRateClear } from "../../../src/domain/source/SpeedFit.ts"

const timed = (...pairs) => pairs.map(([gas, seconds]) => ({ gas, time: 1_000 * seconds }))

it.each([
  ["both parts", timed([16e6, 100], [1e6, 25], [4e6, 41]), { fixedTime: 20_000, gasPerSecond: 200_000 }, true],
  ["no negative fixed time", timed([1e6, 1], [4e6, 8]), { fixedTime: 0, gasPerSecond: 500_000 }, true],
  ["no rate from one batch", timed([1e6, 25]), { fixedTime: 25_000 }, false],
  ["no rate from small batches", timed([0, 1_500], [1e5, 1_560]), { fixedTime: 1_560_000 }, false],
  ["no rate from the noise of quick proofs", timed([0, 0.01], [1e6, 0.3]), { fixedTime: 300 }, false],
  ["no rate from batches of one size", timed([30e6, 10], [31e6, 16]), { fixedTime: 16_000 }, false]
])("finds %s", (_, batches, speed, isClear) => {
  expect([fitSpeed(batches), isRateClear(batches)]).toEqual([speed, isClear])
})

it.each([
  ["grows with each batch", [[2, 50], [1, 30]], 330],
  ["differs only by noise", [[2, 33], [1, 30]], 33],
  ["takes one merged proof", [[1, 30], [1, 90]], 90]
])("finds the final proof of 16 batches if it %s", (_, proofs, seconds) => {
  expect(fitFinalProof(proofs.map(([parts, time]) => ({ parts, time: 1_000 * time })), 16)).toBe(1_000 * seconds)
})
