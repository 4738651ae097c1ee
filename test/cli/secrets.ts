/** Looks for secrets in everything that a running node shows to others. */
import { assert } from "@effect/vitest"
import type { ChildProcess } from "node:child_process"
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout } from "node:timers/promises"
import { commandOf } from "../support/processes.ts"
import { descendants } from "./lignum.ts"

/** Node's options with which a process writes into a folder what it would write in a crash, at SIGUSR2. */
export const reportingTo = (folder: string) => `--report-on-signal --report-directory=${folder}`

/**
 * Fails if a secret is in the node's log, its processes' arguments and environments, the answers of its API, or its
 * crash report.
 */
export const assertHidden = async (
  secrets: Readonly<Record<string, string>>,
  { child, lines }: { readonly child: ChildProcess; readonly lines: ReadonlyArray<{ readonly message: string }> },
  reports: string
) => {
  const shown = new Map([["the log", JSON.stringify(lines)]])
  for (const pid of [child.pid!, ...descendants(child.pid!)]) shown.set(`process ${pid}`, commandOf(pid))

  const [, api] = /can be watched at (http:\S+?)\/?"/.exec(shown.get("the log")!)!
  for (const path of ["state", "openapi.json"]) shown.set(path, await (await fetch(`${api}/api/v1/${path}`)).text())

  child.kill("SIGUSR2")
  const report = () =>
    readdirSync(reports).map((name) => readFileSync(join(reports, name), "utf8")).find((text) =>
      text.endsWith("}\n") || text.endsWith("}")
    )
  while (report() === undefined) await setTimeout(50)
  shown.set("the crash report", report()!)

  assert.include(shown.get(`process ${child.pid}`), "--config", "the places can be read")
  assert.include(shown.get("the crash report"), "javascriptStack")
  for (const [name, secret] of Object.entries(secrets))
    for (const [place, text] of shown)
      assert.isFalse(text.toLowerCase().includes(secret.replace(/^0x/, "").toLowerCase()), `${name} is in ${place}`)
}
