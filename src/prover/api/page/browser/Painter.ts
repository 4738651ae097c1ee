/**
 * Paints the proof forest on a canvas. It paints only while something moves: each value moves to where it belongs, and then the painter rests.
 */
import type { State } from "./Connection.ts"
import { type Block, blockOf, branchesOf, levelOf, type Scene, type Tree } from "./Scene.ts"
import { colours, crowns, speciesOf } from "./Species.tsx"

/** What the painter shows. */
export interface View {
  readonly scene: Scene
  readonly chain: NonNullable<State["chain"]>
  readonly work: State["work"]
  readonly account: string
  /** The picked block, and the picked tree over it. */
  readonly picked: { readonly block: number; readonly tree: Tree | undefined } | undefined
  /** The last block to show, or `undefined` to follow the work. */
  readonly last: number | undefined
}

const names = ["ink", "soft", "line", "ground", "paper", "light", "wood"] as const
type Palette = Readonly<Record<typeof names[number], string>> & { readonly provers: ReadonlyArray<string>; readonly font: string }

const paletteOf = (element: Element): Palette => {
  const style = getComputedStyle(element)
  const colour = (name: string) => style.getPropertyValue(`--${name}`)
  return {
    ...Object.fromEntries(names.map((name) => [name, colour(name)])) as Record<typeof names[number], string>,
    provers: Array.from({ length: colours }, (_, i) => colour(`prover-${i}`)),
    font: style.fontFamily
  }
}

/** Pixels from the ground to the lowest crowns, from one level to the next, above the highest crown, and below the ground. */
const [stem, storey, sky, soil] = [84, 46, 34, 116]
/** Pixels below the ground where roots begin, and where they meet. */
const [rootsFrom, rootsTo] = [30, 92]
/** The least and the largest width of a block in pixels. */
const [narrowest, broadest] = [11, 40]
/** Blocks in view before the tip, and after the last one that a prover works on. */
const [settledInView, waitingInView] = [18, 6]
/** The free space after the newest block, in blocks. */
const margin = 1.5

/** The height of a canvas for trees of so many blocks. */
export const heightFor = (widest: number): number => sky + stem + Math.log2(widest) * storey + soil

/** How large a crown is: the heaviest tree is the one with the most prover gas. */
const weightOf = (block: Block | undefined, mostGas: number): number => 0.6 + 0.4 * Math.sqrt(Number(block?.proverGas ?? 0) / mostGas)

/** The share of a movement that is left after a second is `restless`. */
const restless = 0.002

export class Painter {
  readonly #canvas: HTMLCanvasElement
  readonly #context: CanvasRenderingContext2D
  readonly #crowns = crowns.map((path) => new Path2D(path))
  readonly #still = matchMedia("(prefers-reduced-motion: reduce)")
  readonly #dark = matchMedia("(prefers-color-scheme: dark)")
  readonly #resized: ResizeObserver
  #palette: Palette
  #view: View | undefined
  #frame: number | undefined
  #paintedAt = 0
  /** Where the picture is: the last block in view, and the width of a block. */
  #last: number | undefined
  #scale = broadest
  /** How much of each tree in view is there, from 0 to 1. */
  #grown = new Map<string, number>()
  /** The same for what is being proven here, by block. */
  #rising = new Map<number, number>()
  /** The same for the roots of each update, by transaction. */
  #reached = new Map<string, number>()

  constructor(canvas: HTMLCanvasElement) {
    this.#canvas = canvas
    this.#context = canvas.getContext("2d")!
    this.#palette = paletteOf(canvas)
    this.#resized = new ResizeObserver(() => this.#wake())
    this.#resized.observe(canvas)
    this.#dark.addEventListener("change", this.#recolour)
  }

