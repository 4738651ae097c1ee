/**
 * Four real CometBFT validators settle their chain on real contracts, through faults and decisions.
 * Proofs are stand-ins. It needs Go. An act that gets no answer ends the run, and leaves the logs.
 */
import { Effect } from "effect"
import { spawnSync } from "node:child_process"
import { createHash } from "node:crypto"
import { rmSync } from "node:fs"
import { freePorts } from "../src/platform/net/FreePorts.ts"
import type { Act, Size } from "./chain/Act.ts"
import { handOver, revert, upgrade } from "./chain/changes.ts"
import { forkedNode, kills, lostMachines, wrongSignatures } from "./chain/faults.ts"
import { Network, portsNeeded } from "./chain/Network.ts"
import { agreement, books, fullBatches, slowL1 } from "./chain/routine.ts"
import { BadInput, type Bar, type Bench, type BenchOptions, type Measurements } from "./Report.ts"

const acts: Readonly<Record<string, Act>> = {
  agreement,
  forkedNode,
  wrongSignatures,
  lostMachines,
  fullBatches,
  slowL1,
  kills,
  revert,
  handOver,
  upgrade
}

const sizes = new Map<string, Size>([
  ["full", { batches: 200, missedIntervals: 50, kills: 100, fullBatches: 500, slots: 10 }],
  ["short", { batches: 20, missedIntervals: 3, kills: 6, fullBatches: 10, slots: 2 }]
])

const seeded = (seed: string): () => number => {
  let drawn = 0
  return () => createHash("sha256").update(`${seed} ${drawn++}`).digest().readUInt32BE() / 2 ** 32
}

const measure = async ({ flags, progress, runs, seed }: BenchOptions): Promise<Measurements> => {
  const size = sizes.get(flags["size"] ?? "full")
  const chosen = flags["acts"]?.split(",") ?? Object.keys(acts)
  if (size === undefined) throw new BadInput(`--size takes "full" or "short"`)
  if (runs !== 1) throw new BadInput("this bench counts and does not time, so it has one run. Vary --seed instead")
  if (!chosen.every((name) => Object.hasOwn(acts, name)))
    throw new BadInput(`--acts takes some of ${Object.keys(acts).join()}`)
  if (spawnSync("go", ["version"]).status !== 0)
    throw new BadInput("this bench builds CometBFT: install Go 1.27 or newer")

  const network = new Network(await Effect.runPromise(freePorts(portsNeeded)))
  progress(`the logs are in ${network.programs.folder}`)
  const traffic = seeded(`traffic ${seed}`)
  const users = setInterval(
    () => void Promise.allSettled([network.comet.send(Math.floor(3 * traffic())), network.noteNewest()]),
    1_000
  )
  const bars: Array<Bar> = []
  try {
    await network.start()
    await network.settleMore()
    for (const [name, act] of [
      ...Object.entries(acts).filter(([each]) => chosen.includes(each)),
      ["books", books] as const
    ]) {
      const found = await act(network, size, seeded(`${name} ${seed}`))
      progress(
        `${Math.round(process.uptime())} s, ${name}: ${found.map(({ id, value }) => `${id} ${value}`).join(", ")}`
      )
      bars.push(...found)
    }
  } finally {
    clearInterval(users)
    await network.stop()
  }
  if (flags["logs"] !== "keep") rmSync(network.programs.folder, { recursive: true, maxRetries: 5 })
  return { bars, details: { size, proofs: "stand-ins" } }
}

export const bench: Bench = {
  runs: 1,
  flags: {
    size: `"full" (default) or "short"`,
    acts: "play only these, with commas between them",
    logs: `"keep" leaves the logs of a run that ends`
  },
  measure
}
