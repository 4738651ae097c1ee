/**
 * The page of a running node.
 */
import { computed, effect } from "@preact/signals"
import { type ComponentChildren, render, type VNode } from "preact"
import { useContext } from "preact/hooks"
import { chain, connect, goneSince, node, peers, scene } from "./NodeStream.ts"
import { ForestFigure } from "./ForestFigure.tsx"
import { Figures, FiguresDate, titleOf } from "../../../../platform/monitor/browser/Parts.tsx"
import { Health, verdict } from "./Health.tsx"
import { chainId, Hex } from "../../../../platform/monitor/browser/Hex.tsx"
import { EarningsPanel, PeersPanel, PricePanel, RolesPanel, SettlingPanel, WorkPanel } from "./Panels.tsx"
import { ProfitPanels } from "./Profit.tsx"
import { Crown } from "../../../../platform/monitor/browser/Crown.tsx"
import { proverOrder } from "../../../../platform/monitor/browser/Species.ts"

const hasBlocks = computed(() => (scene.value?.blocks.length ?? 0) > 0)

interface FromProps {
  readonly service: "l1" | "ledger"
  readonly children: ComponentChildren
}

/** Dates the panels whose figures come from a service, unless the node itself is gone. */
const From = ({ children, service }: FromProps): VNode => {
  const outer = useContext(FiguresDate)
  const { at = null, isStale = false } = chain.value?.freshness?.[service] ?? {}
  const date = outer ?? (at === null ? undefined : { at, isOld: isStale })
  return <FiguresDate.Provider value={date}>{children}</FiguresDate.Provider>
}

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
      <Figures date={node.value && goneSince.value !== null ? { at: goneSince.value, isOld: true } : undefined}>
        {hasBlocks.value && (
          <section aria-label="Proof forest">
            <ForestFigure />
          </section>
        )}
        <div class="panels">
          <From service="l1">
            <ProfitPanels />
            <SettlingPanel />
            <EarningsPanel />
          </From>
          <From service="ledger">
            <PricePanel />
          </From>
          <WorkPanel />
          <PeersPanel />
          <RolesPanel />
        </div>
      </Figures>
    </main>
  </>
)

effect(() => {
  proverOrder.value = peers.value?.registered ?? []
})
effect(() => {
  document.title = titleOf(verdict.value)
  chainId.value = node.value?.chainId ?? 0
})
void connect("/api/v1/events")
render(<Page />, document.getElementById("page")!)
