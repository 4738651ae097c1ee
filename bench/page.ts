/**
 * The node's page in a browser: what a frame costs while 50 changes a second come and the forest has 10,000 proofs, and what an idle page does.
 */
import { startChromium } from "../test/support/Chromium.ts"
import { type Change, ModelRollup } from "../test/prover/api/page/ModelRollup.ts"
import { serveModel } from "../test/prover/api/page/serveModel.ts"
import { type Bench, type BenchOptions, type Measurements, median } from "./Report.ts"

const [proofs, eventsPerSecond] = [10_000, 50]
/** Seconds that are measured. */
const measured = 10

interface TraceEvent {
  readonly name: string
  readonly tid: number
  /** Microseconds. */
  readonly ts: number
  readonly dur?: number
  readonly tdur?: number
}

/** What runs scripts, computes styles and lays the page out. */
const working = new Set([
  "TimerFire",
  "FireAnimationFrame",
  "EventDispatch",
  "FunctionCall",
  "RunMicrotasks",
  "v8.callFunction",
  "UpdateLayoutTree",
  "Layout",
  "PrePaint",
  "Layerize"
])

/** Milliseconds of CPU for each frame of the page: the work since the frame before. */
const framesOf = (events: ReadonlyArray<TraceEvent>): ReadonlyArray<number> => {
  const isEnd = ({ name }: TraceEvent) => name === "BeginCommitCompositorFrame"
  const thread = events.find(isEnd)?.tid
  const frames: Array<number> = []
  let spent = 0
  let countedTo = 0
  for (const event of events.filter(({ tid }) => tid === thread).sort((left, right) => left.ts - right.ts)) {
    const { dur = 0, name, tdur = dur, ts } = event
    if (isEnd(event)) {
      frames.push(spent)
      spent = 0
    } else if (working.has(name) && ts >= countedTo) {
      // Events lie within each other.
      countedTo = ts + dur
      spent += tdur / 1_000
    }
  }
  return frames.slice(1)
}

const measureRun = async (seed: string) => {
  const startedAt = Date.now()
  const model = new ModelRollup({ seed, startedAt, provers: 12, merges: true, copies: 1, blocksPerUpdate: 64, shownBlocks: proofs })
  while (model.state.forest.proofs.length < proofs) model.advance(16_000)
  const server = await serveModel(() => model.state)
  const browser = await startChromium()
  try {
    const page = await browser.newPage({ viewport: { width: 1_440, height: 1_100 } })
    await page.goto(server.url)
    await page.getByRole("slider").waitFor()
    let waiting: ReadonlyArray<Change> = []
    let sent = 0
    const timer = setInterval(() => {
      // A busy machine may skip ticks.
      const due = Math.floor((Date.now() - begin) * eventsPerSecond / 1_000) - sent
      for (let i = 0; i < due; i++, sent++) {
        if (waiting.length === 0) waiting = model.advance(400)
        server.send(waiting.slice(0, 1))
        waiting = waiting.slice(1)
      }
    }, 1_000 / eventsPerSecond)
    const begin = Date.now()
    await page.waitForTimeout(1_000)
    await browser.startTracing(page, { categories: ["devtools.timeline", "disabled-by-default-devtools.timeline", "v8"] })
    await page.waitForTimeout(1_000 * measured)
    const { traceEvents } = JSON.parse((await browser.stopTracing()).toString()) as { readonly traceEvents: ReadonlyArray<TraceEvent> }
    clearInterval(timer)
    return { frames: framesOf(traceEvents), sent }
  } finally {
    await browser.close()
    await server.close()
  }
}

const measure = async ({ progress, runs, seed }: BenchOptions): Promise<Measurements> => {
  const medians: Array<number> = []
  const slowest: Array<number> = []
  const counts: Array<number> = []
  for (let run = 0; run < runs; run++) {
    progress(`run ${run + 1} of ${runs}`)
    const { frames } = await measureRun(`${seed}/${run}`)
    medians.push(median(frames))
    slowest.push([...frames].sort((left, right) => left - right)[Math.floor(0.99 * frames.length)]!)
    counts.push(frames.length / measured)
  }
  return {
    bars: [{
      id: `${proofs} proofs, ${eventsPerSecond} events a second`,
      value: Number(median(medians).toPrecision(3)),
      unit: "ms of CPU a frame",
      atMost: 10
    }],
    details: { "99 of 100 frames, ms": Number(median(slowest).toPrecision(3)), "frames a second": median(counts) }
  }
}

export const bench: Bench = { runs: 3, measure }
