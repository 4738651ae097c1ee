/**
 * The top of the page: the node's verdict, the rollup's progress, the alarms, and the hosts that are gone.
 */
import { computed } from "@preact/signals"
import type { VNode } from "preact"
import { heightText } from "../../../../domain/BatchWords.ts"
import type { Verdict } from "../../../../platform/monitor/Health.ts"
import { catchUpText, doubtsOf, goneHostsOf, lacksL1, lacksLedger, verdictOf } from "../../Verdict.ts"
import { chain, goneSince, node, type State, unit } from "./NodeStream.ts"
import { clockTime, sentence } from "../../../../platform/monitor/browser/Readable.ts"
import { AlarmList, Headline } from "../../../../platform/monitor/browser/Parts.tsx"
import { Prose } from "../../../../platform/monitor/browser/Prose.tsx"

/**
 * The node's health for the headline. It is `blocked` while the node does not answer, and `starting` until it first
 * does.
 */
export const verdict = computed((): Verdict => {
  if (goneSince.value !== null)
    return { level: "blocked", text: `the node has not answered since ${clockTime(goneSince.value)}` }
  if (node.value === undefined) return { level: "starting", text: "connecting" }
  return verdictOf(node.value, chain.value ?? null)
})

/** Describes the rollup's progress, and qualifies what may be stale. */
const progressOf = (
  now: State["node"],
  known: NonNullable<State["chain"]>
): string => {
  const { freshness, head, provenTo, settledHeight, tip } = known
  const { Many, One, one } = unit.value
  const seen = head.number > tip.number || (head.number === tip.number && tip.number > 0)
  const catchUp = catchUpText(known)
  const newest = lacksLedger(now) || freshness?.ledger.isStale
    ? `The node cannot read the ledger${seen ? `: the last ${one} that it saw is ${head.number}` : ""}.`
    : catchUp !== undefined
    ? `${sentence(catchUp)}.`
    : seen
    ? `${One} ${head.number} is the newest.`
    : `The node has seen no new ${one} yet.`
  const settled = tip.number === 0
    ? "Nothing is settled on L1 yet."
    : `L1 has settled up to ${one} ${tip.number}${heightText(settledHeight)}.`
  return [
    newest,
    ...provenTo.number > tip.number ? [`${Many} up to ${provenTo.number} are proven.`] : [],
    lacksL1(now) || freshness?.l1.isStale
      ? `The node cannot read L1: when it last could, the last settled ${one} was ${tip.number}.`
      : settled
  ].join(" ")
}

const GoneHosts = ({ now }: { readonly now: State["node"] }): VNode => (
  <ul class="alarms">
    {goneHostsOf(now).map(({ cure, isMissed, name, since }) => (
      <li key={name} class={isMissed ? "warning" : "spared"}>
        <strong>
          <Prose text={`The host \`${name}\` has been gone since ${clockTime(since)}`} />
        </strong>
        <p>
          <Prose text={cure} />
        </p>
      </li>
    ))}
  </ul>
)

/** The warnings about stale or overdue figures. A blocking alarm replaces them. */
const Doubts = ({ known }: { readonly known: NonNullable<State["chain"]> }): VNode => (
  <ul class="alarms">
    {doubtsOf(known).map(({ cure, text }) => (
      <li key={cure} class="warning">
        <strong>{sentence(text)}</strong>
        <p>
          <Prose text={cure} />
        </p>
      </li>
    ))}
  </ul>
)

/** Renders the node's verdict, the rollup's progress, the alarms and warnings, and the stopped hosts. */
export const Health = () => (
  <>
    <Headline {...verdict.value} />
    {node.value && goneSince.value !== null
      ? <p class="summary">The node's state is unknown. Everything below is from {clockTime(goneSince.value)}.</p>
      : node.value && chain.value && <p class="summary">{progressOf(node.value, chain.value)}</p>}
    <AlarmList alarms={node.value?.alarms ?? []} blocking="Blocks the node" />
    {chain.value && verdict.value.level === "warning" && <Doubts known={chain.value} />}
    {node.value && <GoneHosts now={node.value} />}
  </>
)
