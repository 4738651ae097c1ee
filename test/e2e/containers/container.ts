/** A STAND-IN for a container runtime: Linux's namespaces, a read-only root, and a user without any privilege. */
import { Array, Effect, Result } from "effect"
import { execFile, execFileSync } from "node:child_process"
import { randomUUID } from "node:crypto"
import { once } from "node:events"
import { globSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { promisify } from "node:util"
import { temporaryFolder } from "../examples/guideShell.ts"
import { image } from "./image.ts"

export interface Container {
  readonly args: ReadonlyArray<string>
  readonly env: Readonly<Record<string, string>>
  /** Each is `FOLDER:PATH:ro` or `FOLDER:PATH:rw`. */
  readonly mounts: ReadonlyArray<string>
  readonly user: number
  /** The first one is the user's own. */
  readonly groups: ReadonlyArray<number>
  readonly mebibytes: number
}

const asUser = ({ env, groups, user }: Container) => [
  ...`setpriv --reuid ${user} --regid ${groups[0]} --groups ${groups.join()}`.split(" "),
  ..."--no-new-privs --bounding-set -all --pdeathsig KILL".split(" "),
  ...`env --ignore-environment --chdir ${image.workdir}`.split(" "),
  ...Object.entries({ ...image.env, ...env }).map((pair) => pair.join("="))
]

const tryRead = (file) => Result.try(() => readFileSync(file, "utf8"))

const unshare = "unshare --cgroup --ipc --mount --pid --uts --kill-child".split(" ")

/** Runs a container in a network namespace, under a new host name, until the scope closes. */
export const startContainer = Effect.fnUntraced(function*(network, container: Container) {
  const { args, mebibytes, mounts } = container
  const setup = [join(import.meta.dirname, "container.sh"), yield* temporaryFolder, randomUUID(), mebibytes * 2 ** 20]
  const command = [...asUser(container), ...image.entrypoint, ...args]
  const child = yield* network.spawn([...unshare, "bash", ...setup, ...mounts, "--", ...command], "pipe")
  const closed = once(child, "close")
  const said = []
  for (const output of [child.stdout, child.stderr]) output.on("data", (chunk) => said.push(chunk))
  const first = () => Number(execFileSync("pgrep", ["--parent", child.pid]))
  return {
    log: () => said.join(""),
    hasEnded: () => child.exitCode !== null,
    /** The `status` file of each process. */
    processes: () => Array.filterMap(globSync(`/proc/${first()}/root/proc/[0-9]*/status`), tryRead),
    /** Runs a command beside the container's program, as `kubectl exec` does. Returns the command's output. */
    exec: (...words) =>
      Effect.promise(async () => {
        const enter = ["--all", "--root", "--target", first(), ...asUser(container)]
        const { stderr, stdout } = await promisify(execFile)("nsenter", [...enter, ...words]).catch((failed) => failed)
        return stdout + stderr
      }),
    /** Signals process 1, and returns its exit code. */
    stop: (signal) =>
      Effect.promise(async () => {
        process.kill(first(), signal)
        return (await closed)[0]
      })
  }
})
