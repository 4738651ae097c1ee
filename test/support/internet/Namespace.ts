/**
 * A network namespace that cannot outlive this process.
 *
 * A namespace of `ip netns add` has a name, and stays when a test crashes. This one has no name, so the kernel removes
 * it with its last process, and all of its processes end with this one.
 */
import { Effect, type Scope } from "effect"
import { type ChildProcess, execFile, spawn, type StdioOptions } from "node:child_process"
import { once } from "node:events"
import { promisify } from "node:util"

export interface Namespace {
  /** The process that keeps the namespace. `ip` and `/proc` know a namespace by such an id. */
  readonly pid: number
  /** Put before a command, this runs it in the namespace. The command keeps its process id. */
  readonly prefix: ReadonlyArray<string>
  /** Starts a command, and kills it when the scope closes. By default, it shares this process's standard error. */
  readonly spawn: (
    command: ReadonlyArray<string>,
    stdio?: StdioOptions
  ) => Effect.Effect<ChildProcess, never, Scope.Scope>
  /** Runs a shell script to its end, and returns its output. */
  readonly run: (script: string) => Effect.Effect<string>
}

const endsWithParent: ReadonlyArray<string> = ["setpriv", "--pdeathsig", "KILL"]

const kill = (child: ChildProcess): Effect.Effect<void> =>
  Effect.promise(async () => {
    if (child.kill("SIGKILL")) await once(child, "exit")
  })

const start: Namespace["spawn"] = ([program, ...args], stdio = ["pipe", "pipe", "inherit"]) =>
  Effect.acquireRelease(Effect.sync(() => spawn(program!, args, { stdio })), kill)

/** Waits for the next output of a process. Dies if the process ends first. */
export const nextOutput = (child: ChildProcess): Effect.Effect<string> =>
  Effect.callback((resume) => {
    const onClose = () => resume(Effect.die(new Error(`${child.spawnargs.join(" ")} has ended`)))
    child.once("close", onClose).stdout!.once("data", (chunk: Buffer) => {
      child.off("close", onClose)
      resume(Effect.succeed(String(chunk).trim()))
    })
  })

/** Makes a namespace whose only interface is its loopback. */
export const openNamespace: Effect.Effect<Namespace, never, Scope.Scope> = Effect.gen(function*() {
  const keeper = yield* start(["unshare", "--net", "sh", "-c", "ip link set lo up && echo ready && exec cat"])
  // Before it has answered, the keeper may still be in the machine's own namespace.
  yield* nextOutput(keeper)
  const entry = `--net=/proc/${keeper.pid}/ns/net`
  const prefix = ["nsenter", entry, ...endsWithParent]
  return {
    pid: keeper.pid!,
    prefix,
    spawn: (command, stdio) => start([...prefix, ...command], stdio),
    run: (script) =>
      Effect.promise(async (signal) => {
        const { stdout } = await promisify(execFile)("nsenter", [entry, "sh", "-ec", script], { signal })
        return stdout
      })
  }
})
