/**
 * Which blocks of the proof forest are in view, and where each block and tree is on the canvas.
 */
import type { State } from "./NodeStream.ts"
import { levelOf, type Scene, type Tree } from "./Scene.ts"

/** A block, and the tree over it. */
export interface Picked {
  readonly block: number
  readonly tree: Tree | undefined
}

/** What the canvas shows. */
export interface View {
  readonly scene: Scene
  readonly chain: NonNullable<State["chain"]>
  readonly work: State["work"]
  readonly account: string
  readonly picked: Picked | undefined
  /** The last block to show, or `undefined` to follow the work. */
  readonly last: number | undefined
}

/** Pixels from the ground to the lowest crowns. */
export const stem = 84
/** Pixels from one level to the next, above the highest crown, and below the ground. */
const storey = 46
const sky = 34
const soil = 116
/** The minimum and the maximum width of a block, in pixels. */
const narrowest = 11
const broadest = 40
/** Blocks in view before the tip, and after the last one that a prover works on. */
const settledInView = 18
const waitingInView = 6
/** The free space after the newest block, in blocks. */
const margin = 1.5

/** The height of a canvas for trees of so many blocks. */
export const heightFor = (widest: number): number => sky + stem + Math.log2(widest) * storey + soil

export class Viewport {
  readonly #canvas: HTMLCanvasElement
  #last: number | undefined
  #scale = broadest

  constructor(canvas: HTMLCanvasElement) {
    this.#canvas = canvas
  }

  /** The last block in view. */
  get last(): number {
    return this.#last ?? 0
  }

  /** The width of a block in pixels. */
  get scale(): number {
    return this.#scale
  }

  /** The number of blocks in view. */
  get span(): number {
    return this.#canvas.clientWidth / this.#scale
  }

  /** The y coordinate of the row of blocks, in pixels from the canvas's top. */
  get ground(): number {
    return this.#canvas.clientHeight - soil
  }

  /** Returns the x coordinate of a block's right edge, in pixels. */
  x(block: number): number {
    return this.#canvas.clientWidth - (this.last - block) * this.#scale
  }

  /** Returns the y coordinate of a proof's mark, in pixels. A proof of more blocks is drawn higher. */
  y(tree: Pick<Tree, "from" | "to">): number {
    return this.ground - stem - levelOf(tree) * storey
  }

  /** Moves one step towards the blocks that a view asks for. The first call goes all the way. */
  follow(view: View, step: (from: number, to: number, precision: number) => number): void {
    const { chain: { provenTo, tip }, scene: { newest }, work } = view
    const width = this.#canvas.clientWidth
    // Many more blocks may wait than there is room for.
    const front = Math.max(
      provenTo.number,
      ...(work?.running ?? []).map(({ block }) => block),
      ...(work?.elsewhere ?? []).map(({ to }) => to)
    )
    const inView = Math.min(newest + margin, front + waitingInView) - tip.number + settledInView
    const scale = Math.min(broadest, Math.max(narrowest, width / inView))
    const span = width / scale
    // A young chain begins at the left, and moves once it has filled the picture.
    const last = Math.max(span - margin, Math.min(newest + margin, view.last ?? tip.number - settledInView + span))
    this.#scale = this.#last === undefined ? scale : step(this.#scale, scale, 0.02)
    this.#last = this.#last === undefined ? last : step(this.#last, last, 0.01)
  }

  /** The block at a place on the canvas, and the tree whose crown is there. */
  at(scene: Scene, x: number, y: number): Picked | undefined {
    if (this.#last === undefined) return undefined
    const place = this.#last - (this.#canvas.clientWidth - x) / this.#scale
    const block = Math.min(scene.newest, Math.max(1, Math.ceil(place)))
    let tree: Tree | undefined
    let nearest = 16
    for (let end = Math.floor(place); end <= place + scene.widest + 1; end++)
      for (const candidate of scene.trees.get(end) ?? []) {
        const distance = Math.hypot(this.x((candidate.from + candidate.to) / 2) - x, this.y(candidate) - y)
        if (distance < nearest) [tree, nearest] = [candidate, distance]
      }
    return { block: tree === undefined || (tree.from < block && block <= tree.to) ? block : tree.to, tree }
  }
}
