/** A throwaway copy of this machine with a running systemd, for commands that need root: `machine.sh`. */
import { assert } from "@effect/vitest"
import { Cause, Effect, Schedule } from "effect"
import { spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { join } from "node:path"
import { temporaryFolder } from "../examples/guideShell.ts"

const PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
const works = (command) => spawnSync("sh", ["-c", command], { env: { PATH } }).status === 0

const programs = ["/usr/lib/systemd/systemd", "systemd-creds", "sudo", "useradd", "script", "setpriv", "node", "npm"]
const needs = {
  "root, with the right to make namespaces": "test $(id -u) = 0 && unshare --cgroup --mount --pid --fork true",
  "a writable cgroup2": "test -w \"$(findmnt --noheadings --first-only --output TARGET --types cgroup2)\"",
  ...Object.fromEntries(programs.map((name) => [`the program ${name}`, `command -v ${name}`]))
}

/** The first thing that this machine lacks for it. */
export const missingForMachine = () => Object.keys(needs).find((need) => !works(needs[need]))

/** Runs a program until it ends, or until the scope closes its input. */
const attach = (program, args) =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const child = spawn(program, args, { env: { PATH, HOME: "/root" }, detached: true })
      const closed = once(child, "close")
      let said = ""
      for (const output of [child.stdout, child.stderr]) output.on("data", (chunk) => said += chunk)
      child.stdin.on("error", () => {})
      const look = Effect.sync(() => ({ isOver: child.exitCode !== null, found: said }))
      return {
        child,
        closed,
        type: (text) => Effect.sync(() => void child.stdin.write(`${text}\n`)),
        /** Waits until it has printed a text, and returns the match. */
        prints: (pattern) =>
          look.pipe(
            Effect.repeat({
              schedule: Schedule.spaced("200 millis"),
              until: ({ found, isOver }) => isOver || pattern.test(found)
            }),
            Effect.timeoutOrElse({
              duration: "5 minutes",
              orElse: () => Effect.die(new Cause.TimeoutError(`it did not print ${pattern}:\n${said}`))
            }),
            Effect.map(() => pattern.exec(said) ?? assert.fail(`it did not print ${pattern}:\n${said}`))
          ),
        /** Waits until it has succeeded, and returns what it printed. */
        succeeds: Effect.map(
          Effect.promise(() => closed),
          ([code]) => code === 0 ? said : assert.fail(`${args.at(-1)}\n${said}`)
        )
      }
    }),
    ({ child }) => Effect.sync(() => void child.stdin.end())
  )

/** Starts the machine until the scope closes, which ends all of its programs. */
export const startMachine = Effect.fnUntraced(function*(shared) {
  const folder = yield* temporaryFolder
  const machine = yield* attach("bash", [join(import.meta.dirname, "machine.sh"), folder, ...shared])
  yield* Effect.addFinalizer(() => Effect.promise(() => (machine.child.stdin.end(), machine.closed)))
  const [, parent] = yield* machine.prints(/^(\d+)$/m)
  const enter = `exec nsenter --all --target $(pgrep --parent ${parent}) bash -e -o pipefail -c "$0"`
  /** Starts commands as the machine's root. */
  const start = (commands) => attach("bash", ["-c", enter, commands])
  const run = (commands) => Effect.scoped(Effect.flatMap(start(commands), ({ succeeds }) => succeeds))

  const booted = Effect.sandbox(run("test -d /run/systemd/journal && systemctl is-active systemd-journald"))
  yield* Effect.retry(booted, { schedule: Schedule.spaced("500 millis"), times: 60 })
  return { run, start }
})
