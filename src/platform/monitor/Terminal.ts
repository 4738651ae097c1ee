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

export const label = (text: string) => dim(text.padEnd(9))

/** Labels the first of some lines. */
export const section = (name: string, lines: ReadonlyArray<string>): ReadonlyArray<string> => lines.map((line, i) => `${label(i === 0 ? name : "")} ${line}`)

/** Breaks a line between words, but not before a unit, and goes on below its last column. */
export const wrap = (line: string, columns: number): ReadonlyArray<string> => {
  const plain = stripVTControlCharacters(line)
  const indent = /^.* {2}/.exec(plain.slice(0, columns / 2))?.[0].length ?? 0
  const end = plain.replace(/(?<=\d) (?=ETH|g?wei|%)/g, "_").lastIndexOf(" ", columns)
  if (plain.length <= columns || end <= indent) return [line]
  return [sliceAnsi(line, 0, end), ...wrap(" ".repeat(indent) + sliceAnsi(line, end + 1), columns)]
}

export const marked: Readonly<Record<Verdict["level"], (text: string) => string>> = {
  well: (text) => green(`● ${text}`),
  starting: (text) => yellow(`○ ${text}`),
  warning: (text) => yellow(`▲ ${text}`),
  blocked: (text) => red(`✗ ${text}`)
}

export const alarmLines = (alarms: ReadonlyArray<ShownAlarm>): ReadonlyArray<string> =>
  gravestFirst(alarms).flatMap((alarm) =>
    isBlocking(alarm)
      ? section("blocked", [red(alarm.message), alarm.cure])
      : section("warning", [yellow(alarm.message), alarm.cure])
  )
