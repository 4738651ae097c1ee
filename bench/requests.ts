/**
 * The JSON-RPC requests that a node makes to its L1 providers, all together: in a day in which it
 * settles every five minutes, and at its first start on a rollup that is a year old.
 * `requests/VirtualRollup.ts` says what is real, and what is a stand-in.
 */
import { Clock, Duration, Effect } from "effect"
import type { Provider } from "../src/chains/l1/providers/Provider.ts"
import { paramsOf } from "../src/chains/l1/providers/Replies.ts"
import { BadInput, type Bench, median } from "./Report.ts"
import { countChecks } from "./requests/Checks.ts"
import { withEmptyBlocks } from "./requests/OldChain.ts"
import { type RollupOptions, slot, type VirtualRollup, withVirtualRollup } from "./requests/VirtualRollup.ts"

const day = Duration.toMillis("1 day")

/**
 * Eight blocks take five minutes, and the last one has a checkpoint. So a node with the default patience settles that
 * often.
 */
const rollupOf = (seed: string): RollupOptions => ({
  seed,
  blockTime: Duration.millis(37_500),
  checkpointInterval: 8,
  blocksPerUpdate: 8
})

/** What Infura charges for a request: most cost 80 credits (docs.metamask.io/services/get-started/pricing). */
const creditsOf = (method: string): number => {
  return ({ eth_chainId: 5, eth_estimateGas: 300, eth_getBlockReceipts: 1_000, eth_getLogs: 255 })[method] ?? 80
}

/** The daily credits of Infura's plans. The manual names the plan that each place in `l1.url` needs. */
const plans = { free: 3_000_000, developer: 15_000_000 }

/** The second provider confirms every block and every event, which takes requests of its own. */
const mostRequests = { "one-provider": 29_000, "two-providers": 37_500 }

/** Counts requests by method, and credits by provider. It notes when the node first saw each block. */
class Meter {
  readonly byMethod = new Map<string, number>()
  readonly credits = new Map<number, number>()
  readonly sightings = new Map<number, number>()

  get total(): number {
    return [...this.byMethod.values()].reduce((sum, count) => sum + count, 0)
  }

  readonly around = (provider: Provider["request"], place: number): Provider["request"] => (request) =>
    Effect.gen({ self: this }, function*() {
      this.byMethod.set(request.method, (this.byMethod.get(request.method) ?? 0) + 1)
      this.credits.set(place, (this.credits.get(place) ?? 0) + creditsOf(request.method))
      const result = yield* provider(request)
      // The node reads a block's logs as soon as its follower has seen the block.
      const seen = request.method === "eth_getLogs"
        ? Number((paramsOf(request)[0] as { toBlock: string }).toBlock)
        : undefined
      if (seen !== undefined && !this.sightings.has(seen)) this.sightings.set(seen, yield* Clock.currentTimeMillis)
      return result
    })
}

const awaitTip = Effect.fnUntraced(function*({ tip }: VirtualRollup, beyond: number) {
  for (let slots = 0; (yield* tip) <= beyond; slots++) {
    if (slots === 300) return yield* Effect.die(new Error("the node settled nothing for an hour"))
    yield* Effect.sleep(slot)
  }
})

/** The requests of a node that runs, scaled to a day. */
const measureDay = Effect.fnUntraced(function*(rollup: VirtualRollup, providers: number, span: number) {
  const meter = new Meter()
  yield* rollup.startNode(Array.from({ length: providers }, (_, place) => meter.around(rollup.anvil, place)))
  yield* awaitTip(rollup, yield* rollup.tip)
  const tip = yield* rollup.tip
  const firstBlock = Math.max(...rollup.arrivals.keys())
  meter.byMethod.clear()
  meter.credits.clear()
  yield* Effect.sleep(span)
  const delays = [...rollup.arrivals].filter(([number]) => number > firstBlock).flatMap(([number, arrivedAt]) => {
    const seenAt = Math.min(...[...meter.sightings].filter(([seen]) => seen >= number).map(([, at]) => at))
    return Number.isFinite(seenAt) ? [seenAt - arrivedAt] : []
  })
  const perDay = (count: number) => Math.round((count * day) / span)
  return {
    requests: perDay(meter.total),
    byMethod: Object.fromEntries([...meter.byMethod].map(([method, count]) => [method, perDay(count)])),
    credits: Array.from({ length: providers }, (_, place) => perDay(meter.credits.get(place) ?? 0)),
    blocksSettled: perDay((yield* rollup.tip) - tip),
    delay: delays.reduce((sum, delay) => sum + delay, 0) / delays.length / 1_000
  }
}, Effect.scoped)

