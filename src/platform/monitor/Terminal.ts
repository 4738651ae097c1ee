/**
 * Colours, verdicts and alarms in a terminal.
 */
import { stripVTControlCharacters, styleText } from "node:util"
import sliceAnsi from "slice-ansi"
import { gravestFirst, isBlocking, type ShownAlarm, type Verdict } from "./Health.ts"

export const bold = (text: string) => styleText("bold", text)
export const dim = (text: string) => styleText("dim", text)
export const green = (text: string) => styleText("green", text)
export const yellow = (text: string) => styleText("yellow", text)
export const red = (text: string) => styleText("red", text)

/** Pads a row's label to nine columns, and dims it. */
export const label = (text: string) => dim(text.padEnd(9))

/** Labels the first of some lines. */
export const section = (name: string, lines: ReadonlyArray<string>): ReadonlyArray<string> =>
  lines.map((line, i) => `${label(i === 0 ? name : "")} ${line}`)

/** Matches what `wrap` keeps on one line: an amount with its unit, code, and a bare command. */
const unbreakable = /\d (?:ETH|g?wei|%)|`[^`]*`|(?<=^| {2}|: )(?:lignum|npm|npx|cd) [^`]* --.*/g

/**
 * Breaks a line between words. A command stays whole even if it is too long, so that it can be copied.
 *
 * @param hanging the indent of further lines. By default, they continue below the line's last column.
 */
export const wrap = (line: string, columns: number, hanging?: number): ReadonlyArray<string> => {
  if (line.length <= columns) return [line]
  const plain = stripVTControlCharacters(line).replace(unbreakable, (words) => words.replaceAll(" ", "_"))
  const indent = hanging ?? /^.* {2}|^(?:WARN|\d\.) /.exec(plain.slice(0, columns / 2))?.[0].length ?? 0
  const within = plain.lastIndexOf(" ", columns)
  const end = within > indent ? within : plain.indexOf(" ", Math.max(columns, indent + 1))
  if (plain.length <= columns || end < 0) return [line]
  return [sliceAnsi(line, 0, end), ...wrap(" ".repeat(indent) + sliceAnsi(line, end + 1), columns, indent)]
}

/** Colours a verdict and prefixes its sign, by level. */
export const marked: Readonly<Record<Verdict["level"], (text: string) => string>> = {
  well: (text) => green(`● ${text}`),
  starting: (text) => yellow(`○ ${text}`),
  warning: (text) => yellow(`▲ ${text}`),
  blocked: (text) => red(`✗ ${text}`)
}

/** Formats alarms for a terminal, the blocking ones first, each with its remedy. */
export const alarmLines = (alarms: ReadonlyArray<ShownAlarm>): ReadonlyArray<string> =>
  gravestFirst(alarms).flatMap((alarm) =>
    isBlocking(alarm)
      ? section("blocked", [red(`${alarm.code}: ${alarm.message}`), alarm.cure])
      : section("warning", [yellow(`${alarm.code}: ${alarm.message}`), alarm.cure])
  )
