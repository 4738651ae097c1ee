/**
 * What commands print: text for people, or one JSON object for programs.
 */
import { Console } from "effect"
import { plainText } from "../platform/errors/PlainText.ts"
import * as Shared from "./sharedFlags.ts"

export const json = Shared.json()

/** Prints each text as one line, even if the text quotes a line break. */
export const printLines = (lines: ReadonlyArray<string>) => Console.log(lines.map(plainText).join("\n"))

/** Prints a result as JSON with amounts as decimal strings, or as lines. */
export const print = (asJson: boolean, result: object, lines: ReadonlyArray<string>) =>
  asJson
    ? Console.log(JSON.stringify(result, (_, value: unknown) => typeof value === "bigint" ? `${value}` : value))
    : printLines(lines)

/** Aligns the columns. The last column is not padded. */
export const table = (rows: ReadonlyArray<ReadonlyArray<string>>): ReadonlyArray<string> => {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => row[column]!.length)))
  return rows.map((row) => row.map((cell, column) => cell.padEnd(widths[column]!)).join("  ").trimEnd())
}

/** Formats a time in UTC. */
export const moment = (milliseconds: number): string => new Date(milliseconds).toISOString().slice(0, 19).replace("T", " ")
