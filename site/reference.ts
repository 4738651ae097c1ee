/**
 * Makes the reference of the library's exports from their declarations and docstrings.
 *
 * It shows each declaration as it is written, without its code, because Effect's inferred types fill pages.
 */
import { join } from "node:path"
import ts from "typescript"
import manifest from "../package.json" with { type: "json" }

export const entryPoints: ReadonlyArray<string> = Object.keys(manifest.exports).flatMap((path) =>
  /^\.\/(\w+)$/.exec(path)?.[1] ?? []
)

const fileOf = (entry: string): string => join(import.meta.dirname, "..", "src", entry, "index.ts")

const program = ts.createProgram(entryPoints.map(fileOf), { module: ts.ModuleKind.NodeNext, noLib: true, types: [] })
const checker = program.getTypeChecker()

const mostLines = 60

const bodiesIn = (node: ts.Node): ReadonlyArray<ts.Node> =>
  ts.isFunctionLike(node) && "body" in node && node.body ? [node.body] : node.getChildren().flatMap(bodiesIn)

const outlineOf = (declaration: ts.Node): string => {
  const node = ts.isVariableDeclaration(declaration) ? declaration.parent : declaration
  const start = node.getStart()
  const cut = (text: string, body: ts.Node): string =>
    `${text.slice(0, body.getStart() - start)}…${text.slice(body.end - start)}`
  const lines = bodiesIn(node).reduceRight(cut, node.getText()).replace(/^export /, "").split("\n")
  return (lines.length > mostLines ? [...lines.slice(0, mostLines), "  …"] : lines).join("\n")
}

/** Outside of code, Vue would take an angle bracket for a tag. */
const markdownOf = (parts: ReadonlyArray<ts.SymbolDisplayPart> = []): string =>
  parts.map(({ text }) => text).join("")
    .replaceAll(/\{@link (\S+?)\s*\}/g, "`$1`")
    .replaceAll(/```[^]*?```|`[^`]*`|</g, (found) => found === "<" ? "&lt;" : found)

const tagOf = ({ name, text = [] }: ts.JSDocTagInfo): string => {
  if (name === "example") return markdownOf(text)
  return name === "param" ? `- \`${text[0]?.text}\`:${markdownOf(text.slice(1))}` : `- ${name}: ${markdownOf(text)}`
}

const sectionsOf = (module: ts.Symbol, prefix: string): ReadonlyArray<string> =>
  checker.getExportsOfModule(module).toSorted((one, other) => one.name.localeCompare(other.name, "en")).flatMap(
    (exported) => {
      const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported
      const { declarations = [] } = symbol
      if (declarations.some(ts.isSourceFile)) return sectionsOf(symbol, `${prefix}${exported.name}.`)
      return [
        `## ${prefix}${exported.name}`,
        markdownOf(symbol.getDocumentationComment(checker)),
        ["````ts", ...declarations.map(outlineOf), "````"].join("\n"),
        ...symbol.getJsDocTags(checker).map(tagOf)
      ]
    }
  )

export const referenceOf = (entry: string): string => {
  const module = checker.getSymbolAtLocation(program.getSourceFile(fileOf(entry))!)!
  const lead = "[Use lignum as a library](/docs/start/library.md) shows these exports in use."
  return `${[`# lignum/${entry}`, lead, ...sectionsOf(module, "")].join("\n\n")}\n`
}
