import { parseSync, Visitor } from "vite"

interface Span {
  readonly start: number
  readonly end: number
}

const withoutSpaces = (code: string): string =>
  code.replaceAll(/\n +/g, "\n")
    .replaceAll(/(?<=[(){}[\];,:=?&|<>*]) |(?<!import|export) (?=[(){}[\];,:=?&|<>*!])/g, "")
    .replaceAll(/(?<![-+]) ([-+]) (?=\w)/g, "$1")
    // No statement can go on with one of these words, so the line's end suffices.
    .replaceAll(/(?<!\n);(?=\n(?:\}|(?:import|export|const|let|if|for|return|throw|yield|await|this|case)\b))/g, "")

/**
 * Drops the compiler's indentation, its spaces around punctuation and most semicolons, which are a fifth of its output.
 * A minifier would save more, but a user's stack trace needs the lines and the names. Literals stay as they are.
 */
export const dropSpaces = (code: string): string => {
  const literals: Array<Span> = []
  const note = (literal: Span): void => void literals.push(literal)
  new Visitor({ Literal: note, TemplateElement: note }).visit(parseSync("module.js", code).program)
  let [result, done] = ["", 0]
  for (const { end, start } of literals.toSorted((one, other) => one.start - other.start)) {
    result += withoutSpaces(code.slice(done, start)) + code.slice(start, end)
    done = end
  }
  return result + withoutSpaces(code.slice(done))
}
