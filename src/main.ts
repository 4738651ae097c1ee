#!/usr/bin/env node
/**
 * The `lignum` command. Node keeps its compiled code in the build folder, which halves the time of the next start. The commands are imported
 * dynamically, because static imports would run before the cache is on, and before the platform is checked.
 */
import module from "node:module"
import { join } from "node:path"
import { buildFolder } from "./platform/process/Folders.ts"

const [major, minor] = process.versions.node.split(".").map(Number) as [number, number]
if (major < 22 || (major === 22 && minor < 19)) {
  console.error(`lignum needs Node 22.19 or newer, and this is ${process.version}: install a newer one from https://nodejs.org`)
  process.exit(2)
}
if (process.platform !== "linux") {
  console.error(`lignum runs on Linux (x64 or arm64), and this is ${process.platform} (${process.arch}): use a Linux machine, a virtual one or a container`)
  process.exit(2)
}
// Worker threads use the cache only if this variable names it.
module.enableCompileCache(process.env["NODE_COMPILE_CACHE"] ||= join(buildFolder, "node"))
await import("./cli/run.ts")
