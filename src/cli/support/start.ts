/**
 * Starts the commands. Node keeps its compiled code in the build folder, which shortens the next start. The
 * commands are imported dynamically, because static imports would run before the cache is on.
 */
import module from "node:module"
import { join } from "node:path"
import { closeDebugger } from "../../platform/process/confinement/Debugger.ts"
import { buildFolder } from "../../platform/process/Folders.ts"
import { restartBelowInit } from "../../platform/process/Init.ts"
import { resolveImportsOnce } from "../../platform/process/ResolveOnce.ts"

restartBelowInit()
closeDebugger()
// Worker threads use the cache only if this variable names it.
module.enableCompileCache(process.env["NODE_COMPILE_CACHE"] ||= join(buildFolder, "node"))
resolveImportsOnce()
await import("./run.ts")
