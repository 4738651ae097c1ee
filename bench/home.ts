/**
 * Provers at home share large proofs through a few public ones. Then one public prover is killed, and they go on.
 *
 * Real: each prover's process, its gossip with the product's defaults, TCP, NAT and the limits of the lines. The
 * provers have no other role, and the proofs are STAND-INS that prove nothing. Each bar takes the worst proof.
 *
 * To fit on two cores, the provers behind NAT get a lower CPU priority, and hints precede the first proof.
 */
import { Effect, Number as Numbers } from "effect"
import { type SeededRandom, seededRandom } from "../src/devnet/ledger/SeededRandom.ts"
import { whyNoInternet } from "../test/support/internet/needs.ts"
import { Crowd, homeLine, serverLine } from "./home/Crowd.ts"
import type { Gossiper } from "./home/Gossiper.ts"
import { nameOf, type Order } from "./home/Protocol.ts"
import { BadInput, type Bar, type Bench, type BenchOptions, type Measurements, median, wholeNumber } from "./Report.ts"

/** The size of a compressed SP1 proof. */
const proofBytes = 1_272_621
const secondsPerCopy = 8 * proofBytes / (1e6 * homeLine.uplink)
/** A node repeats its hint after so many milliseconds. */
const hintEvery = 10_000

interface Plan extends Pick<BenchOptions, "progress"> {
  readonly servers: number
  readonly homes: number
  /** Before the kill, and again after it. */
  readonly proofs: number
  /** The least seconds between two proofs. */
  readonly every: number
  readonly random: SeededRandom
}

/** How one proof has spread. */
interface Spread {
  readonly firstSeconds: number
  readonly lastSeconds: number
  /** All bytes on the busiest uplink until the next proof, also those of hints and of TCP, in sizes of a proof. */
  readonly homeCopies: number
  readonly serverCopies: number
}

/** Returns an effect that tells the most copies that one of the provers has uploaded since now. */
const countCopies = Effect.fnUntraced(function*(provers: ReadonlyArray<Gossiper>) {
  const uploaded = Effect.forEach(provers, ({ host }) => host.uploaded)
  const before = yield* uploaded
  const most = (after: ReadonlyArray<number>) => Math.max(...after.map((bytes, i) => bytes - before[i]!))
  return Effect.map(uploaded, (after) => Numbers.round(most(after) / proofBytes, 2))
})

const shareProof = Effect.fnUntraced(function*(crowd: Crowd, plan: Plan): Effect.fn.Return<Spread> {
  const maker = crowd.homes[plan.random.integer(crowd.homes.length)]!
  const order: Order = { kind: "proof", block: crowd.published.length + 1, bytes: proofBytes }
  const copies = { homeCopies: yield* countCopies(crowd.homes), serverCopies: yield* countCopies(crowd.servers) }
  crowd.publish(maker, order)
  yield* Effect.all([crowd.spread([order]), Effect.sleep(1_000 * plan.every)], { concurrency: 2 })
  const timeOf = ({ has }: Gossiper) => has.get(nameOf(order)) ?? Infinity
  const seconds = crowd.living.filter((one) => one !== maker).map((one) => (timeOf(one) - timeOf(maker)) / 1_000)
  const spread = { firstSeconds: Math.min(...seconds), lastSeconds: Math.max(...seconds), ...yield* Effect.all(copies) }
  plan.progress(`a proof from ${maker.host.seenAs}: ${JSON.stringify(spread)}`)
  return spread
})

const publishHints = (crowd: Crowd): Effect.Effect<never> =>
  Effect.forever(Effect.forEach(crowd.living, (prover) =>
    Effect.suspend(() => {
      crowd.publish(prover, { kind: "hint", block: crowd.published.length + 1 })
      return Effect.sleep(hintEvery / crowd.living.length)
    })))

