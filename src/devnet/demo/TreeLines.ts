/**
 * Draws a devnet's newest blocks, and above them the tree of their proofs. A digit is the number of a prover. Pure.
 *
 *                     ┏━━━━━2━━━━━┓
 *     merged by    ┏━━3━━┓     ┏━━1━━┓           ┌──2──┐
 *     proved by    1     2     3     1           2     3
 *     blocks       ▣ 1   ▣ 2   ▣ 3   ▣ 4*  □ 5   ▣ 6   ▣ 7
 *     heaviest     ━━ 44,000 prover gas ━━
 */
import { styleText } from "node:util"
import { devnetIndex } from "../../domain/DevnetNames.ts"
import type { Address } from "../../domain/Hash.ts"
import { bold, dim, green, section, yellow } from "../../platform/monitor/Terminal.ts"
import { heaviestTree, type Picture } from "./Picture.ts"
import type { Range, SeenProof } from "./Proofs.ts"

export interface TreeSize {
  readonly columns: number
  readonly blocksPerUpdate: number
  /** Whether the proof system merges proofs. */
  readonly merges: boolean
}

/** The columns of the labels. */
const margin = 10

const colours = ["cyan", "magenta", "blue"] as const

export const inColourOf = (prover: Address, text: string): string => {
  return styleText(colours.at(devnetIndex(prover) % colours.length)!, text)
}

const digitOf = (prover: Address | undefined): string => {
  const index = prover === undefined ? -1 : devnetIndex(prover)
  return index < 0 ? "?" : bold(inColourOf(prover!, `${index + 1}`))
}

export const blockMarks = { waiting: () => "□", proven: () => yellow("▣"), settled: () => green("■") }

/** The blocks that are shown, and the columns of each. */
interface Window {
  readonly first: number
  readonly last: number
  readonly width: number
}

/** The window moves by whole updates, so that a tree stays in its place while it grows. */
const windowOf = ({ blocks, settled }: Picture, { blocksPerUpdate, columns }: TreeSize): Window => {
  const last = blocks.at(-1)?.number ?? 0
  const width = Math.max(String(last).length, 2) + 4
  const fitting = Math.max(Math.floor((columns - margin) / width), 1)
  const updates = Math.max(Math.floor(fitting / blocksPerUpdate), 1)
  const aligned = (Math.ceil(last / blocksPerUpdate) - updates) * blocksPerUpdate + 1
  return { first: Math.max(Math.min(aligned, settled + 1), last - fitting + 1, blocks[0]?.number ?? 1), last, width }
}

/** Where a proof is drawn. Level 0 is the row of the blocks' proofs. */
interface Place {
  readonly column: number
  readonly level: number
}

const contains = (outer: Range, inner: Range): boolean => outer.from <= inner.from && inner.to <= outer.to

const sizeOf = ({ from, to }: Range): number => to - from

/** A proof does not say of which parts it was merged, so these are the largest known ones. */
const partsOf = (whole: Range, proofs: ReadonlyArray<Range>): ReadonlyArray<Range> => {
  const parts: Array<Range> = []
  for (let from = whole.from; from < whole.to; from = parts.at(-1)!.to) {
    const fitting = proofs.filter((proof) =>
      proof.from === from && proof.to <= whole.to && sizeOf(proof) < sizeOf(whole)
    )
    parts.push({ from, to: Math.max(from + 1, ...fitting.map(({ to }) => to)) })
  }
  return parts
}

const strokes = { heavy: [..."┏━┳┓┃"], light: [..."┌─┬┐│"] }

