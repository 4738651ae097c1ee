/** Prometheus' own tool, which checks metrics and rules. */
import { spawnSync } from "node:child_process"

/** Whether promtool is installed. If not, this says that tests are skipped. */
export const hasPromtool: boolean = spawnSync("promtool", ["--version"]).status === 0
if (!hasPromtool)
  console.warn(
    "promtool is not installed, so its checks are skipped: install Prometheus (`apt-get install prometheus`)"
  )

/** Runs promtool. Returns what it says if it finds a fault, and an empty text otherwise. */
export const promtool = (args: ReadonlyArray<string>, input = ""): string => {
  const { status, stderr, stdout } = spawnSync("promtool", args, { input, encoding: "utf8" })
  return status === 0 ? "" : `${stdout}${stderr}` || `promtool ended with ${status}`
}
