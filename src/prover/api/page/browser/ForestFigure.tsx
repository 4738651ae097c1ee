/**
 * The proof forest: a canvas to explore with pointer and keys, and a description of the selected block.
 */
import { computed, signal, useSignalEffect } from "@preact/signals"
import { useEffect, useRef } from "preact/hooks"
import { chain, node, scene, unit, work } from "./NodeStream.ts"
import { Legend } from "./Legend.tsx"
import { Painter } from "./Painter.ts"
import { type Tree, treesOver } from "./Scene.ts"
import { describeBlock, Story } from "./Story.tsx"
import { heightFor } from "./Viewport.ts"

/** The selected block, and the index of the selected tree above it. 0 selects the block itself. */
const picked = signal<{ readonly block: number; readonly height: number } | undefined>(undefined)
/** The last block to show after the reader has moved the picture, or `undefined` while it follows the work. */
const last = signal<number | undefined>(undefined)

/** The largest pointer movement that counts as a tap, in pixels. */
const tapWidth = 4

/** Selects a block and a proof above it, or only the block if `tree` is undefined. */
const pickTree = (block: number, tree: Tree | undefined) => {
  const height = tree === undefined ? 0 : treesOver(scene.value!, block).indexOf(tree) + 1
  if (picked.peek()?.block !== block || picked.peek()?.height !== height) picked.value = { block, height }
}

/** The proof tree that the reader has selected, or undefined if only a block, or nothing, is selected. */
const pickedTree = computed(() => {
  const pick = picked.value
  return pick === undefined || pick.height === 0 || scene.value === undefined
    ? undefined
    : treesOver(scene.value, pick.block)[pick.height - 1]
})

/** Hook that attaches a `Painter` to a canvas and repaints when the state changes. Returns refs to both. */
const useForest = () => {
  const canvas = useRef<HTMLCanvasElement>(null)
  const painter = useRef<Painter>(undefined)
  useEffect(() => {
    painter.current = new Painter(canvas.current!)
    return () => painter.current?.close()
  }, [])
  useSignalEffect(() => {
    if (!scene.value || !chain.value || !node.value) return
    const pick = picked.value
    painter.current?.show({
      scene: scene.value,
      chain: chain.value,
      work: work.value ?? null,
      account: node.value.account,
      picked: pick && { block: pick.block, tree: pickedTree.value },
      last: last.value
    })
  })
  return { canvas, painter }
}

export const ForestFigure = () => {
  const { canvas, painter } = useForest()
  const dragged = useRef<{ readonly x: number; readonly last: number } | undefined>(undefined)
  const now = chain.value
  const seen = scene.value
  if (!now || !seen) return <canvas ref={canvas} class="forest" aria-hidden="true" />

  const { newest } = seen
  // The genesis has no proof, so the picture does not show it.
  const oldest = Math.min(Math.max(seen.blocks[0]?.number ?? newest, 1), newest)
  const block = picked.value?.block ?? newest
  const moveTo = (end: number) => {
    // At the end, it stays with the newest block.
    last.value = end >= newest ? Infinity : Math.max(oldest + (painter.current?.viewport.span ?? 0) - 1, end)
  }
  const pick = (next: number) => {
    const within = Math.min(newest, Math.max(oldest, next))
    picked.value = { block: within, height: 0 }
    const { last: end = newest, span = 0 } = painter.current?.viewport ?? {}
    if (within > end - 1) moveTo(within + 1)
    else if (within < end - span + 2) moveTo(within + span - 2)
  }
  const onKeyDown = (event: KeyboardEvent) => {
    const climb = (by: number) => {
      const trees = treesOver(seen, block).length
      picked.value = { block, height: Math.min(trees, Math.max(0, (picked.value?.height ?? 0) + by)) }
    }
    const keys: Readonly<Record<string, () => void>> = {
      ArrowLeft: () => pick(block - 1),
      ArrowRight: () => pick(block + 1),
      PageDown: () => pick(block - 10),
      PageUp: () => pick(block + 10),
      Home: () => pick(oldest),
      End: () => pick(newest),
      ArrowUp: () => climb(1),
      ArrowDown: () => climb(-1),
      Escape: () => {
        picked.value = undefined
        last.value = undefined
      }
    }
    const act = keys[event.key]
    if (act === undefined) return
    event.preventDefault()
    act()
  }
  const pickAt = ({ offsetX, offsetY }: PointerEvent) => {
    const found = painter.current?.at(offsetX, offsetY)
    if (found !== undefined) pickTree(found.block, found.tree)
  }
  const onPointerMove = (event: PointerEvent) => {
    if (event.buttons === 0 || dragged.current === undefined) return pickAt(event)
    const pixels = dragged.current.x - event.offsetX
    // No finger taps without moving a little.
    if (Math.abs(pixels) < tapWidth) return
    moveTo(dragged.current.last + pixels * painter.current!.viewport.span / canvas.current!.clientWidth)
  }

  return (
    <>
      <canvas
        ref={canvas}
        class="forest"
        style={{ height: `${heightFor(seen.widest)}px` }}
        tabIndex={0}
        role="slider"
        aria-label={`Proof forest, by ${unit.value.one}`}
        aria-valuemin={oldest}
        aria-valuemax={newest}
        aria-valuenow={block}
        aria-valuetext={describeBlock(seen, now, block)}
        onKeyDown={onKeyDown}
        onPointerDown={(event) => {
          dragged.current = { x: event.offsetX, last: painter.current!.viewport.last }
          canvas.current!.setPointerCapture(event.pointerId)
          pickAt(event)
        }}
        onPointerUp={() => {
          dragged.current = undefined
        }}
        onPointerMove={onPointerMove}
        onPointerLeave={({ pointerType }) => {
          // A finger leaves as soon as it lifts.
          if (pointerType !== "touch" && document.activeElement !== canvas.current) picked.value = undefined
        }}
      />
      <div class="words">
        <Story scene={seen} chain={now} block={picked.value?.block} tree={pickedTree.value} />
        <Legend />
      </div>
    </>
  )
}
