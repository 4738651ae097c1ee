/**
 * The profit after gas: its sum, and its history by hours and by days.
 */
import { useSignal } from "@preact/signals"
import type { VNode } from "preact"
import { ether } from "../../../../domain/AmountText.ts"
import type { Profit as ProfitSchema, Purpose } from "../../../../domain/outbox/Profit.ts"
import { clockTime } from "../../../../platform/monitor/browser/Readable.ts"
import { Panel } from "../../../../platform/monitor/browser/Parts.tsx"
import { Prose } from "../../../../platform/monitor/browser/Prose.tsx"
import { profitCaveats } from "../../Verdict.ts"
import { earnings } from "./NodeStream.ts"
import { Ether } from "./Ether.tsx"

type Profit = typeof ProfitSchema.Encoded

const purposes: Readonly<Record<Purpose, string>> = {
  updates: "Gas: updates and lost races",
  redundant: "Gas: redundant proofs",
  claims: "Gas: claims",
  cancelled: "Gas: cancellations",
  reverted: "Gas: reverted transactions",
  bookings: "Gas: bookings of runs",
  commands: "Gas: commands and wallets",
  other: "Gas: price votes and other calls"
}

const sum = (amounts: ReadonlyArray<bigint>): bigint => amounts.reduce((total, each) => total + each, 0n)

/** Shows the profit: credited ether, minus the gas of each purpose and the cost of bought proofs. */
const Sums = ({ profit }: { readonly profit: Profit }): VNode => {
  const spent = sum([...Object.values(profit.gas), profit.proofs ?? "0"].map(BigInt))
  // All amounts have the unit of the turnover, so that they add up at a glance.
  const beside = BigInt(profit.credited) + spent
  const omitted = profit.proofs === undefined ? "proving" : "own machines"
  const since = `Since ${clockTime(profit.since)}, before the cost of ${omitted}`
  return (
    <Panel title="Profit">
      <p class="figure">
        <Ether wei={BigInt(profit.credited) - spent} beside={beside} />
        <span class="unit">after gas{profit.proofs !== undefined && " and proofs"}</span>
      </p>
      <dl class="sums">
        <dt>{earnings.value?.refunded === undefined ? "Credited" : "Earned, and gas refunds"}</dt>
        <dd>
          <Ether wei={profit.credited} beside={beside} />
        </dd>
        {Object.entries(profit.gas).filter(([, wei]) => wei !== "0").map(([purpose, wei]) => (
          <>
            <dt>{purposes[purpose as Purpose]}</dt>
            <dd>
              <Ether wei={-BigInt(wei)} beside={beside} />
            </dd>
          </>
        ))}
        {profit.proofs !== undefined && (
          <>
            <dt>Proofs from a service</dt>
            <dd>
              <Ether wei={-BigInt(profit.proofs)} beside={beside} />
            </dd>
          </>
        )}
      </dl>
      <p class="note">
        <Prose text={`${[since, ...profitCaveats(profit)].join("; ")}.`} />
      </p>
    </Panel>
  )
}

/** The charts' scales. An axis labels its ends by their distance from now, because a time of day repeats each day. */
const scales = {
  hours: {
    title: "Profit by hour",
    length: 3_600_000,
    count: 24,
    unit: "h",
    label: { weekday: "short", hour: "2-digit", minute: "2-digit", hourCycle: "h23" }
  },
  days: {
    title: "Profit by day",
    length: 86_400_000,
    count: 30,
    unit: "days",
    label: { day: "numeric", month: "short" }
  }
} as const

interface HistoryProps {
  readonly profit: Profit
  readonly by: keyof typeof scales
}

interface Bar {
  readonly label: string
  /** Undefined before the node began to count. */
  readonly wei: bigint | undefined
}

/** Returns the profit of each of the last 24 hours or 30 days, oldest first, as the chart's bars. */
const barsOf = ({ by, profit }: HistoryProps): ReadonlyArray<Bar> => {
  const { count, label, length } = scales[by]
  const format = new Intl.DateTimeFormat(undefined, { ...label, timeZone: "UTC" })
  const newest = Math.floor(Date.now() / length)
  return Array.from({ length: count }, (_, index) => {
    const start = (newest - count + 1 + index) * length
    const period = profit[by].find((each) => each.start === start)
    const quiet = start + length > profit.since ? 0n : undefined
    return {
      label: `${format.format(start)} UTC`,
      wei: period ? BigInt(period.credited) - BigInt(period.gas) - BigInt(period.proofs ?? 0) : quiet
    }
  })
}

/** Returns a bar's period and its profit in ether, or "not counted" before the node began to count. */
const describe = ({ label, wei }: Bar): string => `${label}: ${wei === undefined ? "not counted" : ether(wei)}`

/** Renders a bar chart of the profit by hour or by day. Pointer and arrow keys select a bar. */
const History = (props: HistoryProps): VNode => {
  const picked = useSignal(-1)
  const bars = barsOf(props)
  const known = bars.filter(({ wei }) => wei !== undefined)
  const sizes = bars.map(({ wei = 0n }) => Number(wei))
  const top = Math.max(1, ...sizes)
  const bottom = Math.min(0, ...sizes)
  const yOf = (size: number): number => 98 * (top - size) / (top - bottom)
  const outline = (x: number): string => `M${x + 0.15} ${yOf(0)}h.7V${yOf(sizes[x]!)}h-.7z`
  const at = picked.value < 0 ? bars.length - 1 : picked.value
  const onKeyDown = (event: KeyboardEvent): void => {
    const next = { ArrowLeft: at - 1, ArrowRight: at + 1, Home: 0, End: bars.length - 1 }[event.key]
    if (next === undefined) return
    event.preventDefault()
    picked.value = Math.min(Math.max(next, 0), bars.length - 1)
  }
  return (
    <Panel title={scales[props.by].title}>
      <p class="note">
        <Ether wei={sum(bars.map(({ wei = 0n }) => wei))} /> in all
      </p>
      <p class="ends">{describe(bars.at(picked.value)!)}</p>
      <svg
        class="bars"
        viewBox={`0 0 ${bars.length} 100`}
        preserveAspectRatio="none"
        tabindex={0}
        role="slider"
        aria-label={scales[props.by].title}
        aria-valuemin={0}
        aria-valuemax={bars.length - 1}
        aria-valuenow={at}
        aria-valuetext={describe(bars[at]!)}
        onKeyDown={onKeyDown}
      >
        {bars.map((bar, x) => (
          <g key={x} class={bar === bars.at(picked.value) ? "picked" : ""} onPointerEnter={() => (picked.value = x)}>
            <rect class={bar.wei === undefined ? "unknown" : "slot"} x={x} width="1" height="100" />
            {bar.wei !== undefined && <path class={bar.wei < 0n ? "loss" : ""} d={outline(x)} />}
          </g>
        ))}
      </svg>
      <p class="ends note">
        <span>{bars.length} {scales[props.by].unit} ago</span>
        {known.length < bars.length && <span>shaded: not counted</span>}
        <span>now</span>
      </p>
    </Panel>
  )
}

export const ProfitPanels = (): VNode | null => {
  const profit = earnings.value?.profit
  return profit === undefined ? null : (
    <>
      <Sums profit={profit} />
      <History profit={profit} by="hours" />
      <History profit={profit} by="days" />
    </>
  )
}
