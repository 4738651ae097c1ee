/** A shell for the commands of a guide, which notices those that a test leaves out. */
import { Effect, Exit } from "effect"
import { execFile } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { delimiter, join } from "node:path"
import { fileURLToPath, pathToFileURL } from "node:url"
import { promisify } from "node:util"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { runWatched } from "../../../src/platform/process/Watched.ts"
import { blocksIn, commandsOf } from "../documents/pages.ts"
import { bundledMain } from "../../support/command.ts"

const entryPoints = fileURLToPath(new URL("entryPoints.ts", import.meta.url))

/** An empty folder, until the scope closes. */
export const temporaryFolder = Effect.acquireRelease(
  Effect.sync(() => mkdtempSync(join(tmpdir(), "lignum-example-"))),
  (path) => Effect.sync(() => rmSync(path, { recursive: true }))
)

/** Variables with which `lignum` and `node` run this checkout. */
const environment = Effect.map(temporaryFolder, (bin) => {
  // A confined proving program runs this `node` too, and may read the folders in PATH, but not that of the tests.
  const hook = readFileSync(entryPoints, "utf8").replace("import.meta.url", `"${pathToFileURL(entryPoints)}"`)
  writeFileSync(join(bin, "entryPoints.mts"), hook)
  const programs = { lignum: `"${bundledMain()}"`, node: `--import "${join(bin, "entryPoints.mts")}"` }
  for (const [name, words] of Object.entries(programs)) {
    writeFileSync(join(bin, name), `#!/bin/sh\nexec "${process.execPath}" --no-warnings ${words} "$@"\n`, {
      mode: 0o755
    })
  }
  const PATH = [bin, join(packageRoot, "node_modules", ".bin"), process.env.PATH].join(delimiter)
  // Another node on this machine may use the usual port of the API.
  return { ...process.env, LIGNUM_API_PORT: "0", PATH }
})

/**
 * Runs a guide's commands in a folder. A test may add flags to them. If the scope closes without a failure, and one of
 * the commands was never run, the test fails.
 */
export const guideShell = Effect.fnUntraced(function*(guide: string, folder: string) {
  const env = yield* environment
  const commands = blocksIn(guide).filter(({ language }) => language === "sh").map(({ text }) => text)
  const said: Array<string> = []
  const typed: Array<string> = []
  const type = (text: string) => Effect.sync(() => void typed.push(...commandsOf(text)))
  yield* Effect.addFinalizer((exit) => {
    const left = commands.flatMap(commandsOf).filter((command) =>
      !typed.some((each) => `${each} `.startsWith(`${command} `))
    )
    return Exit.isSuccess(exit) && left.length > 0
      ? Effect.die(new Error(`never run: ${left.join("; ")}`))
      : Effect.void
  })
  return {
    /** Runs commands until all have ended. Fails if one of them fails. */
    run: (text: string) =>
      Effect.andThen(
        type(text),
        Effect.promise(() => promisify(execFile)("bash", ["-ec", text], { cwd: folder, env }))
      ),
    /** Runs a program until the scope closes. */
    start: (line: string) =>
      type(line).pipe(
        Effect.andThen(runWatched(["bash", "-c", `cd "${folder}" && exec ${line}`], { env })),
        Effect.map((child) => {
          for (const output of [child.stdout, child.stderr])
            output.on("data", (chunk: Buffer) => said.push(String(chunk)))
        })
      ),
    /** What all programs have printed. */
    said: () => said.join("")
  }
})
