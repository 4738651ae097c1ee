/** Runs the commands of an example's README in a copy of its folder. */
import { Effect } from "effect"
import { cpSync, readFileSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { guideShell, temporaryFolder } from "./guideShell.ts"
import { blocksOf } from "../documents/guideBlocks.ts"

export interface ExampleOptions {
  /** Its name below `examples`. */
  readonly folder: string
  readonly files: ReadonlyArray<string>
  /** The ports that it names. The copy has others, because other tests may use them. */
  readonly ports: ReadonlyArray<number>
  /** Other words to replace in its commands and configurations. */
  readonly changes: Readonly<Record<string, string>>
  /** Replaces the README, for a test that runs only some of its commands. */
  readonly guide?: string
}

/** Copies an example until the scope closes. */
export const copyExample = Effect.fnUntraced(function*(options: ExampleOptions) {
  const root = yield* temporaryFolder
  const folder = join(root, "examples", options.folder)
  for (const name of options.files)
    cpSync(join(packageRoot, "examples", options.folder, name), join(folder, name), { recursive: true })
  for (const name of ["contracts", "node_modules", "src"]) symlinkSync(join(packageRoot, name), join(root, name))
  const ports = yield* freePorts(options.ports.length)
  const changes: Readonly<Record<string, unknown>> = {
    ...options.changes,
    ...Object.fromEntries(options.ports.map((port, i) => [port, ports[i]]))
  }
  const changed = (name: string) =>
    readFileSync(join(folder, name), "utf8").replace(
      new RegExp(`\\b(${Object.keys(changes).join("|")})\\b`, "g"),
      (found) => String(changes[found])
    )
  for (const name of options.files.filter((file) => /\.(json|sh)$/.test(file)))
    writeFileSync(join(folder, name), changed(name))

  const guide = options.guide ?? changed("README.md")
  return {
    ...(yield* guideShell(guide, folder)),
    /** The README's shell blocks, by their names in `guideBlocks.ts`. */
    commands: options.guide === undefined ? blocksOf(`examples/${options.folder}/README.md`, guide) : {},
    at: (name: string) => join(folder, name),
    /** What the copy serves at its ports. */
    urls: ports.map((port) => `http://127.0.0.1:${port}`)
  }
})
