/**
 * Paints the proof forest on a canvas. It requests frames only while an animation runs.
 */
import { type Block, blockOf, branchesOf, type Tree } from "./Scene.ts"
import { colours, crowns, speciesOf } from "../../../../platform/monitor/browser/Species.ts"
import { type Picked, stem, type View, Viewport } from "./Viewport.ts"

const names = ["ink", "soft", "line", "ground", "paper", "light", "wood"] as const
type Palette = Readonly<Record<typeof names[number], string>> & {
  readonly provers: ReadonlyArray<string>
  readonly font: string
}

const paletteOf = (element: Element): Palette => {
  const style = getComputedStyle(element)
  const colour = (name: string) => style.getPropertyValue(`--${name}`)
  return {
    ...Object.fromEntries(names.map((name) => [name, colour(name)])) as Record<typeof names[number], string>,
    provers: Array.from({ length: colours }, (_, i) => colour(`prover-${i}`)),
    font: style.fontFamily
  }
}

/** Pixels below the ground where roots begin, and where they meet. */
const rootsFrom = 30
const rootsTo = 92

/** Returns a crown's relative size, which grows with the block's prover gas. */
const weightOf = (block: Block | undefined, mostGas: number): number =>
  0.6 + 0.4 * Math.sqrt(Number(block?.proverGas ?? 0) / mostGas)

/** The share of an animation's distance that remains after one second. */
const decayPerSecond = 0.002

export class Painter {
  readonly viewport: Viewport
  readonly #canvas: HTMLCanvasElement
  readonly #context: CanvasRenderingContext2D
  /** The shapes that mark provers on their proofs, as canvas paths. */
  readonly #crowns = crowns.map((path) => new Path2D(path))
  readonly #still = matchMedia("(prefers-reduced-motion: reduce)")
  readonly #dark = matchMedia("(prefers-color-scheme: dark)")
  readonly #resized: ResizeObserver
  #palette: Palette
  #view: View | undefined
  #frame: number | undefined
  #paintedAt = 0
  /** The animation progress of each tree in view, from 0 to 1. */
  #grown = new Map<string, number>()
  /** The animation progress of this node's running proofs, by block. */
  #rising = new Map<number, number>()
  /** The animation progress of each update's roots, by transaction. */
  #reached = new Map<string, number>()

  constructor(canvas: HTMLCanvasElement) {
    this.viewport = new Viewport(canvas)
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

  /** Sets what to paint, and requests an animation frame. */
  show(view: View): void {
    this.#view = view
    this.#wake()
  }

  /** The block at a place on the canvas, and the tree whose crown is there. */
  at(x: number, y: number): Picked | undefined {
    return this.#view && this.viewport.at(this.#view.scene, x, y)
  }

  /** Reads the palette again and repaints, after a switch between light and dark mode. */
  readonly #recolour = (): void => {
    this.#palette = paletteOf(this.#canvas)
    this.#wake()
  }

