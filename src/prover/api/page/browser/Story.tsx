/**
 * Describes a block: who proved it, when, what it paid, and in which update.
 */
import { ether } from "../../../../domain/AmountText.ts"
import { earnings, type State, unit } from "./NodeStream.ts"
import { clockTime, whole } from "../../../../platform/monitor/browser/Readable.ts"
import { Hex } from "../../../../platform/monitor/browser/Hex.tsx"
import { type Block, blockOf, type Scene, type Tree, treesOver, updateOf } from "./Scene.ts"
import { nameOf, Prover } from "./Species.tsx"
import { rangeText } from "../../../../domain/BatchWords.ts"

type Chain = NonNullable<State["chain"]>

/** Says whether a block is settled, proven, proven after a gap, or waiting for a proof. */
const stateOf = ({ provenTo, tip }: Chain, trees: ReadonlyArray<Tree>, block: number): string => {
  if (block <= tip.number) return "settled on L1"
  if (block <= provenTo.number) return "proven"
  return trees.length > 0 ? `proven, but a ${unit.value.one} before it is not` : "waits for a proof"
}

/** Describes a block in one sentence, for screen readers. */
export const describeBlock = (scene: Scene, chain: Chain, block: number): string => {
  const trees = treesOver(scene, block)
  const provers = trees[0]?.proofs[0]?.provers.map(nameOf).join(", ")
  return `${unit.value.one} ${block}: ${stateOf(chain, trees, block)}${provers === undefined ? "" : `, by ${provers}`}`
}

/** Provers with the number of their blocks, in the order of their first one. */
export const Provers = ({ provers }: { readonly provers: ReadonlyArray<string> }) => (
  <>
    {[...new Set(provers)].map((prover) => (
      <Prover key={prover} address={prover} times={provers.filter((other) => other === prover).length} />
    ))}
  </>
)

/** Shows when, by whom and in which transaction an update was settled, and which provers L1 paid. */
const UpdateStory = (
  { update: { at, l1Block, provers, submitter, transaction } }: { readonly update: Scene["updates"][number] }
) => (
  <>
    <dt>Settled</dt>
    <dd>
      at {clockTime(at)} in L1 block {l1Block}, by <Prover address={submitter} /> in transaction{" "}
      <Hex key={transaction} kind="tx" value={transaction} />
    </dd>
    <dt>L1 paid</dt>
    <dd>
      {provers.length === 0 ? `nothing, because the ${unit.value.many} had no fees` : <Provers provers={provers} />}
    </dd>
  </>
)

interface StoryProps {
  readonly scene: Scene
  readonly chain: Chain
  readonly block: number | undefined
  readonly tree: Tree | undefined
}

/** Describes a block's fees, and the settlement fund's top-up if they are below the minimum pot. */
const payText = (fees: bigint): string => {
  const minPot = BigInt(earnings.value?.minPot ?? 0)
  if (fees >= minPot) return `${ether(fees)} in fees`
  return `${ether(fees, minPot)} in fees, which the settlement fund tops up to ${ether(minPot)} while it lasts`
}

/** Shows when a block was produced, its prover gas and its fees. */
const Facts = ({ block: { at, fees, proverGas } }: { readonly block: Block }) => (
  <>
    <dt>Produced</dt>
    <dd>at {clockTime(at)}, with {whole(proverGas)} prover gas and {payText(BigInt(fees))}</dd>
  </>
)

/** Shows the provers of the lowest tree, and the sizes of the wider proofs that it was merged into. */
const Proofs = ({ trees: [lowest, ...wider] }: { readonly trees: ReadonlyArray<Tree> }) => (
  <>
    <dt>Proven by</dt>
    <dd>
      {lowest!.proofs.map(({ id, provers }) => <Provers key={id} provers={provers} />)}
      {wider.length > 0 &&
        ` merged into proofs of ${wider.map(({ from, to }) => to - from).join(", ")} ${unit.value.many}`}
    </dd>
  </>
)

/** Describes the selected block or tree, or the newest update while none is selected. */
export const Story = ({ block: number, chain, scene, tree }: StoryProps) => {
  const update = number === undefined ? scene.updates.at(-1) : updateOf(scene, number)
  if (number === undefined) {
    return (
      <section class="story" aria-label="Newest update">
        <h2>{update === undefined ? "No recent update" : `Newest update: ${rangeText(update, unit.value)}`}</h2>
        {update && (
          <dl>
            <UpdateStory update={update} />
          </dl>
        )}
      </section>
    )
  }
  const block = blockOf(scene, number)
  const trees = tree === undefined ? treesOver(scene, number) : [tree]
  const isBlock = tree === undefined || tree.to === tree.from + 1
  return (
    <section class="story" aria-label={`Picked ${unit.value.one}`}>
      <h2>
        {isBlock ? `${unit.value.One} ${number}` : `Proof of ${rangeText(tree, unit.value)}`}:{" "}
        {stateOf(chain, trees, number)}
      </h2>
      <dl>
        {isBlock && block !== undefined && <Facts block={block} />}
        {trees.length > 0 && <Proofs trees={trees} />}
        {update !== undefined && <UpdateStory update={update} />}
      </dl>
    </section>
  )
}
