/**
 * What commands print: text for people, or one JSON object for programs.
 */
import { Console } from "effect"
import { fitLine } from "./layout.ts"
import * as Shared from "./sharedFlags.ts"

export { table } from "./layout.ts"

export const json = Shared.json()

/** Prints each text as one line, even if the text quotes a line break. In a terminal, it breaks between words. */
export const printLines = (lines: ReadonlyArray<string>) => {
  return Console.log(lines.flatMap((line) => fitLine(line, process.stdout)).join("\n"))
}

/** Serialises a result as JSON, with bigints as decimal strings. */
export const toJson = (result: object): string =>
  JSON.stringify(result, (_, value: unknown) => typeof value === "bigint" ? `${value}` : value)

/** Prints a result as JSON, or as lines. */
export const print = (asJson: boolean, result: object, lines: ReadonlyArray<string>) =>
  asJson
    ? Console.log(toJson(result))
    : printLines(lines)

/** Formats a time in UTC. */
export const moment = (milliseconds: number): string =>
  new Date(milliseconds).toISOString().slice(0, 19).replace("T", " ")
