/**
 * What a node takes of its machine while there is nothing to do: a process with default settings and two peers, where
 * L1 has a block every 12 seconds and the rollup makes none; and what an open page adds.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, FileSystem, Redacted, Schedule, Schema, Struct } from "effect"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { createTestClient, http, toHex } from "viem"
import { NodeConfig, NodeConfigJson } from "../src/prover/node/NodeConfig.ts"
import { apiFile, RpcFile, rpcFile } from "../src/prover/node/NodeFiles.ts"
import { runWatched } from "../src/platform/process/Watched.ts"
import { writePrivateFile } from "../src/platform/config/PrivateFile.ts"
import { type Bench, type BenchOptions, type Measurements, median } from "./Report.ts"

const program = fileURLToPath(new URL("../src/main.ts", import.meta.url))
const lignum = (...args: ReadonlyArray<string>) =>
  runWatched([process.execPath, "--no-warnings", program, ...args], { signal: "INT" })

/** Seconds: a start is not measured, and what follows is. */
const warmUp = 30
const measured = 120

const read = <A, I>(schema: Schema.Codec<A, I>, path: string) =>
  Effect.flatMap(FileSystem.FileSystem, (fs) => fs.readFileString(path)).pipe(
    Effect.flatMap(Schema.decodeUnknownEffect(schema)),
    Effect.retry({ schedule: Schedule.spaced("500 millis"), times: 600 })
  )

/** The configuration of a further operator, with default settings wherever there are any. */
const withDefaults = (
  { gossip, l1, ledger, proving, rollup, rpc, settling }: NodeConfig,
  data: string,
  keyFile: string
) =>
  Schema.decodeEffect(NodeConfig)({
    ...Schema.encodeSync(Schema.Struct(Struct.pick(NodeConfig.fields, ["rollup", "ledger", "rpc"])))({
      rollup,
      ledger,
      rpc: rpc!
    }),
    data,
    l1: { ...Struct.pick(l1, ["url", "addressesFile"]), keyFile },
    proving: Struct.pick(proving, ["keys", "workers"]),
    settling: {
      ...Struct.pick(settling, ["blocksPerUpdate", "maxBlocks"]),
      patience: "30 minutes",
      maxFeePerGas: `${settling.maxFeePerGas}`
    },
    gossip: { listen: ["/ip4/127.0.0.1/tcp/0"], bootstrap: [...gossip!.listen, ...gossip!.bootstrap] }
  })

/** Seconds of CPU that a process has used. Linux only. */
const cpuOf = (pid: number) =>
  Effect.map(Effect.flatMap(FileSystem.FileSystem, (fs) => fs.readFileString(`/proc/${pid}/stat`)), (stat) => {
    const [user, system] = stat.slice(stat.lastIndexOf(")")).split(" ").slice(12, 14).map(Number)
    // Linux counts in hundredths of a second for every program.
    return (user! + system!) / 100
  })

/** Reads an event stream as an open page does. */
const readForever = (url: string): Effect.Effect<never> =>
  Effect.andThen(
    Effect.promise(async (signal) => {
      for await (const _ of (await fetch(url, { signal })).body!);
    }),
    Effect.die(new Error("the event stream ended"))
  )

const measure = Effect.fnUntraced(function*({ progress, runs }: BenchOptions) {
  const fs = yield* FileSystem.FileSystem
  const folder = yield* fs.makeTempDirectoryScoped({ prefix: "lignum-idle-" })
  yield* lignum("devnet", "--data", folder, "--operators", "2", "--workers", "1", "--block-time", "1 hour", "--json")
  progress("starts a devnet")
  const operator = yield* read(NodeConfigJson, join(folder, "prover-1", "node.json"))
  yield* read(RpcFile, join(folder, "prover-1", rpcFile))
  yield* Effect.promise(() =>
    createTestClient({ mode: "anvil", transport: http(operator.l1.url as string) }).setIntervalMining({ interval: 12 })
  )

  const config = join(folder, "idle.json")
  const data = join(folder, "idle")
  const key = join(folder, "idle.key")
  yield* writePrivateFile(key, Redacted.make(toHex(77n, { size: 32 })))
  yield* fs.writeFileString(
    config,
    yield* Schema.encodeEffect(NodeConfigJson)(yield* withDefaults(operator, data, key))
  )
  yield* lignum("node", "--config", config, "--json")
  const { pid } = yield* read(RpcFile, join(data, rpcFile))
  yield* Effect.sleep(`${warmUp} seconds`)
  const url = yield* fs.readFileString(join(data, apiFile))
  const share = Effect.gen(function*() {
    const before = yield* cpuOf(pid)
    yield* Effect.sleep(`${measured} seconds`)
    return 100 * ((yield* cpuOf(pid)) - before) / measured
  })
  const shares: Array<number> = []
  const watched: Array<number> = []
  for (let run = 1; run <= runs; run++) {
    progress(`run ${run} of ${runs}: looks at it for ${measured} s`)
    shares.push(yield* share)
    progress(`run ${run} of ${runs}: looks at it for ${measured} s, with a page open`)
    watched.push(yield* Effect.raceFirst(share, readForever(`${url}/api/v1/events`)))
  }
  return {
    bars: [
      { id: "idle-node", value: Number(median(shares).toPrecision(3)), unit: "% of a core", atMost: 2 },
      {
        id: "idle-page",
        value: Number(Math.max(median(watched) - median(shares), 0).toPrecision(3)),
        unit: "% of a core",
        atMost: 0.5
      }
    ],
    details: { shares, watched }
  } satisfies Measurements
}, Effect.scoped)

export const bench: Bench = {
  runs: 1,
  measure: (options) => Effect.runPromise(Effect.provide(measure(options), NodeServices.layer))
}
