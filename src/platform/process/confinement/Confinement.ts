/**
 * Keeps a program that someone else wrote away from the operator's files, variables and processes. On Linux, the
 * kernel's Landlock enforces that. SECURITY.md says what stays open.
 */
import { Effect, type Scope } from "effect"
import { mkdirSync } from "node:fs"
import { join, resolve, sep } from "node:path"
import { fileURLToPath } from "node:url"
import { type WriteFailed, writeFailed } from "../../files/HashedFile.ts"
import { foldersIn, lastingScratchFolder, temporaryDisk } from "../../files/ScratchFolder.ts"
import { moduleUrl } from "../ModuleUrl.ts"
import { runProgram } from "../RunProgram.ts"
import { closeDebugger } from "./Debugger.ts"
import { chooseVariables, type Variables } from "./Environment.ts"
import { listPathRules, type PathRules } from "./PathRules.ts"

type Command = readonly [string, ...ReadonlyArray<string>]

/** What the operator allows a program beyond the defaults. */
export interface Allowances {
  readonly allowRead?: ReadonlyArray<string> | undefined
  readonly allowWrite?: ReadonlyArray<string> | undefined
  readonly allowVariables?: ReadonlyArray<string> | undefined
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
}

export interface Sandbox {
  /** Prepares one start. */
  readonly launch: Effect.Effect<Launch, WriteFailed>
  /** Makes a folder for the files of one request, until the scope closes. */
  readonly makeFolder: Effect.Effect<string, WriteFailed, Scope.Scope>
  /** The scratch folder. It changes if a cleaner has deleted it. A running program cannot use the new one. */
  readonly scratch: Effect.Effect<string, WriteFailed>
  /** Adds to the reason of a program's failure how to allow a path, if the program is confined. */
  readonly explain: (reason: string) => string
}

const launcher = fileURLToPath(moduleUrl("./LandlockLauncher.ts", import.meta.url))

/** Prefixes a command with the launcher that applies Landlock rules. */
const withLandlock = (rules: Partial<PathRules>, command: Command): Command => {
  return [process.execPath, "--disable-warning=ExperimentalWarning", launcher, JSON.stringify(rules), ...command]
}

/** The launcher's exit code if the kernel, or a filter of system calls, has no Landlock. */
const unavailable = 125

let knownObstacle: { readonly reason: string | undefined } | undefined

/**
 * Returns why this machine cannot confine a program, or undefined if it can. Any other failure of the trial counts as
 * "it can", so that a transient fault never starts a program unconfined.
 */
export const findObstacle: Effect.Effect<string | undefined> = Effect.gen(function*() {
  if (process.platform !== "linux") return "only Linux has Landlock"
  if (knownObstacle !== undefined) return knownObstacle.reason
  const trial = runProgram(withLandlock({ read: ["/"] }, ["true"]), { variables: chooseVariables(process.env, []) })
  const result = yield* Effect.orElseSucceed(trial, () => undefined)
  knownObstacle = { reason: result?.exitCode === unavailable ? result.lastWords : undefined }
  return knownObstacle.reason
})

const howToAllow = "The program is confined. If it lacks a path or a variable, add that to `proving.allowRead`, " +
  "`proving.allowWrite` or `proving.allowVariables` in prover.json. Without that file, or for a Unix socket or a GPU, " +
  "see docs/prover/confinement.md"

/**
 * Prepares the starts of a program. Its scratch folder is deleted with the scope. Where confinement is impossible, the
 * program only gets fewer variables, so the caller must first decide whether it may run: see {@link findObstacle}.
 */
export const openSandbox = Effect.fnUntraced(function*(
  { allowRead = [], allowVariables = [], allowWrite = [], command, data, folder, program, secrets = [] }: SandboxOptions
): Effect.fn.Return<Sandbox, never, Scope.Scope> {
  closeDebugger()
  const isConfined = (yield* findObstacle) === undefined
  const scratch = yield* lastingScratchFolder(resolve(data ?? temporaryDisk()))

  const prepareLaunch = (root: string): Launch => {
    const work = join(root, "work")
    const exchange = join(root, "files")
    for (const each of [work, exchange]) mkdirSync(each, { recursive: true, mode: 0o700 })
    const chosen = chooseVariables(process.env, allowVariables)
    const variables = { HOME: work, TMPDIR: work, ...chosen }
    if (!isConfined) return { command, variables }
    const closed = data === undefined ? secrets : [data, ...secrets]
    const own = { program, isInstalled: !command[0].includes(sep), folder, work, exchange, variables: chosen }
    const needs = { ...own, allowRead, allowWrite, secrets: closed }
    return { command: withLandlock(listPathRules(needs), command), variables }
  }

  return {
    launch: Effect.flatMap(scratch, (root) => Effect.try({ try: () => prepareLaunch(root), catch: writeFailed(root) })),
    makeFolder: foldersIn(scratch),
    scratch,
    explain: (reason) => isConfined ? `${reason.replace(/\.$/, "")}. ${howToAllow}` : reason
  }
})
