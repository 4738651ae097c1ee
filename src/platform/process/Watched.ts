/**
 * The one way to run a child process. The child, and all that it starts, end with their scope, and also if this process
 * is killed.
 *
 * Each child runs under a shell that reads a socket from this process, its lifeline. The system closes that socket when
 * this process dies, and closing the scope does the same, so both cases take the same path.
 */
import { Deferred, Effect, Redacted, Result, type Scope } from "effect"
import { type ChildProcessWithoutNullStreams, spawn, type SpawnOptions } from "node:child_process"
import { constants } from "node:os"
import type { Duplex } from "node:stream"

export interface WatchedOptions {
  /** The signal that stops the program. Default: TERM. */
  readonly signal?: "TERM" | "INT" | "KILL"
  /** How long the program may take to stop before it is killed. Default: `defaultStopSeconds`. */
  readonly stopSeconds?: number
  /** The user to run as. Default: the current one. */
  readonly user?: { readonly uid: number; readonly gid: number } | undefined
  /** Its whole environment. Default: this process's. */
  readonly env?: NodeJS.ProcessEnv | undefined
  /** The folder that it runs in. Default: this process's. */
  readonly folder?: string | undefined
  /** Whether the caller writes to its standard input. Otherwise that is closed at once. */
  readonly hasInput?: boolean
  /** The program can read it from {@link secretDescriptor}. */
  readonly secret?: Redacted.Redacted<string> | undefined
  /** Whether the program gets a socket to this process at {@link channelDescriptor}. */
  readonly hasChannel?: boolean
}

/** The process of the shell, which has the program's pipes. */
export interface WatchedProcess extends ChildProcessWithoutNullStreams {
  /** The process id of the program itself. */
  readonly programPid: Effect.Effect<number>
  /**
   * Waits until the program has ended and its output is read. Returns its exit code, which is 128 and the signal's
   * number if a signal ended it.
   */
  readonly ended: Effect.Effect<number>
  /** Kills the program at once, with all that it has started. */
  readonly killGroup: () => void
}

const lifelineDescriptor = 3

export const secretDescriptor = 4

export const channelDescriptor = 5

/** It exceeds the time for which a host of a cluster finishes its proofs. */
const defaultStopSeconds = 45

/**
 * How long output is read after the program's end. A process that left the program's process group may keep it open for
 * ever.
 */
export const lateOutput = "1 second"

/** The shell command that returns when the lifeline closes. */
const awaitLifelineEnd = `read -r _ <&${lifelineDescriptor}`

/**
 * Returns a shell script that runs a program, stops it when the lifeline closes, and exits with its code.
 *
 * The shell outlasts the signals that a service manager sends to all processes. It closes its own input and output, so
 * that this process notices when the program closes them. A frozen program acts on a signal only once it is continued.
 */
const watchdog = ({ signal = "TERM", stopSeconds = defaultStopSeconds }: WatchedOptions): string => {
  const askToStop = signal === "KILL" ? "" : `kill -${signal} $program; kill -CONT $program; sleep ${stopSeconds} && `
  return [
    `exec 9<&0`,
    `"$@" <&9 ${lifelineDescriptor}<&- 9<&- & program=$!`,
    `trap '' TERM INT PIPE`,
    `exec <&- 9<&- >&-`,
    `{ ${awaitLifelineEnd}; ${askToStop}kill -KILL 0; } >/dev/null 2>&1 & guard=$!`,
    `echo $program 2>/dev/null >&${lifelineDescriptor}`,
    `wait $program; code=$?`,
    // The hang-up ends the guard's `sleep`.
    `exec 2>/dev/null; kill -KILL $guard; wait $guard; trap '' HUP; kill -HUP 0`,
    `exit $code`
  ].join("\n")
}

/** Starts a shell script in a session of its own, so Ctrl-C in a terminal does not reach it. */
const spawnShell = (
  script: string,
  args: ReadonlyArray<string>,
  options: SpawnOptions
): ChildProcessWithoutNullStreams =>
  spawn("sh", ["-c", script, "sh", ...args], { ...options, detached: true }) as ChildProcessWithoutNullStreams

