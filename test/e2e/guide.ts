/** Follows a guide to the letter: saves its files and runs its commands, in their order. */
import { spawn } from "node:child_process"
import { once } from "node:events"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout } from "node:timers/promises"

interface Step {
  /** The paragraph before the block. */
  readonly says: string
  readonly language: string
  readonly text: string
}

const stepsOf = (file: string): ReadonlyArray<Step> =>
  [...readFileSync(file, "utf8").matchAll(/([^\n]+)\n\n```(\w+)\n([^]*?)```/g)].map(([, says, language, text]) => ({
    says: says!,
    language: language!,
    text: text!
  }))

export interface GuideOptions {
  readonly folder: string
  /** Changes the text of a step, such as its ports. */
  readonly amend: (text: string) => string
}

/** Follows a guide until its last command prints what `until` waits for. Ends all that it started. */
export const followGuide = async (
  file: string,
  { amend, folder }: GuideOptions,
  until: (output: string) => boolean
) => {
  let printed = ""
  let stopped: string | undefined
  const started: Array<() => void> = []
  const run = (command: string) => {
    // Another node on this machine may use the usual port.
    const env = { ...process.env, LIGNUM_API_PORT: "0" }
    const child = spawn("bash", ["-e", "-c", command], {
      cwd: folder,
      detached: true,
      env,
      stdio: ["ignore", "pipe", "pipe"]
    })
    let output = ""
    const keep = (chunk: Buffer) => {
      output += chunk.toString()
      printed += chunk.toString()
    }
    child.stdout.on("data", keep)
    child.stderr.on("data", keep)
    started.push(() => {
      try {
        process.kill(-child.pid!, "SIGKILL")
      } catch {
        // It has ended by itself.
      }
    })
    return once(child, "close").then(([code]) => ({ code: code as number | null, output }))
  }
  /**
   * Tries a command again for a while, as a reader would. What was started in another terminal may not be ready yet.
   */
  const succeed = async (command: string, attempts: number, isDone: (output: string) => boolean = () => true) => {
    for (let attempt = 0; attempt < attempts; attempt++) {
      const { code, output } = await run(command)
      if (code === 0 && isDone(output)) return
      if (stopped !== undefined) break
      await setTimeout(1_000)
    }
    throw new Error(`the guide's command failed: ${stopped ?? command}\n${printed}`)
  }
  try {
    const steps = stepsOf(file)
    const commands = steps.filter(({ language }) => language === "sh")
    for (const step of steps) {
      const text = amend(step.text)
      const name = /`([\w.]+)`/.exec(step.says)?.[1]
      if (step.language === "json" && /^save /i.test(step.says)) writeFileSync(join(folder, name!), text)
      else if (step.language !== "sh") continue
      else if (/terminal/.test(step.says)) void run(text).then(() => stopped = text)
      else if (step !== commands.at(-1)) await succeed(text, 10)
      else await succeed(text, 600, until)
    }
  } finally {
    for (const end of started) end()
  }
}