  close(): void {
    this.#resized.disconnect()
    this.#dark.removeEventListener("change", this.#recolour)
    if (this.#frame !== undefined) cancelAnimationFrame(this.#frame)
  }

  show(view: View): void {
    this.#view = view
    this.#wake()
  }

  /** The block at a place on the canvas, and the tree whose crown is there. */
  at(x: number, y: number): { readonly block: number; readonly tree: Tree | undefined } | undefined {
    if (this.#view === undefined || this.#last === undefined) return undefined
    const { scene } = this.#view
    const place = this.#last - (this.#canvas.clientWidth - x) / this.#scale
    const block = Math.min(scene.newest, Math.max(1, Math.ceil(place)))
    let tree: Tree | undefined
    let nearest = 16
    for (let end = Math.floor(place); end <= place + scene.widest + 1; end++)
      for (const candidate of scene.trees.get(end) ?? []) {
        const distance = Math.hypot(this.#x((candidate.from + candidate.to) / 2) - x, this.#y(candidate) - y)
        if (distance < nearest) [tree, nearest] = [candidate, distance]
      }
    return { block: tree === undefined || (tree.from < block && block <= tree.to) ? block : tree.to, tree }
  }

  /** The last block in view. */
  get last(): number {
    return this.#last ?? 0
  }

  /** The number of blocks in view. */
  get span(): number {
    return this.#canvas.clientWidth / this.#scale
  }

  readonly #recolour = (): void => {
    this.#palette = paletteOf(this.#canvas)
    this.#wake()
  }

  #wake(): void {
    // One frame is enough for everything that has moved until then.
    this.#frame ??= requestAnimationFrame((now) => this.#paint(now))
  }

  /** Moves a value to its end, and wakes the painter again until it is there. */
  #moved(from: number, to: number, passed: number, precision: number): number {
    if (this.#still.matches || Math.abs(to - from) < precision) return to
    this.#wake()
    return to + (from - to) * restless ** passed
  }

  get #radius(): number {
    return Math.min(12, this.#scale * 0.4)
  }

  #x(block: number): number {
    return this.#canvas.clientWidth - (this.#last! - block) * this.#scale
  }

