/**
 * What the node does, and what it earns: a panel for each section of its state.
 */
import type { ComponentChildren } from "preact"
import { useRemaining } from "./Clock.ts"
import { earnings, node, peers, price, scene, settling, type State, work } from "./Connection.ts"
import { clockTime, count, countdown, ether, sentence, short, shortAddress, whole } from "./Format.ts"
import { shares } from "./Scene.ts"
import { Prover } from "./Species.tsx"
import { countWorkers } from "../../Workers.ts"

const Panel = ({ children, title }: { readonly title: string; readonly children: ComponentChildren }) => (
  <section class="panel">
    <h2>{title}</h2>
    {children}
  </section>
)

const Waiting = () => <p class="note">This role has not answered yet.</p>

/** An amount of wei in ether. The exact amount is its value. */
const Ether = ({ unit = false, wei }: { readonly wei: string; readonly unit?: boolean }) => (
  <data value={wei} title={`${whole(wei)} wei`}>{ether(wei)}{unit && " ETH"}</data>
)

/** A timer like a kitchen's: a full circle is an hour, or the last minute. */
const Timer = ({ until }: { readonly until: number }) => {
  const left = useRemaining(until)
  if (left === 0) return null
  const share = Math.min(1, left / (left > 60_000 ? 3_600_000 : 60_000))
  return (
    <span class="timer" role="timer">
      <svg viewBox="-10 -10 20 20" aria-hidden="true">
        <circle r="8" />
        <circle r="8" pathLength="1" stroke-dasharray={`${share} 1`} transform="rotate(-90)" />
      </svg>
      {countdown(left)}
    </span>
  )
}

const phases = {
  idle: ["No race", "No proven block waits for L1."],
  race: ["Race", "Any prover may submit the next update."],
  turn: ["Turn", "Only one prover may submit the next update."]
} as const

export const SettlingPanel = () => {
  const now = settling.value
  if (!now)
    return (
      <Panel title="Settling">
        <Waiting />
      </Panel>
    )
  const [name, meaning] = phases[now.phase]
  return (
    <Panel title="Settling">
      <p class="figure">{name}{now.phaseEndsAt !== null && <Timer until={now.phaseEndsAt} />}</p>
      <p class="note">
        {meaning}
        {now.holder !== null && (
          <>
            {" "}It is <Prover address={now.holder} />.
          </>
        )}
      </p>
      <dl>
        <dt>This node</dt>
        <dd>{now.activity}{now.until !== null && now.until !== now.phaseEndsAt && <Timer until={now.until} />}</dd>
        {now.sending !== null && (
          <>
            <dt>Sending</dt>
            <dd>
              {now.sending.subject} <span class="code" title={now.sending.transaction}>{shortAddress(now.sending.transaction)}</span>
            </dd>
          </>
        )}
        <dt>Redundancy</dt>
        <dd>{now.redundancy === null ? "no turn" : now.redundancy.activity}{now.redundancy?.endsAt && <Timer until={now.redundancy.endsAt} />}</dd>
      </dl>
    </Panel>
  )
}

/** Money on its way, each part as wide as its share. */
const Flow = ({ parts }: { readonly parts: ReadonlyArray<readonly [string, string]> }) => (
  <div class="flow" aria-hidden="true">
    {parts.filter(([, wei]) => Number(wei) > 0).map(([name, wei]) => <i key={name} class={name.toLowerCase()} style={{ flexGrow: Number(wei) }} />)}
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
      <p class="figure">
        <Ether wei={now.credited} /> <span class="unit">ETH credited{now.snapshotAt === undefined ? "" : ", at least"}</span>
      </p>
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
        <dd>{now.claiming}</dd>
        <dt>For gas</dt>
        <dd>{now.balance === null ? "not known yet" : <Ether wei={now.balance} unit />}</dd>
        <dt>Audit</dt>
        <dd>{now.audit.agrees ? `agrees with L1 block ${now.audit.l1Block}` : `failed: ${now.audit.reason ?? ""}`}</dd>
      </dl>
    </Panel>
  )
}

const gwei = (wei: string): string => (Number(wei) / 1e9).toPrecision(4)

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
        <data value={now.price}>{gwei(now.price)}</data> <span class="unit">gwei per prover gas</span>
      </p>
      <dl>
        <dt>This node</dt>
        <dd>
          {reserved === 0
            ? "proves at any price"
            : `proves from ${gwei(now.reservationPrice)} gwei on: the price is ${Math.abs(margin)} % ${margin < 0 ? "below" : "above"}`}
        </dd>
        <dt>Backlog</dt>
        <dd>{short(now.unproven)} prover gas is not settled</dd>
        <dt>Signal</dt>
        <dd>{now.signal === 1 ? "none: the price is not multiplied" : `provers on L1 multiply the price by ${now.signal.toPrecision(3)}`}</dd>
        {now.flagging !== null && (
          <>
            <dt>Flag</dt>
            <dd>{now.flagging}</dd>
          </>
        )}
      </dl>
    </Panel>
  )
}

const Running = ({ block, fraction, host, kind, stage }: NonNullable<State["work"]>["running"][number]) => (
  <li>
    <span>{sentence(kind)} {block}</span>
    <progress value={fraction} aria-label={`${kind} ${block}`} />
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
  return (
    <Panel title="Proving">
      <p class="figure">
        {busy} <span class="unit">of {count(all, "worker")} busy</span>
      </p>
      <ul class="running">{now.running.map((job) => <Running key={`${job.kind}${job.block}`} {...job} />)}</ul>
      <dl>
        {now.idle !== null && (
          <>
            <dt>Idle</dt>
            <dd>{now.idle}</dd>
          </>
        )}
        {now.waiting > 0 && (
          <>
            <dt>Waiting</dt>
            <dd>{count(now.waiting, "job")}</dd>
          </>
        )}
        {now.quarantined > 0 && (
          <>
            <dt>Set aside</dt>
            <dd>{count(now.quarantined, "job")} failed too often. `lignum jobs list` shows why.</dd>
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

const marks = { running: "●", starting: "◐", waiting: "◐", stopped: "○" } as const

export const RolesPanel = () => {
  const now = node.value
  if (!now) return null
  return (
    <Panel title="Roles">
      <ul class="roles">
        {now.roles.map(({ name, state }) => (
          <li key={name}>
            <span aria-hidden="true">{marks[state]}</span> {name}
            {state !== "running" && <b>{state}</b>}
          </li>
        ))}
      </ul>
      <ul>
        {now.roles.filter(({ restarts }) => restarts > 0).map(({ lastFailure, name, restarts }) => (
          <li key={name}>{sentence(name)} restarted {restarts === 1 ? "once" : `${restarts} times`}{lastFailure !== null && `: ${lastFailure}`}</li>
        ))}
      </ul>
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
  const proven = scene.value && shares(scene.value)
  return (
    <Panel title="Provers">
      <p class="figure">
        {now.connected.length} <span class="unit">{now.connected.length === 1 ? "peer" : "peers"}</span>
      </p>
      <ul class="provers">
        {now.registered.map((address) => (
          <li key={address}>
            <Prover address={address} /> <span class="note">{count(proven?.get(address) ?? 0, "block")}</span>
          </li>
        ))}
      </ul>
      <p class="note">{count(now.fetched, "proof")} fetched from peers, {now.given} given</p>
    </Panel>
  )
}
