/**
 * The verdict, the alarms and the panels of a page.
 */
import { type ComponentChildren, createContext, type VNode } from "preact"
import { useContext } from "preact/hooks"
import { spanText } from "../../../domain/SpanText.ts"
import { useAge } from "./Clock.ts"
import { gravestFirst, isBlocking, type ShownAlarm, type Verdict } from "../Health.ts"
import { clockTime, sentence } from "./Readable.ts"
import { Prose } from "./Prose.tsx"

/** The SVG path of each level's icon, so that readers who do not see colours can tell the levels apart. */
const signs: Readonly<Record<Verdict["level"], string>> = {
  well: "M5 12.5l4.5 4.5L19 7.5",
  starting: "M5 12h.1M12 12h.1M19 12h.1",
  warning: "M12 4v10M12 19v.5",
  blocked: "M6 6l12 12M18 6L6 18"
}

/** Shows the page's health verdict as a sentence, with the icon and colour of its level. */
export const Headline = ({ level, text }: Verdict): VNode => (
  <div class={`verdict ${level}`} role="status">
    <svg viewBox="0 0 24 24" aria-hidden="true">
      <path d={signs[level]} />
    </svg>
    <p>{sentence(text)}</p>
  </div>
)

/** Returns the browser tab's title for a verdict. */
export const titleOf = ({ level, text }: Verdict): string => {
  return `${level === "blocked" || level === "warning" ? "(!) " : ""}lignum: ${sentence(text)}`
}

interface AlarmListProps {
  readonly alarms: ReadonlyArray<ShownAlarm>
  /** The label of a blocking alarm. */
  readonly blocking: string
}

/**
 * Returns an alarm's key in a list. It stays the same while the message changes, so that its links keep the keyboard's
 * focus.
 */
const keyOf = (alarm: ShownAlarm, alarms: ReadonlyArray<ShownAlarm>): string =>
  `${alarm.code} ${alarms.filter(({ code }) => code === alarm.code).indexOf(alarm)}`

/** Lists the active alarms, blocking ones first, each with its start time, message, remedy and link to the manual. */
export const AlarmList = ({ alarms, blocking }: AlarmListProps): VNode => (
  <ul class="alarms">
    {gravestFirst(alarms).map((alarm) => (
      <li key={keyOf(alarm, alarms)} class={isBlocking(alarm) ? "blocked" : "warning"}>
        <p class="note">
          <b>{isBlocking(alarm) ? blocking : "Warning"}</b> since {clockTime(alarm.since)} ·{" "}
          <a href={`docs/reference/conditions.md#${alarm.code.toLowerCase()}`} target="_blank">{alarm.code}</a>
        </p>
        <strong>
          <Prose text={sentence(alarm.message)} />
        </strong>
        <p>
          <Prose text={alarm.cure} />
        </p>
      </li>
    ))}
  </ul>
)

/** The time that figures are from, and whether they are too old to be trusted. */
export interface Dated {
  readonly at: number
  readonly isOld: boolean
}

/** Provides the age of the figures to the panels. Undefined for figures that the program pushes as they change. */
export const FiguresDate = createContext<Dated | undefined>(undefined)

interface FiguresProps {
  readonly date: Dated | undefined
  readonly children: ComponentChildren
}

/**
 * Wraps panels whose figures have one age. Stale figures lose their colours, and each panel shows its age, because the
 * headline may be out of sight.
 */
export const Figures = ({ children, date }: FiguresProps): VNode => (
  <FiguresDate.Provider value={date}>
    <div class={date?.isOld ? "gone" : ""}>{children}</div>
  </FiguresDate.Provider>
)

/** Shows how long ago the figures were read, and updates each second. */
const Age = ({ at }: { readonly at: number }): VNode => <p class="note age">as of {spanText(useAge(at))} ago</p>

/** Shows a titled section with the age of its figures, and marks it if those are stale. */
export const Panel = ({ children, title }: { readonly title: string; readonly children: ComponentChildren }) => {
  const date = useContext(FiguresDate)
  return (
    <section class={date?.isOld ? "panel gone" : "panel"}>
      {date && !date.isOld && <Age at={date.at} />}
      <h2>{title}</h2>
      {date?.isOld && <p class="note old">Old: from {clockTime(date.at)}</p>}
      {children}
    </section>
  )
}
