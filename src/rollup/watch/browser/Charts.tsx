/**
 * Draws the blocks' way to L1, how long and how many have waited, and how near a revert is.
 */
import type { VNode } from "preact"
import { spanText } from "../../../domain/SpanText.ts"
import { sentence } from "../../../platform/monitor/browser/Readable.ts"
import { Panel } from "../../../platform/monitor/browser/Parts.tsx"
import { unitIn, wayOf, windowText } from "../SummaryText.ts"
import type { Summary, WaitHistory } from "../Status.ts"
import { countText } from "../../../domain/BatchWords.ts"

/** Renders the last block at each stage from the chain's head to settlement on L1. */
export const Way = (summary: Summary): VNode => (
  <ol class="way" aria-label="The last block at each step of the way to L1">
    {wayOf(summary).map(([step, height]) => (
      <li key={step}>
        <span>{sentence(step)}</span>
        <b>{height}</b>
      </li>
    ))}
  </ol>
)

interface WaitsProps {
  readonly history: WaitHistory
  readonly planned: number
}

/** The chart of settlement latency. It always reaches the alarm's line, so that a short wait looks short. */
export const Waits = ({ history: { step, waits }, planned }: WaitsProps): VNode => {
  const longest = Math.max(0, ...waits.map((wait) => wait ?? 0))
  const top = 1.1 * Math.max(longest, 2 * planned)
  const span = spanText(step * waits.length)
  const text = `The highest settlement latency in the last ${span} was ${spanText(longest)}.`
  const bars = waits.map((wait, i) => `M${96 - waits.length + i} 1v${-(wait ?? 0) / top}h.75V1z`)
  const lines = [
    { name: `Target: ${spanText(planned)}`, level: "", wait: planned },
    { name: `Alarm: ${spanText(2 * planned)}`, level: "blocked", wait: 2 * planned }
  ]
  return (
    <figure class="waits">
      <figcaption>
        <b>{text}</b> <span class="note">It counts from a block's finality to its settlement.</span>
      </figcaption>
      <div>
        <svg class="backlog" viewBox="0 0 96 1" preserveAspectRatio="none" role="img" aria-label={text}>
          <path d={bars.join("")} />
        </svg>
        {lines.map(({ level, name, wait }) => (
          <p key={name} class={`note ${level}`} style={{ bottom: `${100 * wait / top}%` }}>
            <span>{name}</span>
          </p>
        ))}
      </div>
      <p class="note axis">
        <span>{spanText(96 * step)} ago</span>
        <span>now</span>
      </p>
    </figure>
  )
}

/**
 * The time from the start of the wait to a revert. It keeps its room while nothing waits, so that the page stays still.
 */
export const IdleClock = ({ bookedRuns, l1: { time }, settling: { deadlines } }: Summary): VNode => {
  const { deadlineAt = time, idleSince = time, revertAt = time, turnsAt = time } = deadlines ?? {}
  const stages = [
    { name: bookedRuns?.next ? "Led runs" : "Open race", level: "", from: idleSince, to: turnsAt },
    { name: "Provers take turns", level: "warning", from: turnsAt, to: deadlineAt },
    { name: "Revert notice", level: "blocked", from: deadlineAt, to: revertAt }
  ]
  return (
    <figure class="clock">
      <figcaption>
        <b>
          {deadlines === null
            ? "No deadline is running."
            : `L1 has waited ${spanText(time - idleSince)} for the next update.`}
        </b>{" "}
        <span class="note">This clock runs only while a checkpoint waits, and each update restarts it.</span>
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

/** Renders a bar chart of the number of unsettled blocks over the window, or nothing without a window. */
export const Backlog = (summary: Summary): VNode | null => {
  const { backlog, l1: { time }, window } = summary
  if (window === null) return null
  const most = Math.max(...backlog)
  const text = `At most ${countText(most, unitIn(summary))} in ${windowText(summary)}`
  const bars = backlog.map((blocks, i) => `M${i} 1v${-blocks / (most || 1)}h.75V1z`)
  return (
    <Panel title={`Waiting ${unitIn(summary).many}`}>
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