/** Shares proofs while all provers publish hints. The counts are totals since the start. */
const playPhase = Effect.fnUntraced(function*(phase: string, crowd: Crowd, plan: Plan) {
  plan.progress(phase)
  const sum = (of: (prover: Gossiper) => number) => Numbers.sumAll(crowd.living.map(of))
  const cpuBefore = sum(({ cpuSeconds }) => cpuSeconds)
  const sharing = Effect.replicateEffect(shareProof(crowd, plan), plan.proofs)
  const spreads = yield* Effect.raceFirst(sharing, publishHints(crowd))
  yield* crowd.spread(crowd.published)
  const worst = (field: keyof Spread) => Math.max(...spreads.map((spread) => spread[field]))
  const missed = (kind: Order["kind"]) => crowd.missing(crowd.published.filter((order) => order.kind === kind))
  const bars: ReadonlyArray<Bar> = [
    { id: "missed proofs", value: missed("proof"), unit: "deliveries", atMost: 0 },
    { id: "missed hints", value: missed("hint"), unit: "deliveries", atMost: 0 },
    { id: "lost connections", value: crowd.lostConnections, unit: "ends", atMost: 0 },
    { id: "lost points", value: sum(({ standing }) => standing.pointsLost ?? 0), unit: "points", atMost: 0 },
    { id: "upload of a home prover", value: worst("homeCopies"), unit: "copies", atMost: 3 },
    { id: "until the first peer has a proof", value: worst("firstSeconds"), unit: "s", atMost: 3 * secondsPerCopy },
    { id: "until all have a proof", value: worst("lastSeconds"), unit: "s", atMost: 20 }
  ]
  const cpuSeconds = Math.round(sum((prover) => prover.cpuSeconds) - cpuBefore)
  return {
    bars: bars.map((bar) => ({ ...bar, id: `${phase}: ${bar.id}` })),
    result: { phase, spreads, messages: crowd.published.length, cpuSeconds }
  }
})

const runOnce = Effect.fnUntraced(function*(plan: Plan) {
  plan.progress(`starting ${plan.servers} public provers and ${plan.homes} behind NAT`)
  const crowd = yield* Crowd.start(plan)
  // gossipsub takes a new peer into its mesh at a heartbeat.
  yield* Effect.sleep("2 seconds")
  // After a common start, every prover checks every other's key, all on this machine's cores. The first proof waits
  // for that, so that its time is the network's. These hints count like all later ones.
  for (const prover of crowd.living) {
    crowd.publish(prover, { kind: "hint", block: crowd.published.length + 1 })
    yield* Effect.all([crowd.spread(crowd.published.slice(-1)), Effect.sleep(hintEvery / crowd.living.length)])
  }
  const before = yield* playPhase("all running", crowd, plan)
  crowd.servers[plan.random.integer(plan.servers)]!.kill()
  return [before, yield* playPhase("one public node killed", crowd, plan)]
}, Effect.scoped)

const measure = async ({ flags, progress, runs, seed }: BenchOptions): Promise<Measurements> => {
  const size = {
    servers: wholeNumber("public", flags["public"], 3, 2),
    homes: wholeNumber("homes", flags["homes"], 27, 1),
    proofs: wholeNumber("proofs", flags["proofs"], 4, 1),
    every: wholeNumber("every", flags["every"], 12, 0)
  }
  if (size.servers + size.homes > 255) throw new BadInput("the test network has room for 255 provers")
  const obstacle = whyNoInternet()
  if (obstacle !== undefined) throw new BadInput(obstacle)
  const plan: Plan = { ...size, progress, random: seededRandom(String(seed), "home") }
  const all = await Effect.runPromise(Effect.replicateEffect(runOnce(plan), runs))
  const barsOfRuns = all.map((phases) => phases.flatMap(({ bars }) => bars))
  return {
    bars: barsOfRuns[0]!.map((bar, i) => ({ ...bar, value: median(barsOfRuns.map((bars) => bars[i]!.value)) })),
    details: {
      proofs: `stand-ins of ${proofBytes} bytes, which prove nothing`,
      provers: [{ count: size.servers, ...serverLine }, { count: size.homes, ...homeLine }],
      results: all.flat().map(({ result }) => result)
    }
  }
}

export const bench: Bench = {
  runs: 1,
  flags: {
    public: "provers with a public address (default: 3)",
    homes: "provers behind NAT (default: 27)",
    proofs: "proofs before the kill, and again after it (default: 4)",
    every: "the least seconds between two proofs (default: 12)"
  },
  measure
}