  /** Requests an animation frame, unless one is pending. */
  #wake(): void {
    // One frame is enough for everything that has moved until then.
    this.#frame ??= requestAnimationFrame((now) => this.#paint(now))
  }

  /** Returns a value's next step towards its target, and requests another frame until it is there. */
  #moved(from: number, to: number, passed: number, precision: number): number {
    if (this.#still.matches || Math.abs(to - from) < precision) return to
    this.#wake()
    return to + (from - to) * decayPerSecond ** passed
  }

  /** The full radius of a prover's mark in pixels: 40% of a block's width, and at most 12. */
  get #radius(): number {
    return Math.min(12, this.viewport.scale * 0.4)
  }

  #paint(now: number): void {
    this.#frame = undefined
    const view = this.#view
    const width = this.#canvas.clientWidth
    const height = this.#canvas.clientHeight
    if (view === undefined || width === 0) return
    const passed = Math.min(0.1, (now - this.#paintedAt) / 1_000)
    this.#paintedAt = now
    this.viewport.follow(view, (from, to, precision) => this.#moved(from, to, passed, precision))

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

    const { blocks, newest } = view.scene
    const first = Math.max(1, blocks[0]?.number ?? 0, Math.floor(this.viewport.last - this.viewport.span))
    const end = Math.min(newest, Math.ceil(this.viewport.last))
    this.#paintLight(view)
    this.#paintPicked(view)
    this.#paintSaplings(view, passed)
    this.#paintTrees(view, first, end, passed)
    this.#paintGround(view, first, end)
    this.#paintRoots(view, first, end, passed)
  }

  /** Paints the highlight behind the heaviest tree, from the tip to its end. */
  #paintLight({ chain: { provenTo, tip } }: View): void {
    if (provenTo.number <= tip.number) return
    const left = this.viewport.x(tip.number)
    const right = this.viewport.x(provenTo.number)
    const context = this.#context
    const fade = context.createLinearGradient(0, 0, 0, this.viewport.ground)
    fade.addColorStop(0, this.#palette.paper)
    fade.addColorStop(1, this.#palette.light)
    context.fillStyle = fade
    context.fillRect(left, 0, right - left, this.viewport.ground)
  }

  #paintPicked({ picked }: View): void {
    if (picked === undefined) return
    const { from, to } = picked.tree ?? { from: picked.block - 1, to: picked.block }
    const context = this.#context
    context.globalAlpha = 0.1
    context.fillStyle = this.#palette.ink
    context.fillRect(this.viewport.x(from), 0, (to - from) * this.viewport.scale, this.#canvas.clientHeight)
    context.globalAlpha = 1
  }

  /** Paints the proofs of blocks `first` to `last` as trees, and advances their animation by `passed` seconds. */
  #paintTrees({ chain: { tip }, scene }: View, first: number, last: number, passed: number): void {
    const context = this.#context
    const grown = new Map<string, number>()
    const shown: Array<readonly [Tree, number]> = []
    const lit = new Path2D()
    const unlit = new Path2D()
    for (let end = first; end < last + scene.widest; end++)
      for (const tree of scene.trees.get(end) ?? []) {
        if (tree.from >= last) continue
        const key = `${tree.from}-${tree.to}`
        // Trees of the first frame appear without animation.
        const share = this.#moved(this.#grown.get(key) ?? (this.#grown.size === 0 ? 1 : 0), 1, passed, 0.01)
        grown.set(key, share)
        shown.push([tree, share])
        const x = this.viewport.x((tree.from + tree.to) / 2)
        const y = this.viewport.y(tree)
        const path = tree.isLit ? lit : unlit
        if (tree.to === tree.from + 1) {
          path.moveTo(x, this.viewport.ground)
          path.lineTo(x, this.viewport.ground - (this.viewport.ground - y) * share)
        }
        for (const branch of branchesOf(scene.trees, tree)) {
          const branchX = this.viewport.x((branch.from + branch.to) / 2)
          const branchY = this.viewport.y(branch)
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
      const x = this.viewport.x((tree.from + tree.to) / 2)
      const y = this.viewport.y(tree)
      const radius = this.#radius * share * weightOf(blockOf(scene, tree.to), mostGas)
      if (tree.to > tree.from + 1) this.#paintFork(tree, x, y, share)
      else {
        // Further proofs of the same block stand below the one that counts.
        const others = this.viewport.scale > 18 ? tree.proofs.slice(1, 3) : []
        for (const [i, proof] of others.entries())
          this.#paintCrown(proof.provers[0]!, x, y + (i + 1) * 17 + 4, 0.5 * radius, false)
        this.#paintCrown(tree.proofs[0]!.provers[0]!, x, y, radius, tree.isLit || tree.to <= tip.number)
      }
    }
  }

  /** Paints a merged proof, with its number of blocks. */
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

  /** Paints a prover's mark in its own shape and colour, filled if `isFull` and otherwise outlined. */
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

  /** Paints this node's running block proofs with their progress, and other provers' running proofs as outlines. */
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

  /**
   * Paints one running proof.
   *
   * @param isSecond whether there is another proof of the same blocks, beside which it stays small
   */
  #paintSapling(prover: string, from: number, to: number, share: number, isSecond: boolean): void {
    const context = this.#context
    const radius = this.#radius * (isSecond ? 0.5 : 0.8)
    const x = this.viewport.x((from + to) / 2) + (isSecond ? 0.32 * this.viewport.scale : 0)
    const top = isSecond ? this.viewport.ground - stem / 3 : this.viewport.y({ from, to })
    const colour = this.#palette.provers[speciesOf(prover).colour]!
    const grow = (share: number) => {
      context.beginPath()
      context.moveTo(x, this.viewport.ground)
      context.lineTo(x, this.viewport.ground + (top + radius - this.viewport.ground) * share)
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

  /** Paints the blocks, with marks for the settled ones and the checkpoints. */
  #paintGround({ chain: { checkpoints, provenTo, tip } }: View, first: number, last: number): void {
    const context = this.#context
    const ground = this.viewport.ground
    const gap = this.viewport.scale > 20 ? 3 : 1
    const registered = new Set<number>(checkpoints.map(({ number }) => number))
    const every =
      [1, 2, 4, 8, 16].find((step) => step * this.viewport.scale >= Math.max(34, 7 * `${last}`.length + 6)) ?? 32
    context.font = `11px ${this.#palette.font}`
    context.textAlign = "center"
    context.textBaseline = "middle"
    for (let block = first; block <= last; block++) {
      const left = this.viewport.x(block - 1) + gap / 2
      const width = this.viewport.scale - gap
      context.fillStyle = this.#palette.wood
      context.strokeStyle = this.#palette.wood
      context.lineWidth = 1
      if (block <= tip.number) context.fillRect(left, ground, width, 10)
      else {
        context.strokeRect(left + 0.5, ground + 0.5, width - 1, 9)
        if (block <= provenTo.number) context.fillRect(left, ground + 5, width, 5)
      }
      const x = this.viewport.x(block - 0.5)
      if (registered.has(block)) {
        context.fillStyle = this.#palette.ink
        context.beginPath()
        context.moveTo(x, ground - 1)
        context.lineTo(x + 5, ground + 5)
        context.lineTo(x, ground + 11)
        context.lineTo(x - 5, ground + 5)
        context.fill()
      }
      if (block % every === 0) {
        context.fillStyle = this.#palette.soft
        context.fillText(`${block}`, x, ground + 20)
      }
    }
  }

  /** Paints each update as roots: the blocks that it settled, and its submitter. */
  #paintRoots({ chain: { provenTo, tip }, scene }: View, first: number, last: number, passed: number): void {
    const context = this.#context
    const from = this.viewport.ground + rootsFrom
    const to = this.viewport.ground + rootsTo
    const reached = new Map<string, number>()
    for (const update of scene.updates) {
      if (update.to < first || update.from > last) continue
      const share = this.#moved(
        this.#reached.get(update.transaction) ?? (this.#reached.size === 0 ? 1 : 0),
        1,
        passed,
        0.01
      )
      reached.set(update.transaction, share)
      const middle = this.viewport.x((update.from + update.to) / 2)
      context.lineWidth = 1.5
      context.strokeStyle = this.#palette.wood
      context.beginPath()
      for (let block = update.from + 1; block <= update.to; block++) {
        const x = this.viewport.x(block - 0.5)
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
    const room = (to - from) * this.viewport.scale
    context.fillStyle = this.#palette.soft
    if (context.measureText(text).width < room)
      context.fillText(text, this.viewport.x(from) + room / 2, this.viewport.ground + rootsFrom + 12)
  }
}
