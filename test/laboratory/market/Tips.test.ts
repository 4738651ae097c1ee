/** A quiet rollup at a base fee of 0.05 gwei, whose providers suggest a tip of 1 gwei. */
import { expect, it } from "vitest"
import { outcomeOf, settingOf } from "./markets.ts"

const terms = { price: { floor: "0.0001 gwei" }, market: { highestBaseFee: "100 gwei" } }
const play = (l1) => outcomeOf(settingOf(0.05, { duration: "3 hours", l1 }, terms))
const gasOf = ({ provers }) => Number(provers[0].gas)

it("ND-3: a high suggestion costs neither time nor money, unless builders want it", async () => {
  const usual = await play({})
  const suggested = await play({ tip: "1 gwei" })
  const wanted = await play({ tip: "1 gwei", needsTip: true })
  expect(suggested.longestWait).toBe(usual.longestWait)
  expect(gasOf(suggested) / gasOf(usual)).toBeLessThan(1.05)
  expect(wanted.longestWait).toBe(usual.longestWait + 60)
  expect(gasOf(wanted) / gasOf(usual)).toBeGreaterThan(15)
})
