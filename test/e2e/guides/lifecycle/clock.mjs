/**
 * Preloaded into each program of the lifecycle test. It keeps the program's clocks ahead by the milliseconds in a file,
 * and fires the timers that a jump has passed. Short timers never fire early, because requests time out by them.
 *
 * While the test does not move the clock, it waits for a command. Daemons then poll less often, to leave it the CPU.
 */
import { readFileSync } from "node:fs"

const short = 30_000
const isDaemon = ["node", "post"].includes(process.argv[2]) || process.argv[3] === "run"
const real = { now: Date.now, parse: Date.parse, nanos: process.hrtime.bigint, setTimeout, clearTimeout }
const waiting = new Map()
let ahead = 0
let movedAt = 0

const follow = () => {
  const before = ahead
  ahead = Number(readFileSync(process.env.CLOCK_FILE, "utf8"))
  if (ahead !== before) movedAt = real.now()
  for (const { fire, isDue } of waiting.values()) if (isDue()) fire()
}
follow()
setInterval(follow, 400).unref()

Date.now = () => real.now() + ahead
// anvil dates its HTTP answers by the real clock.
Date.parse = (text) => real.parse(text) + (String(text).endsWith(" GMT") ? ahead : 0)
process.hrtime.bigint = () => real.nanos() + 1_000_000n * BigInt(ahead)

globalThis.clearTimeout = (timer) => {
  waiting.delete(timer)
  real.clearTimeout(timer)
}

globalThis.setTimeout = (callback, delay = 0, ...values) => {
  const isPoll = isDaemon && delay >= 1_000 && delay <= 5_000
  if (delay <= short && !isPoll) return real.setTimeout(callback, delay, ...values)
  const fire = () => {
    clearTimeout(timer)
    callback(...values)
  }
  const timer = real.setTimeout(fire, isPoll ? 10_000 : delay)
  const dueAt = isPoll ? real.now() + delay : Date.now() + delay + short
  const isDue = () => isPoll ? dueAt <= real.now() && real.now() < movedAt + 3_000 : dueAt <= Date.now()
  waiting.set(timer, { fire, isDue })
  return timer
}
