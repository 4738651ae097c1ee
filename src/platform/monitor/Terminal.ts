/**
 * Colours, verdicts and alarms in a terminal.
 */
import { styleText } from "node:util"
import { gravestFirst, isBlocking, type ShownAlarm, type Verdict } from "./Health.ts"

export const bold = (text: string) => styleText("bold", text)
export const dim = (text: string) => styleText("dim", text)
export const green = (text: string) => styleText("green", text)
export const yellow = (text: string) => styleText("yellow", text)
export const red = (text: string) => styleText("red", text)

export const label = (text: string) => dim(text.padEnd(9))

/** Labels the first of some lines. */
export const section = (name: string, lines: ReadonlyArray<string>): ReadonlyArray<string> => lines.map((line, i) => `${label(i === 0 ? name : "")} ${line}`)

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
