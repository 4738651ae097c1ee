/**
 * Draws how near a revert is, and how many blocks have waited.
 */
import type { VNode } from "preact"
import { spanText } from "../../../domain/SpanText.ts"
import { count } from "../../../platform/monitor/browser/Format.ts"
import { Panel } from "../../../platform/monitor/browser/Parts.tsx"
import { inWordsOf, windowText } from "../Figures.ts"
import type { Summary } from "../Status.ts"

/** The time from the start of the wait to a revert. It keeps its room while nothing waits, so that the page stays still. */
export const IdleClock = ({ l1: { time }, settling: { deadlines } }: Summary): VNode => {
  const { deadlineAt = time, idleSince = time, revertAt = time, turnsAt = time } = deadlines ?? {}
  const stages = [
    { name: "Open race", level: "", from: idleSince, to: turnsAt },
    { name: "Provers take turns", level: "warning", from: turnsAt, to: deadlineAt },
    { name: "Revert notice", level: "blocked", from: deadlineAt, to: revertAt }
  ]
  return (
    <figure class="clock">
      <figcaption>
        <b>{deadlines === null ? "No deadline is running." : `${spanText(time - idleSince)} without an update.`}</b>{" "}
        <span class="note">Each update restarts this clock.</span>
      </figcaption>
      <ol>
        {stages.map(({ from, level, name, to }) => (
          <li key={name} class={level} style={{ flexGrow: to - from || 1 }}>
            <div>
              <i style={{ width: `${time <= from ? 0 : 100 * Math.min(1, (time - from) / (to - from))}%` }} />
            </div>
            <span class="note">{name}</span>
          </li>
        ))}
      </ol>
    </figure>
  )
}

export const Backlog = (summary: Summary): VNode | null => {
  const { backlog, l1: { time }, window } = summary
  if (window === null) return null
  const most = Math.max(...backlog)
  const text = `At most ${inWordsOf(summary, count(most, "block"))} in ${windowText(summary)}`
  const bars = backlog.map((blocks, i) => `M${i} 1v${-blocks / (most || 1)}h.75V1z`)
  return (
    <Panel title={inWordsOf(summary, "Waiting blocks")}>
      <p class="note">{text}</p>
      <svg class="backlog" viewBox={`0 0 ${backlog.length} 1`} preserveAspectRatio="none" role="img" aria-label={text}>
        <path d={bars.join("")} />
      </svg>
      <p class="note axis">
        <span>{spanText(time - window.from)} ago</span>
        <span>{window.to === time ? "now" : `${spanText(time - window.to)} ago`}</span>
      </p>
    </Panel>
  )
}
