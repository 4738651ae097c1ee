/** The notices that a bundle owes to the packages in it. */
import { readdirSync, readFileSync } from "node:fs"
import { join, relative } from "node:path"
import { packageRoot } from "../src/platform/process/Folders.ts"

interface Manifest {
  readonly name: string
  readonly version: string
  readonly license?: string
  readonly author?: string | { readonly name: string }
}

const packageOf = (module: string): ReadonlyArray<string> =>
  /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/.exec(relative(packageRoot, module)) ?? []

const noticeOf = (folder: string): string => {
  const read = (file: string): string => readFileSync(join(packageRoot, folder, file), "utf8").trim()
  const { author, license, name, version } = JSON.parse(read("package.json")) as Manifest
  const files = readdirSync(join(packageRoot, folder)).filter((file) => /^(licen[cs]e|copying|notice)/i.test(file))
  if (license === undefined && files.length === 0) {
    throw new Error(`${name} cannot be bundled, because it states no licence. Add it to \`unbundled\` in bundle.ts`)
  }
  const by = author ? `, by ${typeof author === "string" ? author : author.name}` : ""
  const texts = files.length > 0
    ? files.toSorted().map(read)
    : ["It has no licence file. Other entries have the standard text."]
  return [`== ${name} ${version}${by} (${license ?? "see below"})`, ...texts].join("\n\n")
}

/** @param modules the paths of the bundled files */
export const licencesOf = (modules: ReadonlyArray<string>): string => {
  const folders = [...new Set(modules.flatMap(packageOf))].toSorted()
  const title = "This folder has code of lignum (GPL-3.0-or-later), and of the following packages."
  return `${[title, ...new Set(folders.map(noticeOf))].join("\n\n\n")}\n`
}
