/**
 * Keeps only the type declarations that the package's exports lead to.
 *
 * Pruning by file is not enough. An export that names one error of a module would ship all types of that module, and of
 * all modules that those types name, until the package has the declarations of the whole node.
 */
import { readFileSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { type ESTree, parseSync } from "vite"

/** Stands for all exports of a module. */
const everything = "*"

/** A statement of a declaration file, or one name of an import or export list. */
interface Part {
  /** The names that the part gives to its module or exports from it. `export *` has the name `everything`. */
  readonly names: ReadonlyArray<string>
  readonly isExport: boolean
  readonly text: string
  /** The module and the name that an import or an export stands for. No `path` means the part's own module. */
  readonly origin?: { readonly path: string | undefined; readonly name: string }
}

const nameOf = (name: ESTree.ModuleExportName): string => name.type === "Identifier" ? name.name : name.value

const declaredBy = (node: ESTree.Node): ReadonlyArray<string> => {
  if (node.type === "VariableDeclaration") return node.declarations.flatMap(declaredBy)
  if ("id" in node && node.id?.type === "Identifier") return [node.id.name]
  throw new Error(`the package's declarations have a ${node.type}, which pruneDeclarations.ts must learn`)
}

const importsOf = ({ importKind, source, specifiers }: ESTree.ImportDeclaration, code: string): ReadonlyArray<Part> =>
  specifiers.map((item) => {
    const written = code.slice(item.start, item.end)
    const clause = item.type === "ImportSpecifier" ? `{ ${written} }` : written
    return {
      names: [item.local.name],
      isExport: false,
      text: `\nimport ${importKind === "type" ? "type " : ""}${clause} from ${source.raw};`,
      origin: { path: source.value, name: item.type === "ImportSpecifier" ? nameOf(item.imported) : everything }
    }
  })

const exportsOf = (list: ESTree.ExportNamedDeclaration, code: string): ReadonlyArray<Part> =>
  list.specifiers.map(({ end, exported, local, start }) => ({
    names: [nameOf(exported)],
    isExport: true,
    text: `\nexport ${list.exportKind === "type" ? "type " : ""}{ ${code.slice(start, end)} }` +
      (list.source === null ? ";" : ` from ${list.source.raw};`),
    origin: { path: list.source?.value, name: nameOf(local) }
  }))

const partsOf = (file: string): ReadonlyArray<Part> => {
  const code = readFileSync(file, "utf8")
  return parseSync(file, code).program.body.flatMap((node, i, body): ReadonlyArray<Part> => {
    // The text before a statement is its doc comment.
    const text = code.slice(body[i - 1]?.end ?? 0, node.end)
    if (node.type === "ImportDeclaration") return importsOf(node, code)
    if (node.type === "ExportAllDeclaration") {
      const names = [node.exported === null ? everything : nameOf(node.exported)]
      return [{ names, isExport: true, text, origin: { path: node.source.value, name: everything } }]
    }
    if (node.type !== "ExportNamedDeclaration") return [{ names: declaredBy(node), isExport: false, text }]
    if (node.declaration === null) return exportsOf(node, code)
    return [{ names: declaredBy(node.declaration), isExport: true, text }]
  })
}

/** The parts that the exports lead to. Any word counts as a use, which may keep too much but never too little. */
class Reached {
  readonly modules = new Map<string, ReadonlyArray<Part>>()
  readonly parts = new Set<Part>()

  addExport(file: string, name: string): void {
    if (!this.modules.has(file)) this.modules.set(file, partsOf(file))
    const exported = this.modules.get(file)!.filter(({ isExport }) => isExport)
    const named = exported.filter(({ names }) => name === everything || names.includes(name))
    const found = named.length > 0 ? named : exported.filter(({ names }) => names.includes(everything))
    for (const part of found) this.#add(file, part)
  }

  #addFrom(file: string, path: string, name: string): void {
    if (path.startsWith(".")) this.addExport(join(file, "..", path.replace(/\.[jt]s$/, ".d.ts")), name)
  }

  #addLocal(file: string, words: ReadonlySet<string>): void {
    for (const part of this.modules.get(file)!) if (part.names.some((name) => words.has(name))) this.#add(file, part)
  }

  #add(file: string, part: Part): void {
    if (this.parts.has(part)) return
    this.parts.add(part)
    const { origin, text } = part
    if (origin?.path !== undefined) return this.#addFrom(file, origin.path, origin.name)
    const code = text.replaceAll(/^\s*\/\*\*.*?\*\//gms, "")
    for (const [, path, name = everything] of code.matchAll(/\bimport\("([^"]+)"\)(?:\.([\w$]+))?/g)) {
      this.#addFrom(file, path!, name)
    }
    this.#addLocal(file, new Set(code.replaceAll(/"(?:[^"\\\n]|\\.)*"/g, "").match(/[\w$]+/g)))
  }
}

/** Rewrites or deletes each of `files`, so that only the exports of `entries` remain, and the types that they name. */
export const pruneDeclarations = (entries: ReadonlyArray<string>, files: ReadonlyArray<string>): void => {
  const reached = new Reached()
  for (const entry of entries) reached.addExport(entry, everything)
  for (const file of files) {
    const kept = reached.modules.get(file)?.filter((part) => reached.parts.has(part))
    // Without `export {}`, a declaration file exports its private declarations, too.
    if (kept === undefined) rmSync(file)
    else writeFileSync(file, `${kept.map(({ text }) => text).join("").trimStart()}\nexport {};\n`)
  }
}
