/** What a user has and does: a clone of the project, a shell without this checkout's programs, and a devnet. */
import { assert } from "@effect/vitest"
import { Schema } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync } from "node:fs"
import { delimiter, dirname, join } from "node:path"
import lock from "../../../package-lock.json" with { type: "json" }
import manifest from "../../../package.json" with { type: "json" }
import { pinsOf } from "../../../packaging/pins.ts"
import { DevnetReport, isSound } from "../../../src/devnet/Report.ts"
import { buildFolder, packageRoot } from "../../../src/platform/process/Folders.ts"
import { blocksIn, textOf } from "../documents/pages.ts"

/** A shell's commands that hang are killed after this time. */
const timeLimit = 20 * 60_000

const usualPath = process.env.PATH.split(delimiter).filter((folder) => !folder.includes("node_modules"))

/** What the test runner sets, and a user has not. `npm run -s` would silence the errors of every inner npm. */
const inherited = /^(LIGNUM_|NODE_(COMPILE_CACHE|ENV|PATH)$|npm_config_loglevel$)/

/** The variables of a user in a folder. `programs` are the first folders of the PATH. */
export const userVariables = (cwd, { env = {}, programs = [] } = {}) => ({
  ...Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !inherited.test(name))
  ),
  PATH: [...programs, ...usualPath].join(delimiter),
  XDG_CACHE_HOME: join(cwd, ".cache"),
  npm_config_audit: "false",
  npm_config_prefer_offline: "true",
  // npx must never fetch the other project that has this name.
  npm_config_yes: "false",
  ...env
})

/** A shell in a folder, which is made if needed. */
export const shellIn = (cwd, user = {}) => {
  mkdirSync(cwd, { recursive: true })
  const variables = userVariables(cwd, user)
  const attempt = async (commands, signal = undefined) => {
    const options = { cwd, env: variables, detached: true, stdio: ["ignore", "pipe", "pipe"] }
    const child = spawn("bash", ["-e", "-o", "pipefail", "-c", commands], options)
    const kill = () => process.kill(-child.pid, "SIGKILL")
    const timer = setTimeout(kill, timeLimit)
    signal?.addEventListener("abort", kill)
    const printed = { stdout: "", stderr: "" }
    for (const name of ["stdout", "stderr"]) child[name].on("data", (chunk) => printed[name] += chunk)
    const [code] = await once(child, "close")
    clearTimeout(timer)
    signal?.removeEventListener("abort", kill)
    return { code, ...printed }
  }
  /** Returns the last line that the commands print. */
  const run = async (commands) => {
    const { code, stderr, stdout } = await attempt(commands)
    assert.strictEqual(code, 0, `${commands}\n${stdout.slice(-4_000)}\n${stderr.slice(-4_000)}`)
    return stdout.trimEnd().split("\n").at(-1)
  }
  return { attempt, run }
}

/** Makes a repository of this checkout's files as they are now. Returns its commit, which depends only on them. */
export const cloneInto = async (folder) => {
  const shell = shellIn(folder)
  const listed = await shell.run(`git -C '${packageRoot}' ls-files -z --cached --others --exclude-standard`)
  const files = listed.split("\0").filter((file) => file !== "" && existsSync(join(packageRoot, file)))
  for (const file of files) cpSync(join(packageRoot, file), join(folder, file))
  return shell.run(`git init --quiet && git add --force .
export GIT_AUTHOR_DATE=2026-01-01T00:00:00Z GIT_COMMITTER_DATE=2026-01-01T00:00:00Z
git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false commit --quiet --message test
git rev-parse HEAD`)
}

/**
 * Makes such a repository, and the package's tarball in it. Returns the commit, and the tarball's name.
 * All tests share one run of `npm pack` for a commit.
 */
export const packClone = async (clone) => {
  const commit = await cloneInto(clone)
  // `npm ci` would install the same packages.
  symlinkSync(join(packageRoot, "node_modules"), join(clone, "node_modules"))
  const tarball = `lignum-${manifest.version}.tgz`
  const kept = join(buildFolder, "packages", `${commit}.tgz`)
  if (existsSync(kept)) {
    cpSync(kept, join(clone, tarball))
  } else {
    await shellIn(clone).run("npm pack --silent")
    cpSync(join(clone, tarball), `${kept}.${process.pid}`)
    renameSync(`${kept}.${process.pid}`, kept)
  }
  return { commit, tarball }
}

