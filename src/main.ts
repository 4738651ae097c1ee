#!/usr/bin/env node
/**
 * The `lignum` command. It imports the commands only after it has checked the platform and Node's version.
 */
import { findBundledNode, isRecentNode, restartWith } from "./platform/process/BundledNode.ts"
import { moduleUrl } from "./platform/process/ModuleUrl.ts"

const refuse = (message: string): never => {
  console.error(message)
  process.exit(2)
}

const refuseOldNode = (cure: string): never => refuse(`lignum needs Node 22.19 or newer, and this is ${process.version}: ${cure}`)

const restartWithBundledNode = (): void => {
  const upgrade = "install a newer one from https://nodejs.org"
  const node = findBundledNode() ?? refuseOldNode(`${upgrade}, or install lignum without --omit=optional, which adds Node 24 on Linux`)
  restartWith(node, moduleUrl("./cli/support/restarted.ts", import.meta.url), ({ message }) => {
    refuseOldNode(`${upgrade}. The Node that came with lignum does not start here (${message})`)
  })
}

if (process.platform !== "linux" && process.platform !== "darwin") {
  refuse(`lignum runs on Linux and macOS, and this is ${process.platform} (${process.arch}): use a Linux machine, a virtual one or a container`)
}
if (isRecentNode(process.versions.node)) await import("./cli/support/start.ts")
else restartWithBundledNode()
