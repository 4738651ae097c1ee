/**
 * Collects the blocks around the tip, their proofs and the newest updates, and finds what changed.
 */
import { BlockNumber } from "../../domain/Amount.ts"
import type { Header } from "../../domain/Block.ts"
import type { ProofId } from "../../domain/Hash.ts"
import type { SettledRange } from "../roles/watcher/L1View.ts"
import type { KeptProof } from "../roles/planner/TreePlanner.ts"
import type { Forest, ForestBlock, ForestChange } from "./NodeState.ts"

/** The maximum number of blocks in the forest: those that are settled, up to the tip, and those after it. */
export const shown = { settled: 64, open: 192 }

/** The maximum number of proofs in the forest. */
const shownProofs = 4_096

export const noForest: Forest = { blocks: [], proofs: [], heaviest: [], updates: [] }

/** Reduces a header to what the proof forest shows: number, hash, time in milliseconds, prover gas and fees. */
const forestBlock = ({ hash, number, proverFees, proverGasUsed, timestamp }: Header): ForestBlock => ({
  number,
  hash,
  at: 1_000 * Number(timestamp),
  proverGas: proverGasUsed,
  fees: proverFees
})

export class ForestHistory {
  #blocks: ReadonlyArray<ForestBlock> = []
  #proofs = new Map<ProofId, KeptProof>()
  #shown = noForest

  /** Adds a block, which replaces blocks with the same or a higher number (CP-4). After a gap, it replaces all. */
  grow(header: Header): void {
    const earlier = this.#blocks.filter(({ number }) => number < header.number)
    this.#blocks = [...earlier.at(-1)?.number === header.number - 1 ? earlier : [], forestBlock(header)]
  }

  /** Records proofs by id. They can appear in the forest from the next call of `look`. */
  add(proofs: ReadonlyArray<KeptProof>): void {
    for (const proof of proofs) this.#proofs.set(proof.id, proof)
  }

  /** The forest as of the last call of `look`. */
  get shown(): Forest {
    return this.#shown
  }

  /**
   * Brings the forest up to date, and returns what changed since the last call.
   *
   * @param tip number of the last settled block
   * @param heaviest the proofs of the heaviest tree
   * @param updates the newest updates, oldest first
   */
  look(tip: number, heaviest: ReadonlyArray<ProofId>, updates: ReadonlyArray<SettledRange>): ForestChange | undefined {
    this.#blocks = this.#blocks.filter(({ number }) => number > tip - shown.settled)
    const oldest = this.#blocks[0]?.number ?? BlockNumber.make(0)
    const hashes = new Map<number, string>(this.#blocks.map(({ hash, number }) => [number, hash]))
    for (const [id, { to }] of this.#proofs)
      if (to.number < oldest || this.#proofs.size > shownProofs) this.#proofs.delete(id)
    const before = this.#shown
    this.#shown = {
      blocks: this.#blocks,
      // The store also has proofs of blocks that the ledger has replaced.
      proofs: [...this.#proofs.values()].flatMap(({ from, id, provers, system, to }) =>
        hashes.get(to.number) === to.hash ? [{ id, from: from.number, to: to.number, system, provers }] : []
      ),
      heaviest,
      updates: updates.filter(({ to }) => to >= oldest)
    }
    return changeBetween(before, this.#shown, oldest)
  }
}

/** Returns the items of `after` whose key does not occur in `before`. */
const newIn = <A, K>(before: ReadonlyArray<A>, after: ReadonlyArray<A>, keyOf: (item: A) => K): ReadonlyArray<A> => {
  const known = new Set(before.map(keyOf))
  return after.filter((item) => !known.has(keyOf(item)))
}

/** Returns the change that leads from one forest to the next. Undefined if both are the same. */
export const changeBetween = (before: Forest, after: Forest, oldest: BlockNumber): ForestChange | undefined => {
  const idOf = ({ id }: Forest["proofs"][number]): string => id
  const transactionOf = ({ transaction }: SettledRange): string => transaction
  const change: ForestChange = {
    blocks: newIn(before.blocks, after.blocks, ({ hash }) => hash),
    proofs: newIn(before.proofs, after.proofs, idOf),
    heaviest: after.heaviest,
    updates: newIn(before.updates, after.updates, transactionOf),
    dropped: [
      ...newIn(after.proofs, before.proofs, idOf).filter(({ to }) => to >= oldest).map(idOf),
      ...newIn(after.updates, before.updates, transactionOf).filter(({ to }) => to >= oldest).map(transactionOf)
    ],
    oldest
  }
  const isSame = change.blocks.length + change.proofs.length + change.updates.length + change.dropped.length === 0 &&
    before.heaviest.length === after.heaviest.length && before.heaviest.every((id, i) => id === after.heaviest[i])
  return isSame ? undefined : change
}
