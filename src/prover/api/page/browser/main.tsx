/**
 * The page of a running node.
 */
import { effect } from "@preact/signals"
import { render } from "preact"
import { chain, connect, goneSince, node, peers } from "./Connection.ts"
import { ForestFigure } from "./ForestFigure.tsx"
import { clockTime, count, sentence, shortAddress } from "./Format.ts"
import { EarningsPanel, PeersPanel, PricePanel, RolesPanel, SettlingPanel, WorkPanel } from "./Panels.tsx"
import { Crown, speciesOf } from "./Species.tsx"

/** Whether all is well, in a few words. */
const verdict = (): { readonly isWell: boolean; readonly text: string } => {
  if (goneSince.value !== null) return { isWell: false, text: `The node has not answered since ${clockTime(goneSince.value)}` }
  if (node.value === undefined) return { isWell: true, text: "Connecting" }
  const { alarms, roles } = node.value
  if (alarms.length > 0) return { isWell: false, text: alarms.length === 1 ? "One thing needs you" : `${alarms.length} things need you` }
  const down = roles.filter(({ state }) => state !== "running")
  return down.length === 0
    ? { isWell: true, text: "All is well" }
    : { isWell: false, text: `${count(down.length, "role")} not running: ${down.map(({ name }) => name).join(", ")}` }
}

const Alarms = () => (
  <ul class="alarms">
    {node.value?.alarms.map(({ code, cure, message, severity, since }) => (
      <li key={`${code} ${message}`}>
        <strong>{sentence(message)}</strong>
        <p>{cure}</p>
        <span class="note">{severity === "warning" ? "Warning" : "The node is held up"} ({code}) since {clockTime(since)}</span>
      </li>
    ))}
  </ul>
)

const Page = () => {
  const { isWell, text } = verdict()
  const now = chain.value
  return (
    <>
      <header>
        <h1>lignum</h1>
        {node.value && (
          <p>
            prover <Crown prover={node.value.account} /> {shortAddress(node.value.account)} on chain {node.value.chainId}
          </p>
        )}
      </header>
      <main class={goneSince.value === null ? "" : "gone"}>
        <div class={isWell ? "verdict" : "verdict unwell"} role="status">
          <svg viewBox="0 0 24 24" aria-hidden="true">
            <path d={isWell ? "M5 12.5l4.5 4.5L19 7.5" : "M12 4v10M12 19v.5"} />
          </svg>
          <p>{text}</p>
        </div>
        {now && (
          <p class="summary">
            {now.head.number === 0
              ? "The rollup has no block yet. Its proofs will grow here."
              : `Block ${now.head.number} is the newest. Blocks up to ${now.provenTo.number} are proven, and up to ${now.tip.number} settled on L1.`}
          </p>
        )}
        <Alarms />
        <section aria-label="Proof forest">
          <ForestFigure />
        </section>
        <div class="panels">
          <SettlingPanel />
          <EarningsPanel />
          <PricePanel />
          <WorkPanel />
          <PeersPanel />
          <RolesPanel />
        </div>
      </main>
    </>
  )
}

effect(() => {
  for (const prover of [node.value?.account, ...peers.value?.registered ?? []]) if (prover !== undefined) speciesOf(prover)
})
effect(() => {
  document.title = `${verdict().isWell ? "" : "(!) "}lignum: ${verdict().text}`
})
connect("/api/v1/events")
render(<Page />, document.getElementById("page")!)
