// @module-tag realtime
/** Real processes get a signal while they wait for a server that never answers. */
import { spawn } from "node:child_process"
import { once } from "node:events"
import { rmSync, writeFileSync } from "node:fs"
import { createServer } from "node:http"
import { text } from "node:stream/consumers"
import { expect, it, onTestFinished } from "vitest"
import { leastJoin } from "../prover/node/configurations.ts"
import { bundledMain } from "../support/command.ts"
import { commandManifest, enterOperatorFolder } from "./operatorFolder.ts"

it.each([
  ["check deployment silent.json --as-prover --l1", "SIGINT", 130],
  ["check source --source", "SIGTERM", 143],
  ["status --check --url", "SIGINT", 130],
  ["watch --join silent.json --once --l1", "SIGTERM", 143],
  ["watch --join silent.json --l1", "SIGTERM", 0],
  ["devnet --until-updates 1 --source", "SIGINT", 130],
  ["devnet --source", "SIGINT", 0]
])("lignum %s URL ends at %s with %d", async (line, signal, wanted) => {
  enterOperatorFolder(commandManifest)
  rmSync("join.json")
  writeFileSync("silent.json", JSON.stringify(leastJoin))
  const server = createServer().listen(0, "127.0.0.1")
  onTestFinished(() => server.close().closeAllConnections())
  await once(server, "listening")
  const words = [bundledMain(), ...line.split(" "), `http://127.0.0.1:${server.address().port}`]
  const child = spawn(process.execPath, words, {
    stdio: ["ignore", "ignore", "pipe"],
    timeout: 60_000,
    killSignal: "SIGKILL"
  })
  const ended = Promise.all([once(child, "exit"), text(child.stderr)])
  await Promise.race([once(server, "request"), ended])
  child.kill(signal)
  const [[code], stderr] = await ended
  expect([code, stderr.includes(`was stopped by ${signal} before it had finished`)], stderr).toEqual([
    wanted,
    wanted !== 0
  ])
})
