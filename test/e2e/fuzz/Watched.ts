/**
 * Runs a decoder's cases in a process of its own, and notices when a case never ends or takes all memory.
 */
import { fork } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import type { Findings, FuzzOptions } from "./Fuzz.ts"

/** Seconds of processor time, of which a case takes thousandths. */
const longest = 60
const megabytes = 2_048

/** Seconds of processor time that a process has taken. Linux counts them in hundredths. */
const processorTime = (pid: number): number => {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").replace(/^.*\) /, "").split(" ")
  return (Number(fields[11]) + Number(fields[12])) / 100
}

/** What is known of a decoder whose process had to be stopped. */
const stoppedAt = (decoder: string, number: number, what: string): Findings => ({
  decoder,
  cases: number + 1,
  accepted: 0,
  refused: 0,
  defects: [{ case: number, cases: 1, what, input: "", alone: true }],
  dearest: { case: number, bytes: 0, milliseconds: 0, ratio: 0 },
  growth: 1,
  seconds: 0
})

export const fuzzWatched = (decoder: string, { cases, seed }: FuzzOptions): Promise<Findings> =>
  new Promise((resolve) => {
    const folder = mkdtempSync(join(tmpdir(), "lignum-fuzz-"))
    const file = join(folder, "case")
    writeFileSync(file, "0")
    const current = () => Number(readFileSync(file, "utf8"))
    const child = fork(fileURLToPath(new URL("./child.ts", import.meta.url)), [
      decoder,
      String(cases),
      String(seed),
      file
    ], {
      execArgv: ["--expose-gc", "--no-warnings", "--max-semi-space-size=64", `--max-old-space-size=${megabytes}`]
    })
    let last = { number: -1, at: 0 }
    let hangs = false
    const timer = setInterval(() => {
      const now = processorTime(child.pid!)
      const number = current()
      // Behind the last case, what was found is looked at again.
      if (number !== last.number || number === cases - 1) last = { number, at: now }
      else if (now - last.at > longest) hangs = child.kill("SIGKILL")
    }, 1_000)
    let findings: Findings | undefined
    child.once("message", (found: Findings) => (findings = found))
    child.once("exit", (code, signal) => {
      clearInterval(timer)
      const what = hangs
        ? `it does not end: it took ${longest} s of processor time`
        : `its process ended with ${code ?? signal}: it may have taken all memory`
      resolve(findings ?? stoppedAt(decoder, current(), what))
      rmSync(folder, { recursive: true })
    })
  })
