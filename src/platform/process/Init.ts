/**
 * Gives a container an init when lignum is its process 1.
 *
 * A process whose parent has ended passes to process 1, which must collect its exit code. Node collects only those of
 * its own children. So each cancelled proof would leave zombies, until the container may start no more processes.
 * Ending a prover's processes in order does not help, because a prover can leave orphans of its own.
 *
 * A shell collects every child while it waits. So process 1 becomes a shell, which starts lignum again.
 */
import { existsSync } from "node:fs"

const shell = "/bin/sh"

/** Runs a program, passes signals on to it, and ends with its exit code. A signal ends `wait` early. */
const init = [
  `exec 3<&0`,
  `"$@" <&3 3<&- & program=$!`,
  `for signal in INT TERM HUP QUIT USR1 USR2; do trap "woken=yes; kill -$signal $program 2>/dev/null" $signal; done`,
  `while woken=; wait $program; code=$?; [ -n "$woken" ]; do :; done`,
  `exit $code`
].join("\n")

/**
 * If this is process 1, replaces it with a shell that runs the same command and reaps orphans, and never returns. Does
 * nothing in any other process, or in a container without a shell.
 */
export const restartBelowInit = (): void => {
  if (process.pid !== 1 || !existsSync(shell)) return
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  process.execve?.(shell, [shell, "-c", init, "lignum", ...command], process.env)
}