/** Installs the packed tarball as the manual says. Returns the folders of `lignum` and `node`. */
export const installGlobally = async (folder: string): Promise<ReadonlyArray<string>> => {
  const { tarball } = await packClone(join(folder, "clone"))
  cpSync(join(folder, "clone", tarball), join(folder, tarball))
  rmSync(join(folder, "clone"), { recursive: true })
  const prefix = join(folder, "global")
  const programs = [join(prefix, "bin"), dirname(process.execPath)]
  const { text } = blocksIn(textOf("docs/start/install.md")).find((block) => block.text.includes("--global"))
  await shellIn(folder, { programs, env: { npm_config_prefix: prefix } }).run(text)
  return programs
}

/** What `lignum --version` prints for a commit. */
export const versionOf = (commit) => `lignum v${manifest.version} (commit ${commit.slice(0, 12)})`

/**
 * The packages that a registry's new release may bring: peers, those that cannot be pinned, and all that these need.
 */
const floatingAmong = (untested) => {
  const names = new Set(pinsOf(lock.packages).unpinned.map((each) => each.slice(0, each.lastIndexOf("@"))))
  for (const peer of Object.keys(manifest.peerDependencies)) names.add(peer)
  for (const name of names) {
    const needed = untested.filter((each) => each.name === name).flatMap(({ dependencies = {} }) =>
      Object.keys(dependencies)
    )
    for (const each of needed) names.add(each)
  }
  return names
}

/**
 * Compares the packages on the disk, below a shell's folder, with those of the lock file.
 *
 * @param isStrict whether a new release of a package that cannot be pinned fails, too
 */
export const expectLockedVersions = async (shell, isStrict) => {
  const release = (folder, { version }) => `${folder.split("node_modules/").at(-1)}@${version}`
  const locked = Object.entries(lock.packages).map(([folder, entry]) => release(folder, entry))
  const pattern = ".*/node_modules/(@[^/]+/)?[^/]+/package.json"
  const found = await shell.run(`find "$PWD" -regextype posix-extended -regex '${pattern}' -printf '%h\\0'`)
  const installed = found.split("\0").slice(0, -1)
    .map((folder) => ({ ...JSON.parse(readFileSync(join(folder, "package.json"), "utf8")), folder }))
  assert.isAbove(installed.length, Object.keys(manifest.dependencies).length)
  const untested = installed.filter((each) => !locked.includes(release(each.folder, each)) && each.name !== "lignum")
  const excused = isStrict ? new Set() : floatingAmong(untested)
  const unexpected = untested.filter(({ name }) => !excused.has(name)).map((each) => release(each.folder, each))
  assert.deepStrictEqual(unexpected, [], "users get other versions: run `npm update NAME`, and then `npm run pin`")
}

export const smallDevnet = "devnet --operators 1 --workers 1 --blocks-per-update 2 --json"

/** Runs a devnet with the command `lignum` until L1 has taken an update. */
export const expectSettlement = async (shell, lignum) => {
  expectSoundReport(await shell.run(`${lignum} ${smallDevnet} --until-updates 1`))
}

/** Reads the last line of a devnet, and returns its updates. */
export const expectSoundReport = (last) => {
  const report = Schema.decodeUnknownSync(Schema.fromJsonString(Schema.toCodecJson(DevnetReport)))(last)
  assert.isTrue(isSound(report), JSON.stringify(report.invariants))
  assert.isNotEmpty(report.updates)
  return report.updates
}

/** The programs of the manual's pages about the library: a node, a tool, its start, a test, and a reader of L1. */
export const libraryPrograms = (root = packageRoot): ReadonlyArray<string> => {
  const pages = ["library", "roles", "virtual-time"].map((page) =>
    readFileSync(join(root, `docs/start/${page}.md`), "utf8").replace(/## A first test[^]*?\n## /, "## ")
  )
  const [node, reader, ...others] = Array.from(pages.join("").matchAll(/```ts\n([^]*?)```/g), ([, text]) => text)
  return [node, ...others, reader]
}

/** The compiler's options in a strict project. */
export const strictly = ["--strict", "--module", "nodenext", "--target", "es2026", "--types", "node"]

/** The same for the manual's programs, which Node runs as they are. */
export const strictlyInPlace = [...strictly, "--noEmit", "--allowImportingTsExtensions"]
