/**
 * Parses JSON as people write it, with comments and trailing commas, and keeps the line of each value.
 */
import { Result } from "effect"
import { printParseErrorCode, visit } from "jsonc-parser"
import { excerpt } from "../errors/Excerpt.ts"

/** The way to a value: names of fields, and positions in lists. */
export type Path = ReadonlyArray<PropertyKey>

/** Formats one step of a JSON path: `[0]` for a list position, and `.name` for a field. */
const stepOf = (key: PropertyKey): string => typeof key === "number" ? `[${key}]` : `.${String(key)}`

/** A path as people write it: `gossip.bootstrap[0]`. A dotted name has the same place as its nested form. */
export const placeOf = (path: Path): string => path.map(stepOf).join("").replace(/^\./, "")

export interface ParsedJson {
  readonly json: unknown
  /** The line of each field and list entry, by its place. */
  readonly lines: ReadonlyMap<string, number>
}

const maxLevels = 64
/** The maximum number of values in a file. With it, even a file that has nothing but mistakes is refused quickly. */
const maxValues = 10_000
const maxPlaceLength = 1_000

const syntaxCauses: Readonly<Record<string, string>> = {
  InvalidNumberFormat: "a number is malformed",
  UnexpectedEndOfNumber: "a number is malformed; if it is a text, put it in double quotes",
  PropertyNameExpected: "a field's name in double quotes must come here",
  ValueExpected: "a value is missing, or there is a comma too many",
  ColonExpected: "a colon is missing after the field's name",
  CommaExpected: "a comma or a closing bracket is missing before this place",
  CloseBraceExpected: "a closing } is missing",
  CloseBracketExpected: "a closing ] is missing",
  EndOfFileExpected: "more follows after the end; put all fields between one { and one }",
  UnexpectedEndOfComment: "a comment lacks its closing */",
  UnexpectedEndOfString: "a text lacks its closing double quote",
  InvalidUnicode: "a single \\ is not allowed in a text; write / in paths, or \\\\",
  InvalidEscapeCharacter: "a single \\ is not allowed in a text; write / in paths, or \\\\",
  InvalidCharacter: "a text has a tab or another control character; remove it"
}

/** Explains a word that JSON does not have. The message does not repeat it, because it may be a secret. */
const causeOfWord = (word: string): string => {
  if (/^['‘’“”„«]/.test(word)) return `texts need straight double quotes, as in "text"`
  if (word.startsWith(";")) return "write a comma in place of the semicolon, or nothing at the end"
  if (word.startsWith("=")) return "write a colon in place of the equals sign"
  if (word.startsWith("#")) return "comments begin with //"
  if (word.startsWith("```")) return "remove the lines with ``` around it"
  if (/^(true|false|null)$/i.test(word)) return "write true, false and null in lower case"
  return `names, texts and values with a unit need double quotes, as in "patience": "5 minutes"`
}

/** Is thrown to end the parsing at the first fault. The parser itself would continue. */
class Refusal extends Error {}

/** An object or a list that has begun, with its entries so far. */
type Open = Array<readonly [PropertyKey, unknown]>

/**
 * Parses a text. Fails with the cause of its first fault, and with the line if it has one. Only comments may have
 * letters that were lost when the text was decoded.
 */
export const parseJson = (text: string): Result.Result<ParsedJson, string> => {
  const lines = new Map<string, number>()
  const open: Array<Open> = [[]]

  const refuse = (cause: string, line: number): never => {
    throw new Refusal(`${cause} (line ${line + 1})`)
  }
  const note = (path: Path, line: number): void => {
    const place = placeOf(path)
    if (place.length > maxPlaceLength) refuse("a field's name is far too long", line)
    if (lines.size === maxValues)
      refuse(`it has more than ${maxValues} values: check that this is the right file`, line)
    const first = lines.get(place)
    if (first !== undefined)
      refuse(`${excerpt(place)}: it is given twice, first in line ${first}; merge both into one`, line)
    lines.set(place, line + 1)
  }
  const add = (value: unknown, path: Path, line: number): void => {
    if (typeof path.at(-1) === "number") note(path, line)
    if (typeof value === "string" && value.includes("\ufffd"))
      refuse("a letter is in an unknown encoding: save the file as UTF-8", line)
    open.at(-1)!.push([path.at(-1) ?? "", value])
  }
  const begin = (_offset: number, _length: number, line: number, _column: number, path: () => Path): void => {
    if (open.length > maxLevels)
      refuse(`it is nested more than ${maxLevels} levels deep: check that this is the right file`, line)
    add(undefined, path(), line)
    open.push([])
  }
  const end = (toValue: (entries: Open) => unknown) => (): void => {
    const value = toValue(open.pop()!)
    const outer = open.at(-1)!
    outer.push([outer.pop()![0], value])
  }

  if (text.trim() === "") return Result.fail("it is empty")
  if (text.includes("\0"))
    return Result.fail("it is neither UTF-8, nor UTF-16 with a byte order mark: save it as UTF-8")
  try {
    visit(
      text,
      {
        onObjectBegin: begin,
        onObjectProperty: (name, _offset, _length, line, _column, path) => note([...path(), name], line),
        onObjectEnd: end(Object.fromEntries),
        onArrayBegin: begin,
        onArrayEnd: end((entries) => entries.map(([, value]) => value)),
        onLiteralValue: (value: unknown, _offset, _length, line, _column, path) => add(value, path(), line),
        onError: (code, offset, length, line, column) => {
          const name = printParseErrorCode(code)
          const word = text.slice(offset, offset + length).trim()
          // Text that was copied from a web page is indented with no-break spaces.
          if (name === "InvalidSymbol" && word === "") return
          const cause = syntaxCauses[name] ?? causeOfWord(word)
          throw new Refusal(`it is not JSON: ${cause} (line ${line + 1} column ${column + 1})`)
        }
      },
      { allowTrailingComma: true }
    )
  } catch (error) {
    if (error instanceof Refusal) return Result.fail(error.message)
    throw error
  }
  return Result.succeed({ json: open[0]![0]![1], lines })
}
