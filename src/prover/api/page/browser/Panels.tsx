/**
 * What the node does, and what it earns: a panel for each section of its state.
 */
import { shortAmount } from "../../../../domain/AmountText.ts"
import { asFarAsKnown, auditText, hostText, knowsPhase, lacksL1, lacksText, noBondText } from "../../Verdict.ts"
import { useRemaining } from "../../../../platform/monitor/browser/Clock.ts"
import { Ether } from "./Ether.tsx"
import {
  chain,
  earnings,
  goneSince,
  node,
  peers,
  price,
  scene,
  settling,
  type State,
  unit,
  work
} from "./NodeStream.ts"
import { countOf } from "../../../../domain/CountText.ts"
import { clockTime, countdown, sentence, short } from "../../../../platform/monitor/browser/Readable.ts"
import { chainId, Hex } from "../../../../platform/monitor/browser/Hex.tsx"
import { Panel } from "../../../../platform/monitor/browser/Parts.tsx"
import { Prose } from "../../../../platform/monitor/browser/Prose.tsx"
import { shares } from "./Scene.ts"
import { Prover } from "./Species.tsx"
import { countWorkers } from "../../Workers.ts"
import { withDevnetNames } from "../../../../domain/DevnetNames.ts"
import { countText, kindText } from "../../../../domain/BatchWords.ts"

const Waiting = () => <p class="note">Not known yet.</p>

/** A countdown after the words that say what it leads to. A full circle is an hour, or the last minute. */
const Timer = ({ label, until }: { readonly label: string; readonly until: number }) => {
  const left = useRemaining(until)
  if (left === 0 || goneSince.value !== null) return null
  const share = Math.min(1, left / (left > 60_000 ? 3_600_000 : 60_000))
  return (
    <span class="timer" role="timer">
      {label}
      <svg viewBox="-10 -10 20 20" aria-hidden="true">
        <circle r="8" />
        <circle r="8" pathLength="1" stroke-dasharray={`${share} 1`} transform="rotate(-90)" />
      </svg>
      {countdown(left)}
    </span>
  )
}

const phases = {
  unknown: ["Not known", "L1 has not said who may submit the next update.", ""],
  idle: ["Nothing to settle", "No checkpoint waits for an update.", ""],
  race: ["Open race", "Any prover may submit the next update.", "Without one, turns begin in"],
  led: ["Led runs", "A run's leader may settle it first, and later any prover.", "Without an update, turns begin in"],
  turn: ["One prover's turn", "Only one prover may submit the next update.", "The turn ends in"]
} as const

export const SettlingPanel = () => {
  const now = settling.value
  if (!now)
    return (
      <Panel title="Settling">
        <Waiting />
      </Panel>
    )
  const isKnown = knowsPhase(node.value!, now, chain.value?.waiting ?? 0)
  const next = now.leading?.next
  const [name, meaning, end] = phases[!isKnown ? "unknown" : next && now.phase === "race" ? "led" : now.phase]
  return (
    <Panel title="Settling">
      <p class="figure">{name}</p>
      <p class="note">
        {meaning}
        {isKnown && now.holder !== null && (
          <>
            {" "}It is <Prover address={now.holder} />.
          </>
        )}
        {isKnown && now.phaseEndsAt !== null && <Timer label={end} until={now.phaseEndsAt} />}
      </p>
      <dl>
        <dt>This node</dt>
        <dd>
          <Prose text={withDevnetNames(now.activity, chainId.value)} />
          {now.until !== null && now.until !== now.phaseEndsAt && <Timer label="for at most" until={now.until} />}
        </dd>
        {next && (
          <>
            <dt>Next leader</dt>
            <dd>
              <Prover address={next.leader} />
            </dd>
          </>
        )}
        {now.sending !== null && (
          <>
            <dt>Sending</dt>
            <dd>
              {now.sending.subject} <Hex key={now.sending.transaction} kind="tx" value={now.sending.transaction} />
            </dd>
          </>
        )}
        <dt>Redundant proof</dt>
        <dd>
          {now.redundancy?.activity ?? (isKnown ? "none is due from this node" : "not known")}
          {now.redundancy?.endsAt && <Timer label="its deadline is in" until={now.redundancy.endsAt} />}
        </dd>
      </dl>
    </Panel>
  )
}

