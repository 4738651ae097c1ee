/**
 * Preloaded into each program, whose clocks and timers then run faster: see `Pace.ts`. To the program, that is the same
 * as a slower machine and network, because its time-outs shrink, too.
 */
const { origin, speed } = JSON.parse(process.env.FAST_CLOCK)
const real = { now: Date.now, parse: Date.parse, nanos: process.hrtime.bigint }
const fast = (time) => origin + speed * (time - origin)

Date.now = () => fast(real.now())
// geth dates its HTTP answers by the real clock.
Date.parse = (text) => String(text).endsWith(" GMT") ? fast(real.parse(text)) : real.parse(text)
process.hrtime.bigint = () => BigInt(speed) * real.nanos()

for (const name of ["setTimeout", "setInterval"]) {
  const start = globalThis[name]
  globalThis[name] = (callback, delay = 0, ...values) => start(callback, delay / speed, ...values)
}