/** Returns a child's socket, whose errors are ignored: they only mean that the child has ended. */
export const socketOf = ({ stdio }: ChildProcessWithoutNullStreams, descriptor: number): Duplex =>
  ((stdio as ReadonlyArray<unknown>)[descriptor] as Duplex).on("error", () => {})

/** Returns the name of the signal that an exit code stands for, if any. */
export const signalOf = (exitCode: number): string | undefined =>
  Object.entries(constants.signals).find(([, number]) => number === exitCode - 128)?.[0]

/** Starts a program, and stops it when the scope closes, which waits for its exit. */
export const startWatched = Effect.fnUntraced(function*(
  command: readonly [string, ...ReadonlyArray<string>],
  options: WatchedOptions = {}
): Effect.fn.Return<WatchedProcess, Error, Scope.Scope> {
  const { env, folder, hasChannel, hasInput, secret, signal, user } = options
  const optional = [secret !== undefined, hasChannel].map((isOpen) => isOpen ? "pipe" as const : "ignore" as const)
  const child = yield* Effect.try({
    try: () =>
      spawnShell(watchdog(options), command, {
        ...user,
        cwd: folder,
        env,
        stdio: ["pipe", "pipe", "pipe", "pipe", ...optional]
      }),
    catch: (error) => error as Error
  })
  if (child.pid === undefined) {
    return yield* Effect.callback<never, Error>((resume) =>
      void child.once("error", (error) => resume(Effect.fail(error)))
    )
  }
  const signalGroup = (name: NodeJS.Signals): void => void Result.try(() => process.kill(-child.pid!, name))
  const pid = Deferred.makeUnsafe<number>()
  const exited = Deferred.makeUnsafe<number>()
  const closed = Deferred.makeUnsafe<void>()
  const lifeline = socketOf(child, lifelineDescriptor)
  lifeline.once("data", (line) => Deferred.doneUnsafe(pid, Effect.succeed(Number(line))))
  child.once("close", () => Deferred.doneUnsafe(closed, Effect.void))
  child.once("exit", (code, name) => {
    // Processes that the program has left behind would keep its output open.
    signalGroup("SIGKILL")
    Deferred.doneUnsafe(exited, Effect.succeed(code ?? 128 + constants.signals[name!]))
  })
  const input = socketOf(child, 0)
  if (!hasInput) input.end()
  if (secret !== undefined) socketOf(child, secretDescriptor).end(Redacted.value(secret))

  const killGroup = (): void => Deferred.isDoneUnsafe(exited) ? undefined : signalGroup("SIGKILL")
  yield* Effect.addFinalizer(() => {
    lifeline.end()
    if (!Deferred.isDoneUnsafe(exited)) signalGroup(signal === "KILL" ? "SIGKILL" : "SIGCONT")
    return Deferred.await(exited)
  })
  const dropOutput = Effect.sync(() => [child.stdout, child.stderr].forEach((stream) => stream.destroy()))
  const drained = Effect.timeoutOrElse(Deferred.await(closed), { duration: lateOutput, orElse: () => dropOutput })
  const ended = Effect.tap(Deferred.await(exited), drained)
  return Object.assign(child, { programPid: Deferred.await(pid), ended, killGroup })
}, Effect.uninterruptible)

/** Like {@link startWatched}, for a caller that cannot go on if the system makes no process. */
export const runWatched = (
  ...args: Parameters<typeof startWatched>
): Effect.Effect<WatchedProcess, never, Scope.Scope> => Effect.orDie(startWatched(...args))

/** Deletes a folder if this process dies before the scope closes. It tries twice: a dying child may write there. */
export const deleteIfOrphaned = (folder: string): Effect.Effect<unknown, never, Scope.Scope> => {
  const script = `${awaitLifelineEnd}; rm -rf -- "$1" || { sleep 1; rm -rf -- "$1"; }`
  return Effect.acquireRelease(
    Effect.sync(() =>
      spawnShell(script, [folder], { stdio: ["ignore", "ignore", "ignore", "pipe"] }).on("error", () => {})
    ),
    (shell) => Effect.sync(() => shell.kill())
  )
}
