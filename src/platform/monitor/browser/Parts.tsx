/**
 * The verdict, the alarms and the panels of a page.
 */
import { type ComponentChildren, createContext, type VNode } from "preact"
import { useContext } from "preact/hooks"
import { gravestFirst, isBlocking, type ShownAlarm, type Verdict } from "../Health.ts"
import { clockTime, sentence } from "./Readable.ts"
import { Prose } from "./Prose.tsx"

/** The levels differ in their signs, too, for readers who do not see colours. */
const signs: Readonly<Record<Verdict["level"], string>> = {
  well: "M5 12.5l4.5 4.5L19 7.5",
  starting: "M5 12h.1M12 12h.1M19 12h.1",
  warning: "M12 4v10M12 19v.5",
  blocked: "M6 6l12 12M18 6L6 18"
}

export const Headline = ({ level, text }: Verdict): VNode => (
  <div class={`verdict ${level}`} role="status">
    <svg viewBox="0 0 24 24" aria-hidden="true">
      <path d={signs[level]} />
    </svg>
    <p>{sentence(text)}</p>
  </div>
)

export const titleOf = ({ level, text }: Verdict): string => {
  return `${level === "blocked" || level === "warning" ? "(!) " : ""}lignum: ${sentence(text)}`
}

interface AlarmListProps {
  readonly alarms: ReadonlyArray<ShownAlarm>
  /** The label of a blocking alarm. */
  readonly blocking: string
}

export const AlarmList = ({ alarms, blocking }: AlarmListProps): VNode => (
  <ul class="alarms">
    {gravestFirst(alarms).map((alarm) => (
      <li key={`${alarm.code} ${alarm.message}`} class={isBlocking(alarm) ? "blocked" : "warning"}>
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

/** When the figures were read, if they are old. */
const OldSince = createContext<number | null>(null)

interface FiguresProps {
  /** Set if they are old. */
  readonly from: number | null
  readonly children: ComponentChildren
}

/** Old figures lose their colours, and each panel says how old it is, because the headline may be out of sight. */
export const Figures = ({ children, from }: FiguresProps): VNode => (
  <OldSince.Provider value={from}>
    <div class={from === null ? "" : "gone"}>{children}</div>
  </OldSince.Provider>
)

export const Panel = ({ children, title }: { readonly title: string; readonly children: ComponentChildren }) => {
  const from = useContext(OldSince)
  return (
    <section class="panel">
      <h2>{title}</h2>
      {from !== null && <p class="note old">Old: from {clockTime(from)}</p>}
      {children}
    </section>
  )
}
