/**
 * L1 as a list of blocks with events, for what follows it: blocks can be replaced, and questions go unanswered.
 */
import { Effect, Layer, Option, Result } from "effect"
import type { L1Event } from "../../src/chains/l1/logs/Events.ts"
import { L1, type L1Block, L1Unavailable } from "../../src/chains/l1/L1.ts"
import { Alarms } from "../../src/platform/telemetry/Alarms.ts"
import { CertificateCheck, RollupView } from "../../src/chains/l1/RollupView.ts"

/**
 * A chain with one block, which says who validates.
 *
 * @param secondsPerBlock time from block to block, from 0 on
 * @param silenced what fails while the chain does not answer
 */
export const makeBlockList = (secondsPerBlock: number, silenced: "latest" | "block") => {
  let fork = "0"
  let blocks: Array<ReadonlyArray<unknown>> = [[{
    _tag: "ValidatorSetChanged",
    at: { block: 0, blockHash: "0x00" },
    validators: { epoch: 0n }
  }]]
  /** The fork of each block so far. A reorganisation leaves the hashes of older blocks as they are. */
  const forks = [fork]
  let answers = true
  const block = (number: number): L1Block => ({
    number,
    hash: `0x${forks[number]}${number}` as never,
    timestamp: BigInt(secondsPerBlock * number)
  })
  const asked = <A>(what: typeof silenced, answer: () => A) =>
    Effect.suspend(() =>
      answers || what !== silenced
        ? Effect.succeed(answer())
        : Effect.fail(new L1Unavailable({ operation: "eth_getBlockByNumber", reason: "out" }))
    )
  const l1 = {
    account: "0xobserver",
    deployedAt: 0,
    latest: asked("latest", () => block(blocks.length - 1)),
    block: (number: number) =>
      asked("block", () => number < blocks.length ? Option.some(block(number)) : Option.none()),
    events: (from: number, to: number) => Effect.sync(() => blocks.slice(from, to + 1).flat() as ReadonlyArray<L1Event>)
  } as never as typeof L1.Service
  return {
    l1,
    add: (...events: ReadonlyArray<object>) => {
      forks[blocks.length] = fork
      const { hash, number, timestamp } = block(blocks.length)
      blocks.push(events.map((event) => ({ ...event, at: { block: number, blockHash: hash, timestamp } })))
    },
    replaceFrom: (number: number) => {
      fork = `${Number(fork) + 1}`
      blocks = blocks.slice(0, number)
    },
    setAnswers: (value: boolean) => void (answers = value)
  }
}

/** The view of such a chain. */
export const viewOf = (l1: typeof L1.Service): Layer.Layer<RollupView> =>
  RollupView.layer.pipe(
    Layer.provide(
      Layer.mergeAll(Layer.succeed(L1, l1), Alarms.layer, Layer.succeed(CertificateCheck, () => Result.void))
    )
  )
