/**
 * A process that runs plans. Its argument says which modules to rewrite as they are loaded, so no file
 * is ever changed.
 */
import { enableCompileCache, registerHooks } from "node:module"
import { join, relative } from "node:path"
import { fileURLToPath } from "node:url"
import type { Rewrite } from "./Runner.ts"
import { mutated, probed, root } from "./Site.ts"

const { mutant, probes = [] }: Rewrite = JSON.parse(process.argv[2]!)

const loaded: Array<string> = []
let reached: Record<string, number> = {}
globalThis.onSiteReached = (name: string) => reached[name] = (reached[name] ?? 0) + 1

// Effect records where each traced function is called, unless stack traces are off.
Error.stackTraceLimit = 0

enableCompileCache(join(root, "build", "node"))
registerHooks({
  load: (url, context, next) => {
    const module = next(url, context)
    const file = url.startsWith("file:") ? relative(root, fileURLToPath(url)) : ""
    if (!file.startsWith("src/")) return module
    loaded.push(file)
    const source = String(module.source)
    const sites = probes.filter((site) => site.file === file)
    return { ...module, source: mutant?.file === file ? mutated(source, mutant) : probed(source, sites) }
  }
})

const { runPlan } = await import("./Universe.ts")

process.on("disconnect", () => process.exit())
process.on("message", async (plan) => {
  reached = {}
  const before = process.cpuUsage()
  const outcome = await runPlan(plan)
  const { system, user } = process.cpuUsage(before)
  process.send!({ ...outcome, reached, cpu: (system + user) / 1e6 })
})
process.send!(loaded)