/** A stacked bar of the earnings, each part as wide as its share. */
const Flow = ({ parts }: { readonly parts: ReadonlyArray<readonly [string, string]> }) => (
  <div class="flow" aria-hidden="true">
    {parts.filter(([, wei]) => Number(wei) > 0).map(([name, wei]) => (
      <i key={name} class={name.toLowerCase()} style={{ flexGrow: Number(wei) }} />
    ))}
  </div>
)

export const EarningsPanel = () => {
  const now = earnings.value
  if (!now)
    return (
      <Panel title="Earnings">
        <Waiting />
      </Panel>
    )
  const parts = [["Expected", now.expected], ["Claimable", now.claimable], ["Claimed", now.claimed]] as const
  return (
    <Panel title="Earnings">
      {lacksL1(node.value!) && <p class="note">As of L1 block {now.audit.l1Block}, the last that the node read.</p>}
      {BigInt(now.owed ?? 0) > 0n && (
        <p class="note">
          The vault owes <Ether wei={now.owed!} /> more, for unpaid {unit.value.many}.
        </p>
      )}
      <Flow parts={parts} />
      <dl class="amounts">
        {parts.map(([name, wei]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>
              <Ether wei={wei} />
            </dd>
          </div>
        ))}
      </dl>
      <dl>
        <dt>Claiming</dt>
        <dd>
          <Prose text={now.claiming} />
          {BigInt(now.claimable) > 0n && <Prose text=" (`lignum claim` claims it now, at any cost of gas)" />}
        </dd>
        <dt>Earned in all</dt>
        <dd>
          {now.snapshotAt !== undefined && "at least "}
          <Ether wei={now.earned ?? now.credited} />
          {now.refunded !== undefined && ", without gas refunds"}
        </dd>
        {now.refunded !== undefined && (
          <>
            <dt>Gas refunds</dt>
            <dd>
              <Ether wei={now.refunded} />
            </dd>
          </>
        )}
        <dt>Gas balance</dt>
        <dd>{now.balance === null ? "not known yet" : <Ether wei={now.balance} />}</dd>
        {now.bond !== undefined && (
          <>
            <dt>Locked bond</dt>
            <dd>{now.bond === null ? <Prose text={noBondText} /> : <Ether wei={now.bond} />}</dd>
          </>
        )}
        {now.settlementFund !== undefined && (
          <>
            <dt>Settlement fund</dt>
            <dd>
              <Ether wei={now.settlementFund} />
            </dd>
          </>
        )}
        <dt>Audit</dt>
        <dd>{auditText(now.audit)}</dd>
      </dl>
    </Panel>
  )
}

export const PricePanel = () => {
  const now = price.value
  if (!now)
    return (
      <Panel title="Price">
        <Waiting />
      </Panel>
    )
  const reserved = Number(now.reservationPrice)
  const margin = Math.round(100 * (Number(now.price) / reserved - 1))
  return (
    <Panel title="Price">
      <p class="figure">
        <data value={now.price}>{shortAmount(BigInt(now.price))}</data> <span class="unit">per prover gas</span>
      </p>
      <dl>
        <dt>This node</dt>
        <dd>
          {reserved === 0
            ? "proves at any price"
            : `asks for ${shortAmount(BigInt(now.reservationPrice))}; the price is ${Math.abs(margin)} % ${
              margin < 0 ? "lower" : "higher"
            }`}
        </dd>
        <dt>Backlog</dt>
        <dd>{short(now.unproven)} prover gas is not settled</dd>
        <dt>Price votes</dt>
        <dd>
          {now.signal === 1
            ? "provers have not raised the price"
            : `they multiply the price by ${now.signal.toPrecision(3)}`}
        </dd>
        {now.flagging !== null && (
          <>
            <dt>Own vote</dt>
            <dd>{now.flagging}</dd>
          </>
        )}
      </dl>
    </Panel>
  )
}

/** Renders one running job: its kind, block, progress bar, stage and host. */
const Running = ({ block, fraction, host, kind, stage }: NonNullable<State["work"]>["running"][number]) => (
  <li>
    <span>{sentence(kindText(kind, unit.value))} {block}</span>
    <progress value={fraction} aria-label={`${kindText(kind, unit.value)} ${block}`} />
    <span class="note">{stage}, {host}</span>
  </li>
)

