/** A folder and a shell for each party, their daemons, and the clock that they share. */
import { Effect } from "effect"
import { execFile, spawn } from "node:child_process"
import { once } from "node:events"
import * as fs from "node:fs"
import { tmpdir } from "node:os"
import { delimiter, dirname, join } from "node:path"
import { freePorts } from "../../../../src/platform/net/FreePorts.ts"
import { packageRoot } from "../../../../src/platform/process/Folders.ts"
import { bundledMain } from "../../../support/command.ts"
import { until } from "../../../support/until.ts"

export const freePort = async () => (await Effect.runPromise(freePorts(1)))[0]

/** Ends a daemon when its input closes, even if the test was killed. */
const watchdog = "exec 3<&0; (read -r _ <&3; kill $$) >/dev/null 2>&1 &"

export class Machines {
  root = fs.mkdtempSync(join(tmpdir(), "lignum-lifecycle-"))
  daemons = new Map()
  #ahead = 0

  constructor() {
    const clock = join(import.meta.dirname, "clock.mjs")
    this.write("bin/lignum", `#!/bin/sh\nexec "${process.execPath}" --import "${clock}" "${bundledMain()}" "$@"\n`)
    fs.chmodSync(this.path("bin/lignum"), 0o700)
    this.write("clock", "0")
    this.env = {
      ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(LIGNUM_|OTEL_)|_proxy$/i.test(name))),
      PATH: [this.path("bin"), join(packageRoot, "node_modules/.bin"), process.env.PATH].join(delimiter),
      CLOCK_FILE: this.path("clock"),
      TMPDIR: this.#folder("tmp"),
      NO_COLOR: "1"
    }
  }

  /** In seconds. */
  now = () => Math.floor((Date.now() + this.#ahead) / 1_000)

  moveClock(seconds) {
    this.write("clock", String(this.#ahead += 1_000 * seconds))
  }

  path = (name) => join(this.root, name)
  has = (name) => fs.existsSync(this.path(name))
  read = (name) => fs.readFileSync(this.path(name), "utf8")
  json = (name) => JSON.parse(this.read(name))

  #folder(name) {
    fs.mkdirSync(this.path(name), { recursive: true })
    return this.path(name)
  }

  write(name, text) {
    this.#folder(dirname(name))
    fs.writeFileSync(this.path(`${name}.part`), text, { mode: 0o600 })
    fs.renameSync(this.path(`${name}.part`), this.path(name))
  }

  edit(name, change) {
    const value = this.json(name)
    change(value)
    this.write(name, JSON.stringify(value, null, 2))
  }

  note(text) {
    fs.appendFileSync(this.path("commands.log"), `${new Date().toISOString()} ${text}\n`)
  }

  /** Returns all that a command prints. Fails if the command does. */
  run(party, line) {
    return new Promise((resolve, reject) => {
      const options = { cwd: this.#folder(party), env: this.env, timeout: 600_000 }
      execFile("bash", ["-ec", line], options, (error, stdout, stderr) => {
        const text = `${party}$ ${line}\n${stdout}${stderr}`
        this.note(text)
        if (error) reject(new Error(text))
        else resolve(stdout + stderr)
      }).stdin.end()
    })
  }

  /** Starts or restarts a daemon, and waits until it listens. It keeps its settings, except for `options`. */
  async start(name, { options = "", ...changes } = {}) {
    await this.stop(name)
    const { line, party = name, port } = { ...this.daemons.get(name), ...changes }
    this.note(`${party}$ ${line} ${options} &`)
    const log = fs.openSync(this.path(`${name}.log`), "a")
    const setting = { cwd: this.#folder(party), env: this.env, stdio: ["pipe", log, log] }
    const child = spawn("bash", ["-c", `${watchdog} exec ${line} ${options}`], setting)
    fs.closeSync(log)
    this.daemons.set(name, { child, line, options, party, port, ended: once(child, "exit") })
    const answers = () => child.exitCode !== null || fetch(`http://127.0.0.1:${port}/livez`).then(() => true)
    await Effect.runPromise(until(`${name} listens`, answers, { every: "300 millis" }))
    if (child.exitCode !== null) throw new Error(`${name} has ended: ${this.read(`${name}.log`).slice(-1_000)}`)
  }

  async stop(name, signal = "SIGTERM") {
    const { child, ended } = this.daemons.get(name) ?? {}
    child?.kill(signal)
    await ended
  }

  async ask(name, route) {
    const url = `http://127.0.0.1:${this.daemons.get(name).port}${route}`
    return (await fetch(url, { signal: AbortSignal.timeout(60_000) })).json()
  }

  async stopAll() {
    await Promise.all([...this.daemons.keys()].map((name) => this.stop(name, "SIGKILL")))
  }
}
