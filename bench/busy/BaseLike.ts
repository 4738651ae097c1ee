/**
 * A mock of a chain like Base: a block every two seconds, with 30 to 60 million gas. `lignum simulate` reads it over
 * JSON-RPC. The proofs are stand-ins whose time grows with their gas.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Schema } from "effect"
import { createHash } from "node:crypto"
import { once } from "node:events"
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { createServer, type Server } from "node:http"
import type { AddressInfo } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { json } from "node:stream/consumers"
import { toHex } from "viem/utils"
import { toHex32 } from "../../src/domain/Hash.ts"
import { type Forecast, forecast, room } from "../../src/domain/source/Sizing.ts"
import type { SourceBlock } from "../../src/domain/source/SourceChain.ts"
import type { GasSchedule } from "../../src/domain/source/Surcharge.ts"
import { type Market, marketOf } from "../../src/laboratory/market/Market.ts"
import { Scenario, type ScenarioJson } from "../../src/laboratory/market/ScenarioFile.ts"
import { readStudy } from "../../src/laboratory/market/Study.ts"
import { sizesOf, workloadOf } from "../../src/rollup/config/Workload.ts"
import { addressOf, bulkMark, precompiles } from "../../src/rollup/sources/CallCounter.ts"

export const blocksADay = 43_200

/** The height at which the rollup starts. Sizes come from the blocks before, and runs play the blocks after. */
export const startHeight = 2 * blocksADay

export const blockAt = (seed: number, height: number): SourceBlock => ({
  height,
  hash: toHex32(BigInt(height + 1)),
  parentHash: toHex32(BigInt(height)),
  stateRoot: toHex32(1n),
  gas: BigInt(30e6 + createHash("sha256").update(`${seed} ${height}`).digest().readUInt32BE() % 30e6),
  timestamp: BigInt(2 * height)
})

/** The gas that a block spends on KZG checks. */
export type KzgGas = (block: SourceBlock) => number

const kzg = "KZG_POINT_EVALUATION"

/** One answer that passes each part of `countsLikeGeth`. */
const sampleCounts = { [addressOf(precompiles["SHA256"]!)]: 0, SHA256: 928, [bulkMark]: 1 }

/** Each block has one transaction, whose hash is the block's. */
export const serveChain = async (
  seed: number,
  kzgOf: KzgGas = () => 0
): Promise<{ readonly url: string; readonly server: Server }> => {
  const resultOf = (method: string, which: string): unknown => {
    if (method === "debug_traceCall") return sampleCounts
    if (method === "eth_getBlockReceipts") return [{ transactionHash: which, gasUsed: "0x0" }]
    if (method === "debug_traceBlockByHash") return [{ txHash: which, result: { [addressOf(precompiles[kzg]!)]: {} } }]
    if (method === "debug_traceTransaction") return { [kzg]: kzgOf(blockAt(seed, Number(which) - 1)) }
    const { gas, height, timestamp, ...hashes } = blockAt(seed, which.startsWith("0x") ? Number(which) : startHeight)
    return { ...hashes, number: toHex(height), gasUsed: toHex(gas), timestamp: toHex(timestamp) }
  }
  const server = createServer(async (request, response) => {
    const { id, method, params: [which = ""] } = await json(request) as {
      id: number
      method: string
      params: Array<string>
    }
    response.end(JSON.stringify({ jsonrpc: "2.0", id, result: resultOf(method, which) }))
  })
  await once(server.listen(0, "127.0.0.1"), "listening")
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, server }
}

export const rollupJson = {
  source: { kind: "evm" },
  proofSystems: [{ keys: "keys" }],
  market: { highestBaseFee: "100 gwei", verifierGas: { update: 280_000 }, ledRuns: false },
  price: { floor: "0.001 gwei" },
  settleWithin: "1 hour"
}

/** `maxBlocks` is that of the SP1 example, and the rate is lignum's assumed one. */
export const manifestJson = {
  system: "stand-in",
  protocol: 2,
  merges: true,
  verifier: "none",
  verifyingKeys: toHex32(1n),
  developmentOnly: true,
  maxBlocks: 64,
  maxBlockGas: 1_000_000_000,
  gasPerSecond: 1_400_000,
  durations: { merge: "2 seconds", encode: "1 minute" }
}

export interface Planned {
  /** What the commands print, for the traffic and for twice as much. */
  readonly usual: Forecast
  readonly busy: Forecast
  /** The next day's blocks, with three provers that have so many workers together. */
  readonly marketFor: (workers: number, scenario: ScenarioJson, baseFee?: bigint) => Market
}

/** Derives the sizes from the files and the mock, as the commands do. */
export const plan = async (
  seed: number,
  manifest: object = {},
  rollup: Readonly<Record<string, unknown>> & {
    readonly source?: { readonly kind: "evm"; readonly schedule?: GasSchedule | undefined }
  } = {},
  kzgOf: KzgGas = () => 0
): Promise<Planned> => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-busy-"))
  mkdirSync(join(folder, "keys"))
  writeFileSync(join(folder, "keys/manifest.json"), JSON.stringify({ ...manifestJson, ...manifest }))
  writeFileSync(join(folder, "rollup.json"), JSON.stringify({ ...rollupJson, ...rollup }))
  const { server, url } = await serveChain(seed, kzgOf)
  const reading = readStudy(join(folder, "rollup.json"), Scenario.make({}), url)
  const { cases } = await Effect.runPromise(Effect.provide(reading, NodeServices.layer)).finally(() => {
    server.close()
    rmSync(folder, { recursive: true })
  })
  const { setting } = cases[0]!
  const { speed, traffic } = setting.source!
  const workload = workloadOf(setting.terms, traffic, setting.system, speed)
  const proverGasOf = (block: SourceBlock): number =>
    Number(block.gas) + (rollup.source?.schedule?.[kzg] ?? 0) * kzgOf(block)
  const gas = Array.from({ length: blocksADay }, (_, i) => proverGasOf(blockAt(seed, startHeight + i)))
  return {
    usual: forecast(workload, sizesOf(setting.terms)),
    busy: forecast(workload, sizesOf(setting.terms), room),
    marketFor: (workers, given, baseFee = 10n ** 9n) => {
      const share = (index: number) => ({ workers: Math.max(Math.floor((workers + index) / 3), 1) })
      const scenario = Schema.decodeSync(Scenario)({ seed, provers: [share(0), share(1), share(2)], ...given })
      return marketOf({
        ...setting,
        scenario,
        baseFees: () => baseFee,
        source: { speed, traffic: { blockTime: 2_000, gas } }
      })
    }
  }
}