export const WorkPanel = () => {
  const now = work.value
  if (!now)
    return (
      <Panel title="Proving">
        <Waiting />
      </Panel>
    )
  const { all, busy } = countWorkers(now)
  const finalProofs = now.running.filter(({ kind }) => kind === "submission").length
  return (
    <Panel title="Proving">
      <p class="figure">
        {busy} <span class="unit">of {countOf(all, "worker")} busy</span>
      </p>
      {finalProofs > 0 && <p class="note">Besides, the node makes {countOf(finalProofs, "final proof")} for L1.</p>}
      <ul class="running">{now.running.map((job) => <Running key={`${job.kind}${job.block}`} {...job} />)}</ul>
      <dl>
        {now.idle !== null && (
          <>
            <dt>Idle</dt>
            <dd>{asFarAsKnown(node.value!, withDevnetNames(now.idle, chainId.value))}</dd>
          </>
        )}
        {now.waiting > 0 && (
          <>
            <dt>Waiting</dt>
            <dd>{countOf(now.waiting, "job")}</dd>
          </>
        )}
        {now.quarantined > 0 && (
          <>
            <dt>Quarantined</dt>
            <dd>
              {countOf(now.quarantined, "job")} failed too often. <code>lignum jobs list</code> shows why.
            </dd>
          </>
        )}
        {now.hosts.length > 1 && now.hosts.map(({ busy, draining, forUpdates = 0, name, slots }) => (
          <>
            <dt>{name}</dt>
            <dd>{Math.min(busy, slots - forUpdates)} of {slots - forUpdates} busy{draining && ", stops soon"}</dd>
          </>
        ))}
      </dl>
    </Panel>
  )
}

const marks = { running: "●", starting: "◐", waiting: "◐", stopped: "○", unknown: "?" } as const

export const RolesPanel = () => {
  const now = node.value
  if (!now) return null
  return (
    <Panel title="Roles">
      <ul class="roles">
        {now.roles.map(({ name, state }) => {
          const shown = goneSince.value === null ? state : "unknown"
          return (
            <li key={name}>
              <span aria-hidden="true">{marks[shown]}</span> {name}
              {shown !== "running" && <b>{shown}</b>}
            </li>
          )
        })}
      </ul>
      <ul>
        {now.roles.filter(({ restarts }) => restarts > 0).map(({ lastFailure, name, restarts }) => (
          <li key={name}>
            {sentence(name)} restarted {restarts === 1 ? "once" : `${restarts} times`}
            {lastFailure !== null && <Prose text={`: ${lastFailure}`} />}
          </li>
        ))}
      </ul>
      {now.hosts && (
        <ul aria-label="Hosts">
          {now.hosts.map((host) => (
            <li key={host.name}>
              <span aria-hidden="true">
                {marks[host.goneSince !== null ? "stopped" : host.lacks ? "waiting" : "running"]}
              </span>{" "}
              {host.name} <span class="note">{hostText(host)}</span>{" "}
              {host.goneSince !== null && <b>gone since {clockTime(host.goneSince)}</b>}
              {host.goneSince === null && host.lacks && <b>{lacksText(host.lacks)}</b>}
            </li>
          ))}
        </ul>
      )}
      <p class="note">lignum {now.version}, since {clockTime(now.startedAt)}</p>
    </Panel>
  )
}

export const PeersPanel = () => {
  const now = peers.value
  if (!now)
    return (
      <Panel title="Provers">
        <Waiting />
      </Panel>
    )
  const proven = scene.value?.blocks.length ? shares(scene.value) : undefined
  return (
    <Panel title="Provers">
      <p class="figure">
        {now.connected.length} <span class="unit">{now.connected.length === 1 ? "peer" : "peers"}</span>
      </p>
      <ul class="provers">
        {now.registered.map((address) => (
          <li key={address}>
            <Prover address={address} />{" "}
            <span class="note">{proven && countText(proven.get(address) ?? 0, unit.value)}</span>
          </li>
        ))}
      </ul>
      <p class="note">{countOf(now.fetched, "proof")} fetched from peers, {now.given} given</p>
    </Panel>
  )
}
