/**
 * Builds the package when npm needs it: for `npm pack`, and for a project that installs it from git.
 */
import { existsSync, realpathSync } from "node:fs"
import { join } from "node:path"

const root = realpathSync(join(import.meta.dirname, ".."))
const { npm_config_global: global, npm_config_local_prefix: project = root, npm_lifecycle_event: event } = process.env

const refuse = (reason: string): never => {
  console.error(`lignum cannot be built: ${reason}`)
  process.exit(1)
}

const hasTools = ["typescript", "vite"].every((name) => existsSync(`${root}/node_modules/${name}`))

// npm passes --global on to the install that should fetch the build's tools, which then fetches none.
if (!hasTools && global === "true") {
  refuse("npm cannot install it globally from git. In a clone, run `npm ci && npm pack`, and install that tarball")
}

// npm also runs `prepare` after `npm ci` in a checkout, which needs no build, and after `prepack`.
const isForAnotherProject = global === "true" || !existsSync(project) || realpathSync(project) !== root
if (event === "prepack" || isForAnotherProject) {
  if (!hasTools) refuse(`its tools are missing. Run \`npm ci\` in ${root} first`)
  await import("./build.ts")
}
