/**
 * What a node costs that runs for years: reading a long history of L1 once, a restart, L1 blocks in which nothing
 * happens, and a provider with limits. What must not grow is held against a young node's.
 */
import { execFile } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { promisify } from "node:util"
import { replaceable } from "../src/chains/l1/view/Follower.ts"
import * as inThisProcess from "./growth/life.ts"
import { type Provider, readThrough } from "./growth/provider.ts"
import { hintShare } from "./hints.ts"
import { type Bar, type Bench, type BenchOptions, type Measurements, median } from "./Report.ts"

/** The functions that start a node: for the first time, and again. */
type Starts = typeof inThisProcess
type Found<Start extends keyof Starts> = Awaited<ReturnType<Starts[Start]>> & { readonly peakMB?: number }

export interface GrowthSize {
  /** Updates of eight blocks in the history, from a young rollup to an old one. */
  readonly updates: ReadonlyArray<number>
  /** Restarts of each node. There are several, because CPU time differs by a tenth from one process to the next. */
  readonly restarts: number
  /** L1 blocks of each of the stretches that are measured while nothing happens. */
  readonly quietBlocks: number
  /** L1 blocks that are read through each provider. */
  readonly l1Blocks: number
  /** Registered provers that say what they work on. */
  readonly provers: ReadonlyArray<number>
}

const full: GrowthSize = {
  updates: [1_000, 10_000, 100_000],
  restarts: 5,
  quietBlocks: 100,
  l1Blocks: 200_000,
  provers: [1, 10, 100]
}

/** L1 blocks from one update to the next, where the rollup makes a block every 12 seconds. */
const spacing = 8

const limits: Provider = { mostLogs: 10_000, mostBlocks: 1_000, failing: 100 }
const providers: Readonly<Record<string, Provider>> = { limited: limits, "rate-limited": { ...limits, perSecond: 5 } }
/**
 * Logs of an L1 block, where the rollup makes a block every 12, 3 or 1.5 seconds, and two for which the limits are
 * inconvenient.
 */
const densities = [2.75, 10.1, 11, 15, 22]

const rounded = (value: number) => Number(value.toPrecision(4))

const inItsOwnProcess =
  <Start extends keyof Starts>(start: Start) =>
  async (options: Parameters<Starts[Start]>[0]): Promise<Found<Start>> => {
    const child = fileURLToPath(new URL("growth/child.ts", import.meta.url))
    const { stdout } = await promisify(execFile)(process.execPath, [child, start, JSON.stringify(options)])
    // The node may log before that line.
    return JSON.parse(stdout.split("\n").at(-1)!) as Found<Start>
  }

/**
 * @param starts starts a node in this process, or in a process of its own, where its memory can be measured
 */
