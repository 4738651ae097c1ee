/**
 * Compares `lignum rpc` with a bare pass-through proxy on `node:http`, in front of the same node.
 *
 * The proxies take turns in short rounds, so a machine whose speed drifts slows both alike.
 */
import { type ChildProcess, fork } from "node:child_process"
import { once } from "node:events"
import { Agent, request } from "node:http"
import { join } from "node:path"
import { type Bench, type BenchOptions, type Measurements, median } from "./Report.ts"
import { loadToLimits } from "./rpc/limits.ts"
import type { Usage } from "./rpc/servers.ts"

interface Server {
  readonly url: string
  readonly child: ChildProcess
}

const clients = 32
const requestsPerRound = 4_000
const agent = new Agent({ keepAlive: true })

const callOf = (method: string, ...params: ReadonlyArray<unknown>): string => {
  return JSON.stringify({ jsonrpc: "2.0", id: 1, method, params })
}

const balanceAt = (tag: string): string => callOf("eth_getBalance", `0x${"aa".repeat(20)}`, tag)

const startServer = async (...words: ReadonlyArray<string>): Promise<Server> => {
  const child = fork(join(import.meta.dirname, "rpc/servers.ts"), words)
  const [url] = await once(child, "message")
  return { url, child }
}

const fetchUsage = async ({ child }: Server): Promise<Usage> => {
  child.send("usage")
  const [usage] = await once(child, "message")
  return usage
}

/** Sends a call, and resolves to the size of its answer. Rejects if the answer is an error. */
const send = ({ url }: Server, body: string): Promise<number> =>
  new Promise((resolve, reject) => {
    const headers = { "content-type": "application/json" }
    request(url, { method: "POST", agent, headers }, (answer) => {
      let size = 0
      answer.on("error", reject).on("end", () => resolve(size)).on("data", (chunk: Buffer) => {
        if (size === 0 && !chunk.includes(`"result"`)) reject(new Error(`the call has failed: ${chunk}`))
        size += chunk.length
      })
    }).on("error", reject).end(body)
  })

/** Returns the calls per second, and the server's microseconds of CPU for each. */
const measureRound = async (server: Server, body: string): Promise<{ perSecond: number; cpuMicros: number }> => {
  const before = await fetchUsage(server)
  const start = performance.now()
  let left = requestsPerRound
  const runClient = async (): Promise<void> => {
    while (left-- > 0) await send(server, body)
  }
  await Promise.all(Array.from({ length: clients }, runClient))
  const perSecond = 1_000 * requestsPerRound / (performance.now() - start)
  const after = await fetchUsage(server)
  return { perSecond, cpuMicros: 1_000 * (after.cpuMillis - before.cpuMillis) / requestsPerRound }
}

const compareThroughput = async (bare: Server, lignum: Server, body: string, runs: number) => {
  const rounds = []
  for (let round = 0; round < runs + 3; round++) {
    rounds.push({ bare: await measureRound(bare, body), lignum: await measureRound(lignum, body) })
  }
  const warm = rounds.slice(3)
  const mediansOf = (name: "bare" | "lignum") => ({
    perSecond: Math.round(median(warm.map((round) => round[name].perSecond))),
    cpuMicros: Math.round(median(warm.map((round) => round[name].cpuMicros)))
  })
  const share = 100 * median(warm.map((round) => round.lignum.perSecond / round.bare.perSecond))
  return { share, bare: mediansOf("bare"), lignum: mediansOf("lignum") }
}

/** Returns the median milliseconds of a call, for a single client. */
const measureLatency = async (server: Server, body: string): Promise<number> => {
  const times: Array<number> = []
  for (let call = 0; call < 1_000; call++) {
    const start = performance.now()
    await send(server, body)
    times.push(performance.now() - start)
  }
  return Number(median(times).toFixed(3))
}

/** Returns the server's peak memory in MiB, after it has streamed an answer of so many megabytes. */
const measurePeak = async (server: Server, megabytes: number): Promise<number> => {
  const size = await send(server, callOf("eth_getCode", megabytes, "latest"))
  if (size < 1e6 * megabytes) throw new Error(`only ${size} bytes of ${megabytes} MB have arrived`)
  return Math.round((await fetchUsage(server)).peakMiB)
}

const measure = async ({ progress, runs }: BenchOptions): Promise<Measurements> => {
  const node = await startServer("node")
  const [bare, lignum] = await Promise.all([startServer("bare", node.url), startServer("lignum", node.url)])
  const settled = { ...lignum, url: `${lignum.url}/settled` }
  try {
    progress("large answers")
    const peakMiB = {
      atStart: await measurePeak(lignum, 0),
      after100MB: await measurePeak(lignum, 100),
      after1000MB: await measurePeak(lignum, 1_000)
    }
    progress("throughput")
    const withoutTag = await compareThroughput(bare, lignum, balanceAt("latest"), runs)
    const withTag = await compareThroughput(bare, lignum, balanceAt("finalized"), runs)
    const atSettled = await compareThroughput(bare, settled, balanceAt("latest"), runs)
    const receipts = await compareThroughput(
      bare,
      settled,
      callOf("eth_getTransactionReceipt", `0x${"aa".repeat(32)}`),
      runs
    )
    progress("latency")
    const latencyMillis = {
      node: await measureLatency(node, balanceAt("latest")),
      bare: await measureLatency(bare, balanceAt("latest")),
      withoutTag: await measureLatency(lignum, balanceAt("latest")),
      withTag: await measureLatency(lignum, balanceAt("finalized")),
      atSettled: await measureLatency(settled, balanceAt("latest"))
    }
    progress("all limits at once")
    const statuses = await loadToLimits(lignum.url)
    const atLimits = Math.round((await fetchUsage(lignum)).peakMiB)
    return {
      bars: [
        { id: "throughput without a tag, against a bare proxy", value: withoutTag.share, unit: "%", atLeast: 80 },
        { id: "throughput with a tag, against a bare proxy", value: withTag.share, unit: "%", atLeast: 80 },
        { id: "throughput at /settled, against a bare proxy", value: atSettled.share, unit: "%", atLeast: 80 },
        { id: "memory at all limits", value: atLimits, unit: "MiB", atMost: 512 },
        {
          id: "more memory for 1,000 MB than for 100",
          value: peakMiB.after1000MB - peakMiB.after100MB,
          unit: "MiB",
          atMost: 50
        }
      ],
      details: { clients, withoutTag, withTag, atSettled, receipts, latencyMillis, peakMiB, statuses }
    }
  } finally {
    for (const { child } of [node, bare, lignum]) child.kill()
    agent.destroy()
  }
}

export const bench: Bench = { runs: 9, measure }
