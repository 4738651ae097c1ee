/**
 * Sorts the members of each union in a declaration file. The compiler writes an inferred union in an order that can
 * change from run to run, even on one thread, so two builds of the package would differ.
 */
import { parseSync, Visitor } from "vite"

interface Span {
  readonly start: number
  readonly end: number
}

/** Each union as its members. Inner unions come first. */
const unionsIn = (text: string): ReadonlyArray<ReadonlyArray<Span>> => {
  const { errors, program } = parseSync("types.d.ts", text, { preserveParens: true })
  if (errors[0] !== undefined) throw new Error(`the compiler's declarations cannot be parsed: ${errors[0].message}`)
  const unions: Array<ReadonlyArray<Span>> = []
  new Visitor({ "TSUnionType:exit": ({ types }) => void unions.push(types) }).visit(program)
  return unions
}

/** The text keeps its length, so the spans of outer unions stay right. */
const sortUnion = (text: string, spans: ReadonlyArray<Span>): string => {
  const members = spans.map(({ end, start }) => text.slice(start, end))
  const start = spans[0]!.start
  const end = spans.at(-1)!.end
  // A union with comments between its members is not an inferred one.
  if (members.join(" | ") !== text.slice(start, end)) return text
  return text.slice(0, start) + members.toSorted().join(" | ") + text.slice(end)
}

export const sortUnions = (text: string): string => unionsIn(text).reduce(sortUnion, text)
