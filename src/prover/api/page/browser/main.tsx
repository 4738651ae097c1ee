/**
 * The page of a running node.
 */
import { computed, effect } from "@preact/signals"
import { render } from "preact"
import { connect, goneSince, node, peers, scene } from "./NodeStream.ts"
import { ForestFigure } from "./ForestFigure.tsx"
import { Figures, titleOf } from "../../../../platform/monitor/browser/Parts.tsx"
import { Health, verdict } from "./Health.tsx"
import { chainId, Hex } from "../../../../platform/monitor/browser/Hex.tsx"
import { EarningsPanel, PeersPanel, PricePanel, RolesPanel, SettlingPanel, WorkPanel } from "./Panels.tsx"
import { ProfitPanels } from "./Profit.tsx"
import { Crown } from "../../../../platform/monitor/browser/Crown.tsx"
import { speciesOf } from "../../../../platform/monitor/browser/Species.ts"

const hasBlocks = computed(() => (scene.value?.blocks.length ?? 0) > 0)

const Page = () => (
  <>
    <header>
      <h1>lignum</h1>
      {node.value && (
        <p>
          prover <Crown prover={node.value.account} /> <Hex kind="prover" value={node.value.account} /> on chain{" "}
          {node.value.chainId}
        </p>
      )}
    </header>
    <main>
      <Health />
      <Figures from={node.value ? goneSince.value : null}>
        {hasBlocks.value && (
          <section aria-label="Proof forest">
            <ForestFigure />
          </section>
        )}
        <div class="panels">
          <ProfitPanels />
          <SettlingPanel />
          <EarningsPanel />
          <PricePanel />
          <WorkPanel />
          <PeersPanel />
          <RolesPanel />
        </div>
      </Figures>
    </main>
  </>
)

effect(() => {
  for (const prover of [node.value?.account, ...peers.value?.registered ?? []])
    if (prover !== undefined) speciesOf(prover)
})
effect(() => {
  document.title = titleOf(verdict.value)
  chainId.value = node.value?.chainId ?? 0
})
void connect("/api/v1/events")
render(<Page />, document.getElementById("page")!)
