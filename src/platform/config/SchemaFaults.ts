/**
 * Explains why a schema refuses a configuration, in words for the person who wrote it. No message repeats a value:
 * it may be a secret.
 */
import { Array, type SchemaAST, SchemaIssue } from "effect"
import { type ParsedJson, type Path, placeOf } from "./JsonText.ts"
import { nearest } from "./Nearest.ts"
import { inPlainWords } from "./PlainWords.ts"
import { encodedOf, type Fault, schemaWithin, sectionsOf } from "./TypedJson.ts"
import { annotationOf } from "./TypedValues.ts"

const maxShown = 20

export const isMissing = "this field is missing"
export const isUnknown = "there is no such field"

/** What kind of value a schema reads. */
const kindOf = (schema: SchemaAST.AST): string => {
  const ast = encodedOf(schema)
  const expected = annotationOf(ast, "expected")
  switch (ast._tag) {
    case "Literal":
      return JSON.stringify(ast.literal)
    case "Union":
      return Array.dedupe(ast.types.map(kindOf)).join(" or ")
    case "Boolean":
      return "true or false"
    case "Number":
      return "a number"
    case "Arrays":
      return "a list in [ ]"
    case "Objects":
      return "fields in { }"
    default:
      return typeof expected === "string" ? inPlainWords(expected) : "a text in quotes"
  }
}

/** Returns what a failed check expects, such as "a finite duration". */
const expectationOf = (issue: SchemaIssue.Filter): string =>
  SchemaIssue.defaultCheckHook(issue) ?? inPlainWords(String(issue.filter.annotations?.expected ?? "another value"))

/** The faults in an issue of a schema. */
export const faultsOf = (issue: SchemaIssue.Issue, path: Path = []): ReadonlyArray<Fault> => {
  const fault = (message: string): ReadonlyArray<Fault> => [{ path, message }]
  switch (issue._tag) {
    case "Pointer":
      return faultsOf(issue.issue, [...path, ...issue.path])
    case "Encoding":
      return faultsOf(issue.issue, path)
    case "Filter":
      return issue.issue._tag === "InvalidValue"
        ? fault(`Expected ${expectationOf(issue)}`)
        : faultsOf(issue.issue, path)
    case "Composite":
    case "AnyOf":
      // The members of a union would each name only their own form.
      if (issue._tag === "AnyOf" && issue.ast.annotations?.expected !== undefined) {
        return fault(`Expected ${issue.ast.annotations.expected}`)
      }
      return issue.issues.length === 0
        ? fault(`Expected ${kindOf(issue.ast)}`)
        : issue.issues.flatMap((each) => faultsOf(each, path))
    case "InvalidType":
      return fault(`Expected ${kindOf(issue.ast)}`)
    case "MissingKey":
      return fault(isMissing)
    case "UnexpectedKey":
      return fault(isUnknown)
    default:
      return fault(SchemaIssue.defaultLeafHook(issue))
  }
}

/**
 * Suggests the field that was probably meant: one of the same section, or one of the same name in another section. If
 * there is none, it lists the section's fields.
 */
const hintForUnknown = (root: SchemaAST.AST, path: Path): string => {
  const section = path.slice(0, -1).reduce<SchemaAST.AST | undefined>((ast, key) => ast && schemaWithin(ast, key), root)
  const names = section === undefined ? [] : sectionsOf(section).map(([name]) => name)
  const typed = String(path.at(-1))
  const elsewhere = sectionsOf(root).flatMap(([outer, ast]) =>
    sectionsOf(ast).some(([name]) => name === typed) ? [`${outer}.${typed}`] : outer === typed ? [outer] : []
  )
  if (elsewhere.length === 1)
    return elsewhere[0] === typed ? "; it belongs outside this section" : `; it belongs at \`${elsewhere[0]}\``
  const meant = nearest(typed, names)
  if (meant !== undefined) return `; did you mean \`${meant}\`?`
  if (elsewhere.length === 2 && !elsewhere.includes(typed)) return `; it belongs at \`${elsewhere.join("` or `")}\``
  return names.length === 0 ? "" : `; the fields here are ${names.join(", ")}`
}

/** One fault for all fields that are missing in the same section. */
const groupMissing = (faults: ReadonlyArray<Fault>): ReadonlyArray<Fault> =>
  Object.values(Array.groupBy(faults, ({ path }) => `.${placeOf(path.slice(0, -1))}`)).map((group) =>
    group.length === 1 ? group[0] : {
      path: group[0].path.slice(0, -1),
      message: `these fields are missing: ${group.map(({ path }) => String(path.at(-1))).join(", ")}`
    }
  )

/** The line of a value, or else that of the section around it. */
const lineOf = (lines: ParsedJson["lines"], path: Path): number | undefined =>
  path.length === 0 ? undefined : lines.get(placeOf(path)) ?? lineOf(lines, path.slice(0, -1))

/** Returns " (line N)" for a value from a file, and an empty text otherwise. */
export const lineNote = (lines: ParsedJson["lines"], path: Path): string => {
  const line = lineOf(lines, path)
  return line === undefined ? "" : ` (line ${line})`
}

/**
 * Describes up to `maxShown` faults, one on each line, and counts the rest. Only the first fault of each value is
 * shown.
 */
export const describeFaults = (
  root: SchemaAST.AST,
  faults: ReadonlyArray<Fault>,
  lines: ParsedJson["lines"]
): string => {
  const firsts = Object.values(Array.groupBy(faults, ({ path }) => `.${placeOf(path)}`)).map(([first]) => first)
  const all = [
    ...groupMissing(firsts.filter(({ message }) => message === isMissing)),
    ...firsts.filter(({ message }) => message !== isMissing)
  ]
  const shown = all.slice(0, maxShown).map(({ message, path }) => {
    const place = path.length === 0 ? "" : `${placeOf(path)}: `
    const hint = message === isUnknown ? hintForUnknown(root, path) : ""
    return place + message + hint + lineNote(lines, path)
  })
  const more = all.length > maxShown ? [`and ${all.length - maxShown} more`] : []
  return shown.length === 1 ? shown[0]! : ["", ...shown, ...more].join("\n  ")
}