export const measureGrowth = async (
  { l1Blocks, provers, quietBlocks, restarts, updates }: GrowthSize,
  { progress, runs, seed }: BenchOptions,
  starts: Starts = inThisProcess
): Promise<Measurements> => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-growth-"))
  const lives: Array<
    {
      readonly own: boolean
      readonly updates: number
      readonly first: Found<"read">
      readonly restarts: Array<Found<"restart">>
    }
  > = []
  try {
    for (let run = 1; run <= runs; run++) {
      for (const own of [true, false]) {
        const nodes = updates.map((count) => ({
          own,
          updates: count,
          spacing,
          file: join(folder, `${run}-${own}-${count}.db`)
        }))
        const found = []
        for (const node of nodes) {
          found.push({
            own,
            updates: node.updates,
            first: await starts.read(node),
            restarts: new Array<Found<"restart">>()
          })
          progress(
            `run ${run} of ${runs}: ${node.updates} ${own ? "own" : "foreign"} updates: ${
              JSON.stringify(found.at(-1)!.first)
            }`
          )
        }
        // The nodes restart in turn, so that other load on the machine affects all of them.
        for (let i = 0; i < restarts; i++) {
          for (const [at, node] of nodes.entries())
            found[at]!.restarts.push(await starts.restart({ ...node, quietBlocks }))
        }
        progress(`restarts: ${JSON.stringify(found.map(({ restarts, updates }) => ({ updates, restarts })))}`)
        lives.push(...found)
      }
    }
  } finally {
    rmSync(folder, { recursive: true })
  }
  const livesOf = (own: boolean, count: number) => lives.filter((life) => life.own === own && life.updates === count)
  const read = (own: boolean, count: number, value: (found: Found<"read">) => number) =>
    median(livesOf(own, count).map(({ first }) => value(first)))
  const restarted = (own: boolean, count: number, value: (found: Found<"restart">) => number) =>
    median(livesOf(own, count).flatMap(({ restarts }) => restarts.map(value)))
  const young = updates[0]!
  const before = updates.at(-2)!
  const old = updates.at(-1)!
  /** How the CPU of the first reading grows: 1 is linear. */
  const exponent = (own: boolean) =>
    Math.log(read(own, old, ({ cpu }) => cpu) / read(own, before, ({ cpu }) => cpu)) / Math.log(old / before)
  const worstRead = (value: (found: Found<"read">) => number) =>
    Math.max(read(true, old, value), read(false, old, value))
  const worst = (value: (found: Found<"restart">) => number) =>
    Math.max(restarted(true, old, value), restarted(false, old, value))
  const grown = (value: (found: Found<"restart">) => number) =>
    Math.max(...[true, false].map((own) => restarted(own, old, value) / restarted(own, young, value)))

  const reading = []
  for (const [name, provider] of Object.entries(providers)) {
    const found = []
    for (const density of densities)
      found.push({ density, ...await readThrough({ provider, density, l1Blocks }, seed) })
    reading.push({ name, found })
  }
  progress(`providers: ${JSON.stringify(reading)}`)

  const hints = []
  for (const count of provers) hints.push({ provers: count, share: rounded(await hintShare(count, 10_000, `${seed}`)) })
  progress(`hints: ${JSON.stringify(hints)}`)

  const bars: ReadonlyArray<Bar> = [
    { id: "replay-own-exponent", value: rounded(exponent(true)), unit: "", atMost: 1.1 },
    { id: "replay-foreign-exponent", value: rounded(exponent(false)), unit: "", atMost: 1.1 },
    ...(lives.every(({ first }) => first.peakMB !== undefined)
      ? [{ id: "replay-peak-memory", value: rounded(worstRead(({ peakMB }) => peakMB!)), unit: "MB", atMost: 400 }]
      : []),
    // What L1 may still replace is read again, and what passed since the state was remembered.
    {
      id: "restart-blocks-read-again",
      value: worst(({ blocksReadAgain }) => blocksReadAgain),
      unit: "L1 blocks",
      atMost: 2 * replaceable
    },
    { id: "restart-requests", value: worst(({ requests }) => requests), unit: "requests", atMost: 12 },
    ...reading.map(({ found, name }) => ({
      id: `${name}-provider-requests`,
      value: rounded(Math.max(...found.map(({ ratio }) => ratio))),
      unit: "of the least possible",
      atMost: 1.5
    })),
    {
      id: "quiet-block-cpu-growth",
      value: rounded(grown(({ quietBlock }) => quietBlock.yardsticks)),
      unit: "of a young node's",
      atMost: 1.1
    },
    {
      id: "quiet-block-requests-growth",
      value: rounded(grown(({ quietBlock }) => quietBlock.requests)),
      unit: "of a young node's",
      atMost: 1.1
    },
    {
      id: "quiet-block-requests",
      value: rounded(worst(({ quietBlock }) => quietBlock.requests)),
      unit: "requests",
      atMost: 20
    },
    {
      id: "longest-step",
      value: rounded(
        Math.max(worstRead(({ longestStep }) => longestStep), worst(({ quietBlock }) => quietBlock.longestStep))
      ),
      unit: "ms of CPU",
      atMost: 50
    },
    {
      id: "kept-of-a-settled-block",
      value: rounded(read(true, old, ({ bytesABlock }) => bytesABlock)),
      unit: "bytes",
      atMost: 100
    },
    { id: `hints-of-${provers.at(-1)}-provers`, value: hints.at(-1)!.share, unit: "% of a core", atMost: 5 }
  ]
  return { bars, details: { lives, providers: reading, hints } }
}

export const bench: Bench = {
  runs: 3,
  measure: (options) =>
    measureGrowth(full, options, { read: inItsOwnProcess("read"), restart: inItsOwnProcess("restart") })
}