/** The requests of a new prover until its first update is on L1. */
const measureFirstStart = Effect.fnUntraced(function*(rollup: VirtualRollup, providers: number) {
  const meter = new Meter()
  const old = withEmptyBlocks(rollup.anvil, Math.min(...rollup.arrivals.keys()), (365 * day) / slot)
  // Enough checkpoints for an update must wait, so that the count does not include idle time.
  yield* Effect.sleep("6 minutes")
  const tip = yield* rollup.tip
  yield* rollup.startNode(Array.from({ length: providers }, (_, place) => meter.around(old, place)), true)
  yield* awaitTip(rollup, tip)
  return meter.total
}, Effect.scoped)

const measureRun = (seed: string, providers: number, span: number) =>
  withVirtualRollup(
    rollupOf(seed),
    Effect.fnUntraced(function*(rollup, outside) {
      yield* Effect.forkScoped(Effect.forever(rollup.postCheckpoint))
      const running = yield* measureDay(rollup, providers, span)
      const firstStart = yield* measureFirstStart(rollup, providers)
      const checks = yield* outside(countChecks(rollup.world, providers))
      const checksADay = checks.round * (day / Duration.toMillis("10 minutes"))
      // The checks ask for no logs and no estimates. Each provider is charged for all of them, as an upper bound.
      const credits = running.credits.map((each) => each + checksADay * creditsOf("eth_call"))
      const requests = running.requests + checksADay
      const starts = { firstStart: firstStart + checks.start, trials: checks.trials }
      return { ...running, checksADay, credits, requests, ...starts }
    })
  )

export const bench: Bench = {
  runs: 1,
  flags: { minutes: "virtual minutes to count, a multiple of 5 and at least 20 (default 120)" },
  measure: async ({ flags, progress, runs, seed }) => {
    const minutes = Number(flags["minutes"] ?? 120)
    if (!(minutes >= 20 && minutes % 5 === 0)) throw new BadInput("--minutes must be a multiple of 5, and at least 20")
    const measured = []
    for (const [name, providers] of [["one-provider", 1], ["two-providers", 2]] as const) {
      const found = []
      for (let run = 1; run <= runs; run++) {
        progress(`run ${run} of ${runs}: ${minutes} minutes with ${name.replace("-", " ")}`)
        found.push(await measureRun(`requests ${seed} ${run}`, providers, minutes * 60_000))
      }
      measured.push({ name, found })
    }
    const bars = measured.flatMap(({ found, name }) => {
      const of = (figure: "requests" | "delay" | "firstStart" | "trials" | "blocksSettled") => {
        return median(found.map((run) => run[figure]))
      }
      return [
        { id: `${name}-requests`, value: of("requests"), unit: "a day", atMost: mostRequests[name] },
        // A node that settles less would need fewer requests. The last update may fall outside the span.
        {
          id: `${name}-blocks-settled`,
          value: of("blocksSettled"),
          unit: "a day",
          atLeast: Math.floor(2_304 * (1 - 5 / minutes))
        },
        { id: `${name}-new-block-seen`, value: Number(of("delay").toFixed(2)), unit: "s later", atMost: 2 },
        { id: `${name}-first-start`, value: of("firstStart"), unit: "requests", atMost: 200 },
        { id: `${name}-trials-at-start`, value: of("trials") / found[0]!.credits.length, unit: "each", atMost: 45 },
        ...found[0]!.credits.map((_, place) => ({
          id: `${name}-infura-credits-${place + 1}`,
          value: median(found.map(({ credits }) => credits[place]!)),
          unit: "a day",
          atMost: place === 0 ? plans.developer : plans.free
        }))
      ]
    })
    return { bars, details: { minutes, ...Object.fromEntries(measured.map(({ found, name }) => [name, found])) } }
  }
}
