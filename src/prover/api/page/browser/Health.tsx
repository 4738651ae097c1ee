/**
 * The top of the page: how the node is, how far the rollup has come, and the alarms.
 */
import { computed } from "@preact/signals"
import { gravestFirst, isBlocking, lacksL1, lacksLedger, type Verdict, verdictOf } from "../../Verdict.ts"
import { chain, goneSince, node, type State } from "./Connection.ts"
import { clockTime, sentence } from "./Format.ts"
import { Prose } from "./Prose.tsx"

export const verdict = computed((): Verdict => {
  if (goneSince.value !== null)
    return { level: "blocked", text: `the node has not answered since ${clockTime(goneSince.value)}` }
  if (node.value === undefined) return { level: "starting", text: "connecting" }
  return verdictOf(node.value, chain.value !== null)
})

/** The levels differ in their signs, too, for readers who do not see colours. */
const signs: Readonly<Record<Verdict["level"], string>> = {
  well: "M5 12.5l4.5 4.5L19 7.5",
  starting: "M5 12h.1M12 12h.1M19 12h.1",
  warning: "M12 4v10M12 19v.5",
  blocked: "M6 6l12 12M18 6L6 18"
}

/** How far the rollup has come. It claims only what the node can know. */
const progressOf = (now: State["node"], { head, provenTo, tip }: NonNullable<State["chain"]>): string => {
  const seen = head.number > tip.number || (head.number === tip.number && tip.number > 0)
  const newest = lacksLedger(now)
    ? `The node cannot read the ledger${seen ? `: the last block that it saw is ${head.number}` : ""}.`
    : seen
    ? `Block ${head.number} is the newest.`
    : "The node has seen no new block yet."
  const settled = tip.number === 0 ? "Nothing is settled on L1 yet." : `L1 has settled up to block ${tip.number}.`
  return [
    newest,
    ...provenTo.number > tip.number ? [`Blocks up to ${provenTo.number} are proven.`] : [],
    lacksL1(now) ? `The node cannot read L1: when it last could, the last settled block was ${tip.number}.` : settled
  ].join(" ")
}

const Alarm = (alarm: State["node"]["alarms"][number]) => (
  <li class={isBlocking(alarm) ? "blocked" : "warning"}>
    <p class="note">
      <b>{isBlocking(alarm) ? "Blocks the node" : "Warning"}</b> since {clockTime(alarm.since)} · {alarm.code}
    </p>
    <strong>
      <Prose text={sentence(alarm.message)} />
    </strong>
    <p>
      <Prose text={alarm.cure} />
    </p>
  </li>
)

export const Health = () => {
  const { level, text } = verdict.value
  return (
    <>
      <div class={`verdict ${level}`} role="status">
        <svg viewBox="0 0 24 24" aria-hidden="true">
          <path d={signs[level]} />
        </svg>
        <p>{sentence(text)}</p>
      </div>
      {node.value && chain.value && <p class="summary">{progressOf(node.value, chain.value)}</p>}
      <ul class="alarms">
        {gravestFirst(node.value?.alarms ?? []).map((alarm) => <Alarm key={`${alarm.code} ${alarm.message}`} {...alarm} />)}
      </ul>
    </>
  )
}
