/**
 * Stores the witnesses of some batches as a validator does, and prints what that took. It has its own process, so that
 * the node's work does not count. Linux only.
 *
 *     node store.ts CHECKOUT URL BATCHES
 *
 * CHECKOUT has the sources that are measured. BATCHES is a JSON list of lists of heights. The first one only warms up.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Duration, Effect } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { BlockNumber } from "../../src/domain/Amount.ts"
import { scratchFolder, temporaryDisk } from "../../src/platform/files/ScratchFolder.ts"
import type * as Folders from "../../src/rollup/ledger/WitnessFolder.ts"
import type * as Sources from "../../src/rollup/sources/openSource.ts"
import { cpuTime } from "../Report.ts"
import type { Storing } from "./Storing.ts"

const [checkout = "", url = "", batches = ""] = process.argv.slice(2)
const { witnessFolder }: typeof Folders = await import(join(checkout, "src/rollup/ledger/WitnessFolder.ts"))
const { openSource }: typeof Sources = await import(join(checkout, "src/rollup/sources/openSource.ts"))

/** In CPU time, so that other programs do not lengthen a pause. */
const watchPauses = (): () => number => {
  const now = (): number => {
    const { system, user } = process.threadCpuUsage()
    return (system + user) / 1_000
  }
  let last = now()
  let longest = 0
  const look = (): number => {
    longest = Math.max(longest, now() - last)
    last = now()
    return longest
  }
  setInterval(look, 50).unref()
  return look
}

const storing = Effect.gen(function*() {
  const folder = witnessFolder(yield* scratchFolder(temporaryDisk()))
  const source = yield* openSource({ kind: "evm", finality: "latest", signalDelay: Duration.zero }, url)
  const store = Effect.fnUntraced(function*(heights: ReadonlyArray<number>) {
    const blocks = yield* Effect.forEach(heights, (height) => source.block(height))
    return yield* folder.put(BlockNumber.make(1), source.witness!(blocks), { gzip: true, keepFree: 1e9 })
  })
  const [first = [], ...others] = JSON.parse(batches) as ReadonlyArray<ReadonlyArray<number>>
  yield* store(first)
  const longestPause = watchPauses()
  const before = cpuTime()
  const files = yield* Effect.forEach(others, store)
  const peakMiB = Number(/VmHWM:\s*(\d+)/.exec(readFileSync("/proc/self/status", "utf8"))![1]) / 1_024
  return { files, peakMiB, cpuMillis: cpuTime() - before, longestPause: longestPause() } satisfies Storing
})

process.stdout.write(
  JSON.stringify(await Effect.runPromise(storing.pipe(Effect.scoped, Effect.provide(NodeServices.layer))))
)
