import { expect, test } from "vitest"
import { WitnessServers } from "../../../src/prover/witnesses/WitnessServers.ts"

const listed = [..."abcdef"].map((name) => ({ name }))

test("while all proofs fail, the server of the latest proof gets every second attempt, and each other has its turn", () => {
  const ranking = new WitnessServers()
  ranking.onProven(listed[0])
  const attempt = () => {
    const [first, ...others] = ranking.keepTo(listed)
    expect(ranking.delayMillisOf(first)).toBe(0)
    ranking.onServed(first, new Set())
    ranking.onFailed(first)
    expect(ranking.delayMillisOf(first)).toBe(20_000)
    expect(others.filter((server) => ranking.delayMillisOf(server) === 0).length).toBeLessThan(2)
    return first.name
  }
  expect(Array.from({ length: 10 }, attempt).join("")).toBe("abacadaeaf")
})
