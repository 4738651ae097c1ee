/** Runs the commands of an example's README in a copy of its folder. */
import { Effect } from "effect"
import { execFile } from "node:child_process"
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { delimiter, join } from "node:path"
import { fileURLToPath } from "node:url"
import { promisify } from "node:util"
import { packageRoot } from "../../src/platform/process/Folders.ts"
import { freePorts } from "../../src/platform/net/FreePorts.ts"
import { runWatched } from "../../src/platform/process/Watched.ts"

const entryPoints = fileURLToPath(new URL("entryPoints.ts", import.meta.url))

export interface ExampleOptions {
  /** Its name below `examples`. */
  readonly folder: string
  readonly files: ReadonlyArray<string>
  /** The ports that it names. The copy has others, because other tests may use them. */
  readonly ports: ReadonlyArray<number>
  /** Other words to replace in its commands and configurations. */
  readonly changes: Readonly<Record<string, string>>
}

/** Copies an example until the scope closes. */
export const copyExample = Effect.fnUntraced(function*(options: ExampleOptions) {
  const root = yield* Effect.acquireRelease(
    Effect.sync(() => mkdtempSync(join(tmpdir(), "lignum-example-"))),
    (path) => Effect.sync(() => rmSync(path, { recursive: true }))
  )
  const folder = join(root, "examples", options.folder)
  for (const name of options.files) cpSync(join(packageRoot, "examples", options.folder, name), join(folder, name), { recursive: true })
  for (const name of ["contracts", "node_modules"]) symlinkSync(join(packageRoot, name), join(root, name))
  const ports = yield* freePorts(options.ports.length)
  const changes: Readonly<Record<string, unknown>> = { ...options.changes, ...Object.fromEntries(options.ports.map((port, i) => [port, ports[i]])) }
  const changed = (name: string) =>
    readFileSync(join(folder, name), "utf8").replace(new RegExp(`\\b(${Object.keys(changes).join("|")})\\b`, "g"), (found) => String(changes[found]))
  for (const name of ["rollup.json", "node.json"]) writeFileSync(join(folder, name), changed(name))

  const bin = join(root, "bin")
  mkdirSync(bin)
  writeFileSync(join(bin, "lignum"), `#!/bin/sh\nexec "${process.execPath}" --no-warnings "${join(packageRoot, "src", "main.ts")}" "$@"\n`, { mode: 0o755 })
  writeFileSync(join(bin, "node"), `#!/bin/sh\nexec "${process.execPath}" --no-warnings --import "${entryPoints}" "$@"\n`, { mode: 0o755 })
  // Another node on this machine may use the usual port of the API.
  const env = { ...process.env, LIGNUM_API_PORT: "0", PATH: [bin, join(packageRoot, "node_modules", ".bin"), process.env.PATH].join(delimiter) }
  const said: Array<string> = []
  return {
    at: (name: string) => join(folder, name),
    /** The README's commands, in order. */
    commands: [...changed("README.md").matchAll(/^```sh\n([^]*?)^```/gm)].map(([, text]) => text!.trim()),
    /** What the copy serves at its ports. */
    urls: ports.map((port) => `http://127.0.0.1:${port}`),
    /** Runs commands until all have ended. Fails if one of them fails. */
    run: (text: string) => Effect.promise(() => promisify(execFile)("bash", ["-ec", text], { cwd: folder, env })),
    /** Runs a program until the scope closes. */
    start: (line: string) =>
      Effect.map(runWatched(["bash", "-c", `cd "${folder}" && exec ${line}`], { env }), (child) => {
        for (const output of [child.stdout, child.stderr]) output.on("data", (chunk: Buffer) => said.push(String(chunk)))
      }),
    /** What all programs have printed. */
    said: () => said.join("")
  }
})
