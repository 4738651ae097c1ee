/**
 * Completes an install in a checkout, and builds the package when npm needs it: for `npm pack`, and for a project that
 * installs it from git. This is JavaScript, because it also runs where only Node 20 is installed.
 */
import { existsSync, mkdirSync, realpathSync, rmSync, symlinkSync } from "node:fs"
import { dirname } from "node:path"
import { fileURLToPath } from "node:url"

const root = realpathSync(fileURLToPath(new URL("..", import.meta.url)))
const { npm_config_global: global, npm_config_local_prefix: project = root, npm_lifecycle_event: event } = process.env

const refuse = (reason) => {
  console.error(`lignum cannot be built: ${reason}`)
  process.exit(1)
}

/** The packages of all platforms name the same programs. When npm 10 drops one of them, it deletes the link. */
const restoreLinks = () => {
  const arch = process.arch === "x64" ? "amd64" : process.arch
  const packages = {
    node: `node-${process.platform}-${process.arch}`,
    anvil: `@foundry-rs/anvil-${process.platform}-${arch}`,
    forge: `@foundry-rs/forge-${process.platform}-${arch}`
  }
  for (const [program, name] of Object.entries(packages)) {
    const link = `${root}/node_modules/.bin/${program}`
    const target = `${name}/bin/${program}`
    if (existsSync(link) || !existsSync(`${root}/node_modules/${target}`)) continue
    mkdirSync(dirname(link), { recursive: true })
    rmSync(link, { force: true })
    symlinkSync(`../${target}`, link)
  }
}

restoreLinks()

// Otherwise each script would end with ERR_UNKNOWN_FILE_EXTENSION, before lignum can check anything.
if (!process.features.typescript && !existsSync(`${root}/node_modules/.bin/node`)) {
  refuse(
    `it needs Node 22.19 or newer, and this is ${process.version}. Install a newer one from https://nodejs.org. ` +
      "On Linux, `npm ci` without --omit=optional brings Node 24"
  )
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
  if (!process.features.typescript) refuse("this Node runs no TypeScript. Run `npm ci` without --omit=optional first")
  await import("./build.ts")
}
