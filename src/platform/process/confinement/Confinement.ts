/**
 * Keeps a program that someone else wrote away from the operator's files, variables, processes and ports. On Linux,
 * the kernel's Landlock enforces that. SECURITY.md says what stays open.
 */
import { Context, Effect, type Scope } from "effect"
import { delimiter, join, resolve, sep } from "node:path"
import { fileURLToPath } from "node:url"
import { isDeepStrictEqual } from "node:util"
import { type WriteFailed, writeFailed } from "../../files/HashedFile.ts"
import { makeFolderSync } from "../../files/Ownership.ts"
import { foldersIn, lastingScratchFolder, temporaryDisk } from "../../files/ScratchFolder.ts"
import { moduleUrl } from "../ModuleUrl.ts"
import { runProgram } from "../RunProgram.ts"
import { adviceFor } from "./Advice.ts"
import { closeDebugger } from "./Debugger.ts"
import { DriverFolders, listDevices, makeGpuDevices } from "./Devices.ts"
import { chooseVariables, listSearchPath, type Variables } from "./Environment.ts"
import { type Exposure, findCommandSockets, listExposures } from "./Exposures.ts"
import type { Rules } from "./LandlockLauncher.ts"
import { listPathRules, needsSockets, usesGpu } from "./PathRules.ts"
import { listPorts } from "./Ports.ts"

type Command = readonly [string, ...ReadonlyArray<string>]

/** What the operator allows a program beyond the defaults. */
export interface Allowances {
  readonly allowRead?: ReadonlyArray<string> | undefined
  readonly allowWrite?: ReadonlyArray<string> | undefined
  readonly allowVariables?: ReadonlyArray<string> | undefined
  readonly allowPorts?: ReadonlyArray<number> | undefined
}

/** Where the operator keeps what no program may get. */
export interface Surroundings {
  /** Files and folders that stay closed, even inside an allowed folder. */
  readonly secrets?: ReadonlyArray<string> | undefined
  /** The data folder, which stays closed except for the program's scratch folder. Default: the temporary disk. */
  readonly data?: string | undefined
}

export interface SandboxOptions extends Allowances, Surroundings {
  readonly command: Command
  /** The command's executable file. */
  readonly program: string
  /** The folder that it runs in, and may read. */
  readonly folder: string
}

/** How to start a program. */
export interface Launch {
  readonly command: Command
  readonly variables: Variables
  /** Whether a GPU's devices have changed since, so that only a new start could use them. */
  readonly isOutdated: () => boolean
}

export interface Sandbox {
  /** Prepares one start, with new rules. Its temporary folder is deleted with the scope. */
  readonly launch: Effect.Effect<Launch, WriteFailed, Scope.Scope>
  /** Makes a folder for the files of one request, until the scope closes. */
  readonly makeFolder: Effect.Effect<string, WriteFailed, Scope.Scope>
  /** The scratch folder. It changes if a cleaner has deleted it. A running program cannot use the new one. */
  readonly scratch: Effect.Effect<string, WriteFailed>
  /** Adds to the reason of a program's failure which setting may cure it, if the confinement may be its cause. */
  readonly explain: (reason: string) => string
}

/** The part of the scratch folder that has the files of requests. */
const exchangeName = "files"

const launcher = fileURLToPath(moduleUrl("./LandlockLauncher.ts", import.meta.url))

/** Prefixes a command with the launcher that applies Landlock rules. */
const withLandlock = (rules: Rules, command: ReadonlyArray<string>): Command => {
  return [process.execPath, "--disable-warning=ExperimentalWarning", launcher, JSON.stringify(rules), ...command]
}

/** The launcher's exit code if the kernel, or a filter of system calls, has no Landlock. */
const unavailable = 125

/** The highest version of Landlock to use. Tests lower it, to run what an older kernel runs. */
export const MaxLandlockVersion: Context.Reference<number> = Context.Reference("lignum/MaxLandlockVersion", {
  defaultValue: () => Number.MAX_SAFE_INTEGER
})

/** This kernel's version of Landlock, or why it has none. */
type Landlock = { readonly version: number; readonly obstacle?: undefined } | { readonly obstacle: string }

let known: Landlock | undefined

/**
 * Tries the launcher, and keeps a clear answer. Any other failure counts as Landlock's first version, so that a
 * transient fault never starts a program unconfined.
 */
