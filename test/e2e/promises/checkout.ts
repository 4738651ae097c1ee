import { Effect } from "effect"
import { execFileSync, spawnSync } from "node:child_process"
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs"
import { join } from "node:path"
import { buildFolder, packageRoot } from "../../../src/platform/process/Folders.ts"

/** Whether this checkout has a revision. If not, it says why tests are skipped. */
export const hasRevision = (revision: string): boolean => {
  const has = spawnSync("git", ["cat-file", "-e", `${revision}^{commit}`], { cwd: packageRoot }).status === 0
  if (!has) console.warn(`No node of ${revision} is tested, because git or that commit is missing here.`)
  return has
}

/** The source of an earlier revision, with this checkout's packages, or with those of its own lock file. */
export const checkoutOf = (revision: string, packages: "present" | "locked" = "present") =>
  Effect.acquireRelease(
    Effect.sync(() => {
      mkdirSync(buildFolder, { recursive: true })
      const folder = mkdtempSync(join(buildFolder, `${revision}-`))
      execFileSync("git", ["archive", "--output", join(folder, "source.tar"), revision], { cwd: packageRoot })
      execFileSync("tar", ["-xf", "source.tar"], { cwd: folder })
      if (packages === "locked") execFileSync("npm", ["ci", "--silent"], { cwd: folder })
      else symlinkSync(join(packageRoot, "node_modules"), join(folder, "node_modules"))
      return folder
    }),
    (folder) => Effect.sync(() => rmSync(folder, { recursive: true }))
  )
