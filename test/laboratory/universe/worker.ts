/**
 * A process that runs the plans that its parent sends.
 */
import { enableCompileCache } from "node:module"
import { fileURLToPath } from "node:url"
import type { Plan } from "./Plan.ts"

// Effect records where each traced function is called, unless stack traces are off.
Error.stackTraceLimit = 0

enableCompileCache(fileURLToPath(new URL("../../../build/node", import.meta.url)))
const { runPlan } = await import("./Universe.ts")

process.on("disconnect", () => process.exit())
process.on("message", async (plan: Plan) => {
  const before = process.cpuUsage()
  const outcome = await runPlan(plan)
  const { system, user } = process.cpuUsage(before)
  process.send!({ ...outcome, cpu: (system + user) / 1e6 })
})
process.send!("loaded")
