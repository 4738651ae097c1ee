// @module-tag realtime
/** What libraries see of the time in a process whose wall clock is set. */
import { execFileSync } from "node:child_process"
import { expect, test } from "vitest"

/** Stand-in for the machine's clock: a `Date.now` with an error. It runs apart, because it changes globals. */
const program = (isSteady) => `
  import { AdaptiveTimeout } from "@libp2p/utils"
  import { makeDateSteady } from "./src/platform/time/SteadyTime.ts"
  const truth = Date.now
  let error = 0
  Date.now = () => truth() + error
  const clock = ${isSteady} ? makeDateSteady() : undefined
  const timeouts = new AdaptiveTimeout()
  const ping = () => timeouts.cleanUp(timeouts.getTimeoutSignal())
  const hours = (time) => Math.round((time - truth()) / 3_600_000)
  const seen = []
  for (error of [0, 86_400_000, -86_400_000, 0]) {
    ping()
    ping()
    if (clock) seen.push([clock.currentTimeMillisUnsafe(), Number(clock.currentTimeNanosUnsafe()) / 1e6, Date.now(), +new Date()].map(hours))
  }
  console.log(JSON.stringify([seen, +new Date(5), new Date() instanceof Date]))`

const run = (isSteady) =>
  execFileSync(process.execPath, ["--input-type=module", "-e", program(isSteady)], { encoding: "utf8", stdio: "pipe" })

test("libp2p's timeouts survive steps of the wall clock, which lignum still sees", () => {
  expect(() => run(false)).toThrow(/must be an integer. Received NaN/)
  expect(JSON.parse(run(true))).toEqual([[[0, 0, 0, 0], [24, 24, 0, 0], [-24, -24, 0, 0], [0, 0, 0, 0]], 5, true])
})
