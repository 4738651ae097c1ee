/**
 * The `lignum` command as a bundle, which starts in less than half of the time. It is built once for each state of the
 * sources. A test of how the sources load starts `src/main.ts` instead.
 */
import { execFileSync } from "node:child_process"
import { createHash } from "node:crypto"
import { existsSync, globSync, readFileSync, renameSync, rmSync, statSync } from "node:fs"
import { join } from "node:path"
import { buildFolder, packageRoot } from "../../src/platform/process/Folders.ts"

const bundles = join(buildFolder, "command")
const day = 86_400_000

const hashOfSources = (): string => {
  const inputs = ["src/**/*.ts", "packaging/*.ts", "test/support/command.ts", "package-lock.json"]
  const hash = createHash("sha256")
  for (const file of globSync(inputs, { cwd: packageRoot }).toSorted()) {
    hash.update(file).update(readFileSync(join(packageRoot, file)))
  }
  return hash.digest("hex").slice(0, 16)
}

let main: string | undefined

/** The file to start in the place of `src/main.ts`. */
export const bundledMain = (): string => {
  main ??= join(bundles, hashOfSources(), "main.js")
  if (!existsSync(main)) execFileSync(process.execPath, [import.meta.filename, join(main, "..")])
  return main
}

/** The entry of a checkout. An earlier release runs from its sources. */
export const mainOf = (checkout: string): string =>
  checkout === packageRoot ? bundledMain() : join(checkout, "src/main.ts")

const buildInto = async (folder: string): Promise<void> => {
  const { bundle } = await import("../../packaging/bundle.ts")
  const entry = `import.meta.resolve("./main.js")`
  const handler = (code: string) => ({
    code: code.replace(`moduleUrl("../../main.ts", import.meta.url)`, entry),
    map: null
  })
  const forChildren = { name: "bundled-children", transform: { filter: { id: /\/Programs\.ts$/ }, handler } }
  for (const old of globSync(join(bundles, "*"))) {
    const age = Date.now() - (statSync(old, { throwIfNoEntry: false })?.mtimeMs ?? 0)
    if (age > day) rmSync(old, { recursive: true, force: true })
  }
  // Another test may build the same bundle meanwhile.
  const own = `${folder}.${process.pid}`
  await bundle(join(packageRoot, "src/main.ts"), own, [forChildren])
  if (existsSync(folder)) rmSync(own, { recursive: true })
  else renameSync(own, folder)
}

if (import.meta.main) await buildInto(process.argv[2]!)
