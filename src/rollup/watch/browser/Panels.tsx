/**
 * The rollup's figures, and the table of its provers.
 */
import type { VNode } from "preact"
import { Crown } from "../../../platform/monitor/browser/Crown.tsx"
import { speciesOf } from "../../../platform/monitor/browser/Species.ts"
import { sentence } from "../../../platform/monitor/browser/Readable.ts"
import { Hex } from "../../../platform/monitor/browser/Hex.tsx"
import { Panel } from "../../../platform/monitor/browser/Parts.tsx"
import { Prose } from "../../../platform/monitor/browser/Prose.tsx"
import { isBlocking, type ShownAlarm } from "../../../platform/monitor/Health.ts"
import { type Figure, proverCells, proverColumns, proversText } from "../SummaryText.ts"
import type { Summary } from "../Status.ts"

interface FigurePanelsProps {
  readonly figures: ReadonlyArray<Figure>
  readonly alarms: ReadonlyArray<ShownAlarm>
}

/** Returns an alarm's CSS class: "blocked", "warning", or an empty string without an alarm. */
const levelOf = (alarm: ShownAlarm | undefined): string => !alarm ? "" : isBlocking(alarm) ? "blocked" : "warning"

/** Renders a panel for each figure with its value and notes, and highlights a figure whose alarm is on. */
export const FigurePanels = ({ alarms, figures }: FigurePanelsProps): VNode => (
  <div class="panels figures">
    {figures.map(({ address, alarm, name, note, value, warning }) => (
      <Panel key={`${name} ${address}`} title={sentence(name)}>
        <p class={`figure ${levelOf(alarms.find(({ code }) => code === alarm || code === warning))}`}>
          {sentence(value)}
        </p>
        {note.split("; ").map((part) => (
          <p key={part} class="note">
            <Prose text={sentence(part)} />
          </p>
        ))}
        {address && (
          <p class="note">
            <Hex kind="address" value={address} />
          </p>
        )}
      </Panel>
    ))}
  </div>
)

/** Renders the provers' panel: a bar of their shares of the blocks, and a table of their work and earnings. */
export const Provers = (summary: Summary): VNode => (
  <Panel title="Provers">
    <p class="note">{proversText(summary)}</p>
    <div class="shares" aria-hidden="true">
      {summary.provers.filter(({ blocks }) => blocks > 0).map(({ address, blocks }) => (
        <i key={address} style={{ flexGrow: blocks, background: `var(--prover-${speciesOf(address).colour})` }} />
      ))}
    </div>
    {summary.provers.length > 0 && (
      <table>
        <thead>
          <tr>
            {["prover", ...proverColumns(summary)].map((name) => <th key={name} scope="col">{sentence(name)}</th>)}
          </tr>
        </thead>
        <tbody>
          {summary.provers.map((prover) => (
            <tr key={prover.address}>
              <th scope="row">
                <Crown prover={prover.address} /> <Hex kind="prover" value={prover.address} />
                {prover.isRegistered === false && <p class="note">not registered</p>}
              </th>
              {proverCells(summary, prover).map((cell, column) => (
                <td key={column} data-name={sentence(proverColumns(summary)[column]!)}>{cell}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    )}
  </Panel>
)
