/**
 * Runs servers as child processes that end when this process ends, even if it is killed.
 */
import { Effect, Redacted, type Scope } from "effect"
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process"
import type { Writable } from "node:stream"

/**
 * A shell script that stops the child when the pipe from this process closes, which also happens when this process is
 * killed. The script exits when the child does, and with its code. A frozen child acts on the signal only once it is
 * continued.
 */
const watchdog = (signal: string) =>
  [
    `exec 3<&0`,
    `"$@" 3<&- & child=$!`,
    `stop() { kill -${signal} $child; kill -CONT $child; } 2>/dev/null`,
    `trap stop TERM INT`,
    `{ read -r _ <&3; stop; } 2>/dev/null & reader=$!`,
    `wait $child; code=$?`,
    `kill $reader 2>/dev/null`,
    `exit $code`
  ].join("\n")

/** How a program is run. */
export interface WatchedOptions {
  /** The signal that stops the program cleanly. */
  readonly signal?: "TERM" | "INT"
  /** The user to run as. Default: the current one. */
  readonly user?: { readonly uid: number; readonly gid: number } | undefined
  readonly env?: NodeJS.ProcessEnv
  /** The program can read it from {@link secretDescriptor}. */
  readonly secret?: Redacted.Redacted<string> | undefined
  /** Whether the program gets a socket to this process at {@link channelDescriptor}. */
  readonly hasChannel?: boolean
}

/** The file descriptor from which a child reads its secret. The watchdog uses 3. */
export const secretDescriptor = 4

export const channelDescriptor = 5

/**
 * Runs a program until the scope closes, then stops it and waits for its exit. It is detached, so Ctrl-C in a terminal
 * does not reach it.
 */
export const runWatched = (
  [program, ...args]: readonly [string, ...Array<string>],
  { env, hasChannel = false, secret, signal = "TERM", user }: WatchedOptions = {}
): Effect.Effect<ChildProcessWithoutNullStreams, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const child = spawn("sh", ["-c", watchdog(signal), "sh", program, ...args], {
        stdio: [
          "pipe",
          "pipe",
          "pipe",
          "ignore",
          secret === undefined ? "ignore" : "pipe",
          hasChannel ? "pipe" : "ignore"
        ],
        detached: true,
        ...user,
        env: env ?? process.env
      })
      // A program that ends before it has read the secret breaks the pipe.
      if (secret) (child.stdio[secretDescriptor] as Writable).on("error", () => {}).end(Redacted.value(secret))
      return child as ChildProcessWithoutNullStreams
    }),
    (child) =>
      Effect.callback<void>((resume) => {
        if (child.exitCode !== null || child.signalCode !== null) return resume(Effect.void)
        child.once("exit", () => resume(Effect.void))
        child.stdin.end()
      })
  )
