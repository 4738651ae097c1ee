/**
 * What streaming costs where it is not needed, against version 0.7.0, which held each block's witness in memory.
 */
import { Array, Effect } from "effect"
import { checkoutOf } from "../../test/e2e/promises/checkout.ts"
import type { Act } from "../busy/Act.ts"
import { MockNode } from "../busy/MockNode.ts"
import { type Bar, type BenchOptions, median } from "../Report.ts"
import { storeWitnesses } from "./Storing.ts"

const revision = "6c81eb69"

const loads = [
  { name: "witnesses of 50 kB", witnessBytes: 50_000, batches: 20, blocks: 30 },
  { name: "witnesses of 10 MB", witnessBytes: 10e6, batches: 3, blocks: 3 }
]

const compare = async (checkout: string, load: typeof loads[number], { progress, runs }: BenchOptions): Promise<Array<Bar>> => {
  const { blocks, name, witnessBytes } = load
  const node = new MockNode({ period: 2_000, gas: 1e6, witnessBytes, roundTrip: 0 })
  const batches = Array.chunksOf(Array.range(1, (load.batches + 1) * blocks), blocks)
  const ratios: Array<number> = []
  let differing = 0
  await node.listen()
  try {
    for (let run = 1; run <= runs; run++) {
      const former = await storeWitnesses(node.url, batches, { checkout })
      const present = await storeWitnesses(node.url, batches)
      progress(`${name}, run ${run}: ${Math.round(present.cpuMillis)} ms against ${Math.round(former.cpuMillis)}`)
      ratios.push(present.cpuMillis / former.cpuMillis)
      differing += present.files.filter(({ sha256 }, i) => sha256 !== former.files[i]!.sha256).length
    }
  } finally {
    node.close()
  }
  return [
    { id: `${name}: CPU`, value: median(ratios), unit: "times 0.7.0's", atMost: 1.2 },
    { id: `${name}: other bytes than 0.7.0's`, value: differing, unit: "files", atMost: 0 }
  ]
}

export const ordinary: Act = (options) =>
  Effect.runPromise(Effect.scoped(Effect.gen(function*() {
    const checkout = yield* checkoutOf(revision)
    return (yield* Effect.forEach(loads, (load) => Effect.promise(() => compare(checkout, load, options)))).flat()
  })))
