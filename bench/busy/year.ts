/**
 * Starts a validator, `post`, `watch` and a prover's node after a year of the sample chain, until new batches settle.
 */
import { Effect } from "effect"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { rmSync, statSync } from "node:fs"
import { readJoinFile } from "../../src/chains/JoinFile.ts"
import { genesisBatch } from "../../src/domain/source/Batch.ts"
import type { SourceBlock } from "../../src/domain/source/SourceChain.ts"
import { freePorts } from "../../src/platform/net/FreePorts.ts"
import { Contracts } from "../chain/Contracts.ts"
import { lignum, until } from "../chain/Programs.ts"
import type { Bar } from "../Report.ts"
import type { Act } from "./Act.ts"
import { Committee } from "./Committee.ts"
import { batchesAYear, fillDatabase, lastBatch, settleByDecree } from "./PastYear.ts"

const blocksPerBatch = 5
const checkpointInterval = 16
const shape = { period: 2_000, gas: 15e6, witnessBytes: 50_000, roundTrip: 0, age: 10_000 * batchesAYear }

const blockOf = async ({ node }: Committee, height: number): Promise<SourceBlock> => {
  const body = JSON.stringify({ method: "eth_getBlockByNumber", params: [`0x${height.toString(16)}`] })
  const answer = await fetch(node.url, { method: "POST", body })
  const { result } = await answer.json() as { result: Record<string, string> }
  return { ...result, height, gas: BigInt(result["gasUsed"]!), timestamp: BigInt(result["timestamp"]!) } as SourceBlock
}

const passYear = async (committee: Committee): Promise<Contracts> => {
  const { l1, node, programs } = committee
  await programs.kill("validator0")
  const join = await Effect.runPromise(Effect.provide(readJoinFile(programs.at("join.json")), NodeServices.layer))
  const contracts = new Contracts(l1, join)
  node.final = blocksPerBatch * batchesAYear
  const last = lastBatch(genesisBatch(await blockOf(committee, node.final), join.rollup.price.floor))
  await settleByDecree(contracts, fillDatabase(programs.at("data0/batches.db"), last))
  // Without the deployment's logs, a program starts from the contracts' state, as on any rollup older than a week.
  programs.write("join.json", { ...JSON.parse(programs.read("join.json")), block: join.block + 50 })
  rmSync(programs.at("data0/l1-view.json"), { force: true })
  await contracts.client.mine({ blocks: 300, interval: 0 })
  await contracts.client.setIntervalMining({ interval: 1 })
  return contracts
}

const play = async (committee: Committee): Promise<ReadonlyArray<Bar>> => {
  const { l1, node, programs } = committee
  const contracts = await passYear(committee)
  const [postPort, watchPort] = await Effect.runPromise(freePorts(2))
  committee.startValidator(0)
  programs.start("post", lignum(`post --config rollup.json --port ${postPort}`))
  programs.start("watch", lignum(`watch --join join.json --l1 ${l1} --port ${watchPort}`))
  programs.start("prover", lignum("node --config node.json --proving-keys keys --proving-workers 1"))
  node.final += blocksPerBatch * checkpointInterval
  await until("an update", async () => await contracts.tip() > batchesAYear)
  const status = async (): Promise<string> => (await fetch(`http://127.0.0.1:${watchPort}/status`)).text()
  await until("watch", async () => (await status()).includes(`${batchesAYear + checkpointInterval}`))
  const usage = ["validator0", "post", "watch", "prover"].flatMap((name): ReadonlyArray<Bar> => {
    const { cpuMillis, peakMiB } = committee.usage(name)
    return [
      { id: `${name}: CPU`, value: cpuMillis / 1_000, unit: "s" },
      { id: `${name}: memory`, value: peakMiB, unit: "MiB", atMost: 1_024 }
    ]
  })
  return [...usage, { id: "batches.db", value: statSync(programs.at("data0/batches.db")).size / 1e9, unit: "GB" }]
}

export const year: Act = () => Committee.run(1, shape, play, { blockTime: "10 seconds", checkpointInterval })