const mergeRows = (picture: Picture, { first, last, width }: Window, height: number): ReadonlyArray<string> => {
  const heaviest = heaviestTree(picture)
  const merges = [...picture.proofs.values()].filter((proof) => sizeOf(proof) > 1 && proof.to >= first)
  const rows = Array.from({ length: height }, () => Array<string>(Math.max(last - first + 1, 0) * width).fill(" "))
  const put = (level: number, column: number, sign: string): void => {
    const row = rows[height - level]
    if (row !== undefined && column >= 0 && column < row.length) row[column] = sign
  }
  const draw = (range: Range): Place => {
    if (sizeOf(range) === 1) return { column: (range.to - first) * width, level: 0 }
    const parts = partsOf(range, merges).map(draw)
    const left = parts[0]!.column
    const right = parts.at(-1)!.column
    const level = Math.min(Math.max(...parts.map((part) => part.level)) + 1, height)
    const isHeavy = heaviest.some((piece) => contains(piece, range))
    const [start, line, fork, end, stem] = isHeavy ? strokes.heavy.map(yellow) : strokes.light.map(dim)
    for (let column = left; column <= right; column++) put(level, column, line!)
    for (const part of parts) {
      put(level, part.column, part.column === left ? start! : part.column === right ? end! : fork!)
      for (let between = part.level + 1; between < level; between++) put(between, part.column, stem!)
    }
    const column = Math.floor((left + right) / 2)
    put(
      level,
      column,
      digitOf(merges.find(({ from, maker, to }) => from === range.from && to === range.to && maker)?.maker)
    )
    return { column, level }
  }
  const isRoot = (proof: SeenProof): boolean =>
    !merges.some((other) => contains(other, proof) && sizeOf(other) > sizeOf(proof))
  merges.filter(isRoot).forEach(draw)
  return rows.map((row) => row.join("").trimEnd())
}

/** A block with a second proof has two digits, as in "1+3". */
const proverCell = ({ again, proofs }: Picture, block: number, width: number): string => {
  const makers = [...proofs.values()].filter(({ from, to }) => from === block - 1 && to === block).map(({ maker }) =>
    maker
  )
  const provers = [...new Set([...makers, again.get(block)])].filter((prover) => prover !== undefined).slice(0, 3)
  return provers.map(digitOf).join("+") + " ".repeat(width - Math.max(2 * provers.length - 1, 0))
}

const blockCell = ({ checkpoints, proven, settled }: Picture, block: number, width: number): string => {
  const mark = blockMarks[block <= settled ? "settled" : proven.has(block) ? "proven" : "waiting"]()
  return `${mark} ${`${block}${checkpoints.includes(block) ? "*" : ""}`.padEnd(width - 2)}`
}

/** A bar below the blocks of the heaviest tree, with its weight. */
const heaviestRow = (picture: Picture, { first, last, width }: Window, columns: number): string => {
  const reach = heaviestTree(picture).at(-1)?.to
  if (reach === undefined) return dim("no new tree yet")
  const covered = picture.blocks.filter(({ number }) => number > picture.settled && number <= reach)
  const weight = ` ${
    covered.reduce((sum, { header }) => sum + header.proverGasUsed, 0n).toLocaleString("en")
  } prover gas `
  const start = Math.max(picture.settled + 1 - first, 0) * width
  const length = Math.max((Math.min(reach, last) + 1 - first) * width - 2 - start, 0)
  const bar = (cells: number): string => yellow("━".repeat(cells))
  if (length >= weight.length + 4) return " ".repeat(start) + bar(2) + weight + bar(length - weight.length - 2)
  if (margin + start + length + weight.length <= columns) return " ".repeat(start) + bar(length) + weight
  return (start < weight.length ? "" : weight).padStart(start) + bar(length)
}

/** @param marked a block at which to point with "you". Its row is there even if the block is not. */
export const treeLines = (picture: Picture, size: TreeSize, marked?: number): ReadonlyArray<string> => {
  const window = windowOf(picture, size)
  const { first, last, width } = window
  const shown = Array.from({ length: Math.max(last - first + 1, 0) }, (_, index) => first + index)
  const row = (cell: typeof blockCell): string => shown.map((block) => cell(picture, block, width)).join("")
  const height = size.merges ? Math.max(Math.ceil(Math.log2(size.blocksPerUpdate)), 1) : 0
  return [
    ...mergeRows(picture, window, height).flatMap((line, index) =>
      section(index === height - 1 ? "merged by" : "", [line])
    ),
    ...section("proved by", [row(proverCell)]),
    ...section("blocks", [row(blockCell) || dim("the next block comes soon")]),
    ...section("heaviest", [heaviestRow(picture, window, size.columns)]),
    ...marked === undefined
      ? []
      : section("", [shown.includes(marked) ? " ".repeat((marked - first) * width) + bold("↑ you") : ""])
  ].map((line) => line.trimEnd())
}
