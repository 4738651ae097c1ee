/**
 * A real validator stores the witness of one very large block. Meanwhile its chain grows, and it signs each new batch.
 */
import { existsSync } from "node:fs"
import { setTimeout as sleep } from "node:timers/promises"
import type { Act } from "../busy/Act.ts"
import { Committee } from "../busy/Committee.ts"
import { type ChainShape, rawBlockAt } from "../busy/MockNode.ts"
import { until } from "../chain/Programs.ts"
import { wholeNumber } from "../Report.ts"
import { LargeBlock } from "./LargeBlock.ts"

/** Each block fills a batch. */
const shape: ChainShape = { period: 2_000, gas: 120e6, witnessBytes: 50_000, roundTrip: 0 }

/** The validator's regular check of its node reads the witness of block 1, too. */
const height = 2

/** Only a run that hangs takes so many milliseconds. */
const longestRun = 3_600_000

interface Offer {
  readonly checkpoints: ReadonlyArray<{ readonly number: number; readonly parent: string }>
}

const ask = async <A>({ urls }: Committee, question: string): Promise<A> => {
  const answer = await fetch(`${urls[0]}/${question}`)
  return answer.ok ? answer.json() : Promise.reject(new Error(await answer.text()))
}

const signNewBlock = async (committee: Committee): Promise<void> => {
  const wanted = ++committee.node.final
  const offered = async () => (await ask<Offer>(committee, "offer")).checkpoints.find(({ number }) => number === wanted)
  const { parent } = await until("an offer", offered)
  await ask(committee, `signature?parent=${parent}&number=${wanted}`)
}

/** Repeats some work until the witness is stored, and returns the seconds of each time. */
const timeWhileStoring = async (
  committee: Committee,
  work: () => Promise<unknown>,
  pauseAfter: (millis: number) => number
): Promise<ReadonlyArray<number>> => {
  const start = performance.now()
  const seconds: Array<number> = []
  while (!existsSync(committee.fileOf(0, height))) {
    const began = performance.now()
    if (began > start + longestRun)
      throw new Error(`the witness is still missing. The logs are in ${committee.programs.folder}`)
    await work()
    seconds.push((performance.now() - began) / 1_000)
    await sleep(pauseAfter(began - start))
  }
  return seconds
}

export const large: Act = ({ flags, seed }) => {
  const bytes = 1e6 * wholeNumber("megabytes", flags["megabytes"], 4_000, 100)
  const block = new LargeBlock(bytes, seed)
  return Committee.run(1, shape, async (committee) => {
    await committee.addBlocks(height - 1)
    const idle = committee.usage()
    committee.node.otherWitnesses.set(height, () => block.answer())
    committee.node.final = height
    const [signatures, answers] = await Promise.all([
      // The pauses grow, because a validator offers only 256 checkpoints after the newest one on L1.
      timeWhileStoring(committee, () => signNewBlock(committee), (millis) => 1_000 + millis / 30),
      timeWhileStoring(committee, () => ask(committee, "offer"), () => 500)
    ])
    const { cpuMillis, peakMiB } = committee.usage()
    const witness = () => ask<{ file: { size: number; sha256: string } }>(committee, `witness?block=${height}`)
    const { file } = await until("the witness", witness)
    return [
      { id: "large witness", value: file.size / 1e6, unit: "MB", atLeast: bytes / 1e6 },
      {
        id: "with wrong bytes",
        value: Number(file.sha256 !== block.sha256(rawBlockAt(height))),
        unit: "files",
        atMost: 0
      },
      { id: "validator's peak memory", value: peakMiB, unit: "MiB", atMost: 1_024 },
      { id: "validator's CPU", value: (cpuMillis - idle.cpuMillis) / 1_000, unit: "s" },
      { id: "new batches signed meanwhile", value: signatures.length, unit: "batches", atLeast: 1 },
      // One slot of L1, and the time after which other validators give up on an offer.
      { id: "longest time from a final block to its signature", value: Math.max(...signatures), unit: "s", atMost: 12 },
      { id: "slowest answer", value: Math.max(...answers), unit: "s", atMost: 5 }
    ]
  }, { checkpointInterval: 1 })
}
