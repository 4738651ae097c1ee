/** Leaves orphans as a prover can. Then says how many zombies there are, and ends with 7 at SIGTERM or SIGINT. */
import { execFileSync } from "node:child_process"
import { readFileSync } from "node:fs"
import { setTimeout as sleep } from "node:timers/promises"
import { restartBelowInit } from "../../../src/platform/process/Init.ts"

restartBelowInit()
process.on("SIGTERM", () => process.exit(7)).on("SIGINT", () => process.exit(7))
const orphans = execFileSync("sh", ["-c", "sleep 0.2 & echo $!; sleep 0.2 & echo $!"], { encoding: "utf8" })

const isLeft = (pid: string) => {
  try {
    return process.kill(Number(pid), 0)
  } catch {
    return false
  }
}
const zombies = () => orphans.trim().split("\n").filter(isLeft).length
for (let tries = 0; tries < 100 && zombies() > 0; tries++) await sleep(100)
console.log(JSON.stringify({ zombies: zombies(), input: readFileSync(0, "utf8"), args: process.argv.slice(2) }))
await sleep(60_000)
