/**
 * A node that has lived for long: its first reading of L1, its restart, and what an L1 block costs it in which nothing
 * happens.
 */
import { Cause, Duration, Effect, Exit, Layer, Logger, Stream } from "effect"
import { copyFileSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { ProverGas } from "../../src/domain/Amount.ts"
import { toAddress } from "../../src/domain/Hash.ts"
import { defaultParameters } from "../../src/domain/contracts/ProtocolParameters.ts"
import { replaceable } from "../../src/chains/l1/view/Follower.ts"
import { L1 } from "../../src/chains/l1/L1.ts"
import { devnetPriceRule } from "../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { embeddedStore } from "../../src/prover/node/EmbeddedStore.ts"
import { connectRoles, startRoles } from "../../src/prover/node/ProverNode.ts"
import { FeeOptions } from "../../src/prover/roles/fees/FeeOptions.ts"
import { RewardAuditor } from "../../src/prover/roles/auditor/RewardAuditor.ts"
import { AuditorOptions } from "../../src/prover/roles/auditor/RewardClaims.ts"
import { SettlerOptions } from "../../src/prover/roles/settler/SettlerOptions.ts"
import * as MemoryTransport from "../../src/prover/rpc/MemoryTransport.ts"
import * as ModelLedger from "../../src/laboratory/ModelLedger.ts"
import * as ModelProofs from "../../src/laboratory/ModelProofs.ts"
import { quiet, runVirtual } from "../../src/laboratory/VirtualTime.ts"
import { Purchases } from "../../src/prover/store/Purchases.ts"
import { cpuTime, median } from "../Report.ts"
import { yardstick } from "../Yardstick.ts"
import type { HistoryOptions } from "./History.ts"
import { longL1, slot } from "./LongL1.ts"
import { fillStore } from "./store.ts"
import { atAnyPrice, racing } from "../../test/support/roleOptions.ts"
import { PlannerOptions } from "../../src/prover/roles/planner/PlannerOptions.ts"

const account = toAddress(`0x${"11".repeat(20)}`)

/** L1 blocks from the last update to the first start, and to the next one: redundancy turns are over by then. */
const idle = 2 * defaultParameters.redundancyWindow / slot

/**
 * Runs what a fiber does in one go, and remembers how much CPU the longest took: all other fibers wait for as long. The
 * machine stalls now and then, for some 100 ms, which counts as CPU. So the third longest is taken: work that takes
 * long does so each time.
 */
const makeStopwatch = () => {
  let longest = [0, 0, 0]
  return {
    step: (work: () => void) => {
      const before = process.threadCpuUsage()
      work()
      const { system, user } = process.threadCpuUsage(before)
      const taken = (system + user) / 1_000
      if (taken > longest[2]!) longest = [...longest, taken].sort((left, right) => right - left).slice(0, 3)
    },
    take: () => {
      const [, , third] = longest
      longest = [0, 0, 0]
      return third!
    }
  }
}

/** Stretches of L1 blocks in which nothing happens. */
const quietParts = 12

/** A history, and the file of the node's store. */
export interface Life extends Pick<HistoryOptions, "own" | "spacing" | "updates"> {
  readonly file: string
}

/** A node over a history of its own, on a store in a file. */
const makeNode = ({ file, ...options }: Life) => {
  const l1 = longL1({ ...options, account })
  const stopwatch = makeStopwatch()
  const ports = Layer.mergeAll(
    Layer.succeed(L1, l1.port),
    Layer.provideMerge(embeddedStore(file), ModelProofs.layer()),
    ModelLedger.layer({ length: 0 }),
    MemoryTransport.layer,
    Purchases.layerNone,
    Layer.succeed(PlannerOptions, atAnyPrice),
    Layer.succeed(SettlerOptions, {
      ...racing,
      blocksPerUpdate: 8,
      maxBlocks: 16,
      patience: "30 minutes",
      parameters: defaultParameters,
      maxFeePerGas: 100n * 10n ** 9n,
      maxPriorityFeePerGas: 100n * 10n ** 9n,
      dailyBudget: 1_000n * 10n ** 18n,
      profitableOnly: true,
      replaceAfter: "2 minutes",
      confirmations: 2
    }),
    Layer.succeed(FeeOptions, { rule: devnetPriceRule, blockGas: ProverGas.make(32_000n) }),
    // Its credit was never drawn, and is not drawn now.
    Layer.succeed(AuditorOptions, { claimAtLeast: 10n ** 30n, claimGasShare: 20n }),
    Logger.layer([])
  )
  /** Runs the whole node from an L1 block on, for as long as the work takes. */
  const run = async <A>(from: number, work: Effect.Effect<A, unknown, RewardAuditor>): Promise<A> => {
    const life = Effect.andThen(startRoles(), work).pipe(
      Effect.provide(connectRoles),
      Effect.provide(ports),
      Effect.scoped
    )
    const exit = await runVirtual(life, { seed: "growth", start: 1_000 * slot * from, step: stopwatch.step })
    if (Exit.isFailure(exit)) throw Cause.squash(exit.cause)
    return exit.value
  }
  /** Measures what some work costs. */
  const measured = <A, E, R>(work: Effect.Effect<A, E, R>) =>
    Effect.gen(function*() {
      l1.take()
      stopwatch.take()
      const before = cpuTime()
      yield* work
      return { cpu: cpuTime() - before, longestStep: stopwatch.take(), ...l1.take() }
    })
  return { end: l1.history.end, run, measured }
}

/** Waits until every role has seen L1: the auditor reports last. */
const upToDate = Effect.flatMap(RewardAuditor, (auditor) => Stream.runHead(auditor.changes()))

/**
 * Starts a node for the first time, so that it reads the whole history. Leaves the store of a node that lived through
 * it.
 */
export const read = async (life: Life) => {
  const { end, measured, run } = makeNode(life)
  const first = await run(end + idle, measured(upToDate))
  return { ...first, bytesABlock: life.own ? await fillStore(life.file, life.updates, account) : 0 }
}

/** Starts the node again, on a copy of its store. Also measures L1 blocks in which nothing happens. */
export const restart = async ({ quietBlocks, ...life }: Life & { readonly quietBlocks: number }) => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-growth-"))
  try {
    const file = join(folder, "node.db")
    copyFileSync(life.file, file)
    const { end, measured, run } = makeNode({ ...life, file })
    return await run(
      end + 2 * idle,
      Effect.gen(function*() {
        const start = yield* measured(upToDate)
        yield* Effect.sleep(Duration.seconds(slot * replaceable))
        yield* quiet
        const stretch = measured(Effect.andThen(Effect.sleep(Duration.seconds(slot * quietBlocks)), quiet))
        const parts = yield* Effect.replicateEffect(
          Effect.map(stretch, (part) => ({ ...part, yardsticks: part.cpu / yardstick() })),
          quietParts
        )
        return {
          ...start,
          // The L1 blocks since the first start are new.
          blocksReadAgain: start.blocksRead - idle,
          quietBlock: {
            // The garbage collector works in some parts and not in others.
            cpu: median(parts.map(({ cpu }) => cpu / quietBlocks)),
            yardsticks: median(parts.map(({ yardsticks }) => yardsticks / quietBlocks)),
            longestStep: Math.max(...parts.map(({ longestStep }) => longestStep)),
            requests: parts.reduce((sum, { requests }) => sum + requests, 0) / (quietParts * quietBlocks)
          }
        }
      })
    )
  } finally {
    rmSync(folder, { recursive: true })
  }
}
