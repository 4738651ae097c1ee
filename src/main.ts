#!/usr/bin/env node
/**
 * The `lignum` command. Node keeps its compiled code in the build folder, which halves the time of the next start. The commands are imported
 * dynamically, because static imports would run before the cache is on, and before the platform is checked.
 */
import module from "node:module"
import { join } from "node:path"
import { findBundledNode, isRecentNode, restartWith } from "./platform/process/BundledNode.ts"
import { buildFolder } from "./platform/process/Folders.ts"

const refuse = (message: string): never => {
  console.error(message)
  process.exit(2)
}

const refuseOldNode = (cure: string): never => refuse(`lignum needs Node 22.19 or newer, and this is ${process.version}: ${cure}`)

const restartWithBundledNode = (): void => {
  const upgrade = "install a newer one from https://nodejs.org"
  const node = findBundledNode() ?? refuseOldNode(`${upgrade}, or install lignum without --omit=optional, which adds Node 24`)
  restartWith(node, new URL("./restarted.ts", import.meta.url), ({ message }) => {
    refuseOldNode(`${upgrade}. The Node that came with lignum does not start here (${message})`)
  })
}

if (process.platform !== "linux") {
  refuse(`lignum runs on Linux (x64 or arm64), and this is ${process.platform} (${process.arch}): use a Linux machine, a virtual one or a container`)
}
if (isRecentNode(process.versions.node)) {
  // Worker threads use the cache only if this variable names it.
  module.enableCompileCache(process.env["NODE_COMPILE_CACHE"] ||= join(buildFolder, "node"))
  await import("./cli/run.ts")
} else restartWithBundledNode()