const findLandlock: Effect.Effect<Landlock> = Effect.gen(function*() {
  if (process.platform !== "linux") return { obstacle: "only Linux has Landlock" }
  if (known !== undefined) return known
  const rules = { paths: {}, ports: [], needsSockets: false, maxVersion: MaxLandlockVersion.defaultValue() }
  const trial = runProgram(withLandlock(rules, []), { variables: chooseVariables(process.env, []) })
  const result = yield* Effect.orElseSucceed(trial, () => undefined)
  if (result?.exitCode === 0) known = { version: Number(result.output) }
  if (result?.exitCode === unavailable) known = { obstacle: result.lastWords }
  return known ?? { version: 1 }
})

/** Returns why this machine cannot confine a program at all, or undefined if it can. */
export const findObstacle: Effect.Effect<string | undefined> = Effect.map(findLandlock, ({ obstacle }) => obstacle)

/**
 * Returns the gravest way in which a program with these allowances could reach this user's keys or one of the signers,
 * or undefined if there is none.
 */
export const findExposure = Effect.fnUntraced(function*(
  { allowPorts = [], allowVariables = [], allowWrite = [] }: Allowances,
  signers: ReadonlyArray<string>
): Effect.fn.Return<Exposure | undefined> {
  const landlock = yield* findLandlock
  if (landlock.obstacle !== undefined) {
    const cure = "Use Linux 5.13 or later with Landlock, and under systemd this version's unit"
    return { problem: landlock.obstacle, cure }
  }
  const userId = process.geteuid!()
  const [gravest] = listExposures({
    version: Math.min(landlock.version, yield* MaxLandlockVersion),
    userId,
    variables: chooseVariables(process.env, allowVariables),
    allowWrite,
    allowPorts,
    signers,
    commandSockets: findCommandSockets(userId)
  })
  return gravest
})

/**
 * Prepares the starts of a program. Its scratch folder is deleted with the scope. Where confinement is impossible, the
 * program only gets fewer variables, so the caller must first decide whether it may run: see {@link findExposure}.
 */
export const openSandbox = Effect.fnUntraced(function*(
  options: SandboxOptions
): Effect.fn.Return<Sandbox, never, Scope.Scope> {
  const { allowPorts = [], allowRead = [], allowVariables = [], allowWrite = [], command, data } = options
  closeDebugger()
  const isConfined = (yield* findObstacle) === undefined
  const maxVersion = yield* MaxLandlockVersion
  const driver = yield* DriverFolders
  const hasGpu = (): boolean => isConfined && usesGpu(chooseVariables(process.env, allowVariables))
  const scratch = yield* lastingScratchFolder(resolve(data ?? temporaryDisk()))
  const secrets = [...data === undefined ? [] : [data], ...options.secrets ?? []]
  // It lies directly in the scratch folder, because the path of a Unix socket has at most 107 bytes.
  const makeTemporary = foldersIn(scratch, "")

  const prepareLaunch = (temporary: string): Launch => {
    const home = join(temporary, "..", "home")
    const exchange = join(temporary, "..", exchangeName)
    for (const each of [home, exchange]) makeFolderSync(each, 0o700)
    const chosen = chooseVariables(process.env, allowVariables)
    const variables = { HOME: home, TMPDIR: temporary, ...chosen }
    if (!isConfined) return { command, variables, isOutdated: () => false }
    const { folder, program } = options
    const searchPath = listSearchPath()
    const own = { program, isInstalled: !command[0].includes(sep), folder, own: [home, temporary], exchange }
    const found = listDevices(driver.devices)
    const devices = found.map(({ path }) => path)
    const needs = { ...own, searchPath, devices, variables: chosen, allowRead, allowWrite, secrets }
    const rules: Rules = {
      paths: listPathRules(needs),
      ports: listPorts(chosen, allowPorts),
      needsSockets: needsSockets(needs),
      searchPath: searchPath.join(delimiter) || undefined,
      maxVersion
    }
    const isOutdated = (): boolean => usesGpu(chosen) && !isDeepStrictEqual(found, listDevices(driver.devices))
    return { command: withLandlock(rules, command), variables, isOutdated }
  }

  const explain = (reason: string): string => {
    const chosen = chooseVariables(process.env, allowVariables)
    const variables = Object.keys(process.env).filter((name) => !(name in chosen))
    const advice = adviceFor(reason, { variables, secrets: (options.secrets ?? []).map((path) => resolve(path)) })
    return isConfined && advice !== undefined ? `${reason.replace(/\.$/, "")}. ${advice}` : reason
  }

  return {
    launch: Effect.gen(function*() {
      if (hasGpu()) yield* makeGpuDevices(driver)
      const temporary = yield* makeTemporary
      return yield* Effect.try({ try: () => prepareLaunch(temporary), catch: writeFailed(temporary) })
    }),
    makeFolder: foldersIn(scratch, exchangeName),
    scratch,
    explain
  }
})