  get #ground(): number {
    return this.#canvas.clientHeight - soil
  }

  #y(tree: Pick<Tree, "from" | "to">): number {
    return this.#ground - stem - levelOf(tree) * storey
  }

  #paint(now: number): void {
    this.#frame = undefined
    const view = this.#view
    const [width, height] = [this.#canvas.clientWidth, this.#canvas.clientHeight]
    if (view === undefined || width === 0) return
    const passed = Math.min(0.1, (now - this.#paintedAt) / 1_000)
    this.#paintedAt = now
    const { chain: { provenTo, tip }, scene: { blocks, newest }, work } = view
    const oldest = blocks[0]?.number ?? 0
    // Many more blocks may wait than there is room for.
    const front = Math.max(provenTo.number, ...(work?.running ?? []).map(({ block }) => block), ...(work?.elsewhere ?? []).map(({ to }) => to))
    const inView = Math.min(newest + margin, front + waitingInView) - tip.number + settledInView
    const scale = Math.min(broadest, Math.max(narrowest, width / inView))
    const span = width / scale
    // A young chain begins at the left, and moves once it has filled the picture.
    const last = Math.max(span - margin, Math.min(newest + margin, view.last ?? tip.number - settledInView + span))
    this.#scale = this.#last === undefined ? scale : this.#moved(this.#scale, scale, passed, 0.02)
    this.#last = this.#last === undefined ? last : this.#moved(this.#last, last, passed, 0.01)

    const ratio = devicePixelRatio
    if (this.#canvas.width !== Math.round(width * ratio) || this.#canvas.height !== Math.round(height * ratio)) {
      this.#canvas.width = Math.round(width * ratio)
      this.#canvas.height = Math.round(height * ratio)
    }
    const context = this.#context
    context.setTransform(ratio, 0, 0, ratio, 0, 0)
    context.clearRect(0, 0, width, height)
    context.lineCap = "round"
    context.lineJoin = "round"

    const first = Math.max(1, oldest, Math.floor(this.#last - width / this.#scale))
    const end = Math.min(newest, Math.ceil(this.#last))
    this.#paintLight(view)
    this.#paintPicked(view)
    this.#paintSaplings(view, passed)
    this.#paintTrees(view, first, end, passed)
    this.#paintGround(view, first, end)
    this.#paintRoots(view, first, end, passed)
  }

  /** The light that falls on the heaviest tree, from the tip to its end. */
  #paintLight({ chain: { provenTo, tip } }: View): void {
    if (provenTo.number <= tip.number) return
    const [left, right] = [this.#x(tip.number), this.#x(provenTo.number)]
    const context = this.#context
    const fade = context.createLinearGradient(0, 0, 0, this.#ground)
    fade.addColorStop(0, this.#palette.paper)
    fade.addColorStop(1, this.#palette.light)
    context.fillStyle = fade
    context.fillRect(left, 0, right - left, this.#ground)
  }

  #paintPicked({ picked }: View): void {
    if (picked === undefined) return
    const { from, to } = picked.tree ?? { from: picked.block - 1, to: picked.block }
    const context = this.#context
    context.globalAlpha = 0.1
    context.fillStyle = this.#palette.ink
    context.fillRect(this.#x(from), 0, (to - from) * this.#scale, this.#canvas.clientHeight)
    context.globalAlpha = 1
  }

  #paintTrees({ chain: { tip }, scene }: View, first: number, last: number, passed: number): void {
    const context = this.#context
    const grown = new Map<string, number>()
    const shown: Array<readonly [Tree, number]> = []
    const [lit, unlit] = [new Path2D(), new Path2D()]
    for (let end = first; end < last + scene.widest; end++)
      for (const tree of scene.trees.get(end) ?? []) {
        if (tree.from >= last) continue
        const key = `${tree.from}-${tree.to}`
        // What is there at the first look has grown before.
        const share = this.#moved(this.#grown.get(key) ?? (this.#grown.size === 0 ? 1 : 0), 1, passed, 0.01)
        grown.set(key, share)
        shown.push([tree, share])
        const [x, y] = [this.#x((tree.from + tree.to) / 2), this.#y(tree)]
        const path = tree.isLit ? lit : unlit
        if (tree.to === tree.from + 1) {
          path.moveTo(x, this.#ground)
          path.lineTo(x, this.#ground - (this.#ground - y) * share)
        }
        for (const branch of branchesOf(scene.trees, tree)) {
          const [branchX, branchY] = [this.#x((branch.from + branch.to) / 2), this.#y(branch)]
          path.moveTo(branchX, branchY)
          path.bezierCurveTo(branchX, (branchY + y) / 2, x, branchY, x, branchY + (y - branchY) * share)
        }
      }
    this.#grown = grown
    context.lineWidth = 1.5
    context.strokeStyle = this.#palette.wood
    context.stroke(unlit)
    context.lineWidth = 3.5
    context.strokeStyle = this.#palette.ink
    context.stroke(lit)

    const mostGas = Math.max(1, ...shown.map(([{ to }]) => Number(blockOf(scene, to)?.proverGas ?? 0)))
    for (const [tree, share] of shown) {
      const [x, y] = [this.#x((tree.from + tree.to) / 2), this.#y(tree)]
      const radius = this.#radius * share * weightOf(blockOf(scene, tree.to), mostGas)
      if (tree.to > tree.from + 1) this.#paintFork(tree, x, y, share)
      else {
        // Further proofs of the same block stand below the one that counts.
        const others = this.#scale > 18 ? tree.proofs.slice(1, 3) : []
        for (const [i, proof] of others.entries()) this.#paintCrown(proof.provers[0]!, x, y + (i + 1) * 17 + 4, 0.5 * radius, false)
        this.#paintCrown(tree.proofs[0]!.provers[0]!, x, y, radius, tree.isLit || tree.to <= tip.number)
      }
    }
  }

  /** A merged proof, with its number of blocks. */
  #paintFork(tree: Tree, x: number, y: number, share: number): void {
    const context = this.#context
    const blocks = `${tree.to - tree.from}`
    context.beginPath()
    context.arc(x, y, 11 * share, 0, 2 * Math.PI)
    context.fillStyle = tree.isLit ? this.#palette.ink : this.#palette.paper
    context.fill()
    context.lineWidth = 1.5
    context.strokeStyle = tree.isLit ? this.#palette.ink : this.#palette.wood
    context.stroke()
    context.font = `600 11px ${this.#palette.font}`
    context.textAlign = "center"
    context.textBaseline = "middle"
    context.fillStyle = tree.isLit ? this.#palette.paper : this.#palette.soft
    if (share > 0.6) context.fillText(blocks, x, y + 0.5)
  }

  #paintCrown(prover: string, x: number, y: number, radius: number, isFull: boolean): void {
    if (radius < 0.5) return
    const { colour, crown } = speciesOf(prover)
    const context = this.#context
    context.save()
    context.translate(x, y)
    context.scale(radius, radius)
    context.fillStyle = isFull ? this.#palette.provers[colour]! : this.#palette.paper
    context.strokeStyle = isFull ? this.#palette.paper : this.#palette.provers[colour]!
    context.lineWidth = 2 / radius
    if (isFull) context.stroke(this.#crowns[crown]!)
    context.fill(this.#crowns[crown]!)
    if (!isFull) context.stroke(this.#crowns[crown]!)
    context.restore()
  }

  /** What is being proven: here it grows with the work, and elsewhere it is only announced. */
  #paintSaplings({ account, scene, work }: View, passed: number): void {
    if (work === null) return
    const taken = new Set<number>()
    const paint = (prover: string, from: number, to: number, share: number) => {
      const isSecond = taken.has(to) || scene.trees.get(to)?.some((tree) => tree.from === from) === true
      taken.add(to)
      this.#paintSapling(prover, from, to, share, isSecond)
    }
    const rising = new Map<number, number>()
    for (const { block, fraction, kind } of work.running) {
      if (kind !== "block") continue
      const share = this.#moved(this.#rising.get(block) ?? 0, fraction, passed, 0.005)
      rising.set(block, share)
      paint(account, block - 1, block, share)
    }
    this.#rising = rising
    for (const { from, prover, to } of work.elsewhere) paint(prover, from, to, 0)
  }

  /** @param isSecond whether there is another proof of the same blocks, beside which it stays small */
  #paintSapling(prover: string, from: number, to: number, share: number, isSecond: boolean): void {
    const context = this.#context
    const radius = this.#radius * (isSecond ? 0.5 : 0.8)
    const x = this.#x((from + to) / 2) + (isSecond ? 0.32 * this.#scale : 0)
    const top = isSecond ? this.#ground - stem / 3 : this.#y({ from, to })
    const colour = this.#palette.provers[speciesOf(prover).colour]!
    const grow = (share: number) => {
      context.beginPath()
      context.moveTo(x, this.#ground)
      context.lineTo(x, this.#ground + (top + radius - this.#ground) * share)
      context.stroke()
    }
    context.setLineDash([1, 4])
    context.lineWidth = 1.5
    context.strokeStyle = this.#palette.wood
    grow(1)
    context.setLineDash([])
    context.lineWidth = 3
    context.strokeStyle = colour
    if (share > 0) grow(share)
    context.save()
    context.translate(x, top)
    context.scale(radius, radius)
    context.lineWidth = 1.5 / radius
    context.setLineDash([3 / radius, 3 / radius])
    context.stroke(this.#crowns[speciesOf(prover).crown]!)
    context.restore()
  }

  /** The blocks, what L1 knows of them, and the updates that settled them. */
  #paintGround({ chain: { checkpoints, provenTo, tip } }: View, first: number, last: number): void {
    const context = this.#context
    const ground = this.#ground
    const gap = this.#scale > 20 ? 3 : 1
    const registered = new Set<number>(checkpoints.map(({ number }) => number))
    const every = [1, 2, 4, 8, 16].find((step) => step * this.#scale >= Math.max(34, 7 * `${last}`.length + 6)) ?? 32
    context.font = `11px ${this.#palette.font}`
    context.textAlign = "center"
    context.textBaseline = "middle"
    for (let block = first; block <= last; block++) {
      const left = this.#x(block - 1) + gap / 2
      const width = this.#scale - gap
      context.fillStyle = this.#palette.wood
      context.strokeStyle = this.#palette.wood
      context.lineWidth = 1
      if (block <= tip.number) context.fillRect(left, ground, width, 10)
      else {
        context.strokeRect(left + 0.5, ground + 0.5, width - 1, 9)
        if (block <= provenTo.number) context.fillRect(left, ground + 5, width, 5)
      }
      const x = this.#x(block - 0.5)
      if (registered.has(block)) {
        context.fillStyle = this.#palette.ink
        context.beginPath()
        context.moveTo(x, ground + 14)
        context.lineTo(x + 5, ground + 19)
        context.lineTo(x, ground + 24)
        context.lineTo(x - 5, ground + 19)
        context.fill()
      } else if (block % every === 0) {
        context.fillStyle = this.#palette.soft
        context.fillText(`${block}`, x, ground + 20)
      }
    }
  }

  /** The roots of each update: the blocks that it settled, and who brought them to L1. */
  #paintRoots({ chain: { provenTo, tip }, scene }: View, first: number, last: number, passed: number): void {
    const context = this.#context
    const [from, to] = [this.#ground + rootsFrom, this.#ground + rootsTo]
    const reached = new Map<string, number>()
    for (const update of scene.updates) {
      if (update.to < first || update.from > last) continue
      const share = this.#moved(this.#reached.get(update.transaction) ?? (this.#reached.size === 0 ? 1 : 0), 1, passed, 0.01)
      reached.set(update.transaction, share)
      const middle = this.#x((update.from + update.to) / 2)
      context.lineWidth = 1.5
      context.strokeStyle = this.#palette.wood
      context.beginPath()
      for (let block = update.from + 1; block <= update.to; block++) {
        const x = this.#x(block - 0.5)
        const deep = from + (to - from) * share
        context.moveTo(x, from)
        context.bezierCurveTo(x, (from + deep) / 2, middle, (from + deep) / 2, x + (middle - x) * share, deep)
      }
      context.stroke()
      this.#paintCrown(update.submitter, middle, to + 6, 9 * share, true)
    }
    this.#reached = reached
    this.#caption("proven, not settled yet", tip.number, provenTo.number)
  }

  /** Writes below some blocks, if there is room. */
  #caption(text: string, from: number, to: number): void {
    const context = this.#context
    const room = (to - from) * this.#scale
    context.fillStyle = this.#palette.soft
    if (context.measureText(text).width < room) context.fillText(text, this.#x(from) + room / 2, this.#ground + rootsFrom + 12)
  }
}
