/**
 * The speed of an operator's proofs, as stated by flags or as measured by `lignum price`.
 */
import { Context, Duration, Effect, Option, Schema, Stream } from "effect"
import { Flag } from "effect/cli"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import type { Header } from "../../domain/Block.ts"
import { countOf } from "../../domain/CountText.ts"
import { PositiveDuration } from "../../domain/FiniteDuration.ts"
import { zeroAddress } from "../../domain/Hash.ts"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { readSystem } from "../../proofs/KeyFolder.ts"
import { ProofSystem } from "../../proofs/ProofSystem.ts"
import { expectSafeProgram, surroundingsOf } from "../../prover/node/ProgramSafety.ts"
import { expectAcceptedCommands } from "../../prover/node/KeyCommands.ts"
import { keyFolders, type NodeConfig } from "../../prover/node/NodeConfig.ts"
import { inRollupsOrder, provingSystems } from "../../prover/node/ProofPorts.ts"
import { readSpeed } from "../../rollup/config/Workload.ts"
import { keyProgress } from "../keys/progress.ts"
import { typedFlag } from "../support/typedFlag.ts"
import { type Work, workOf } from "./otherWork.ts"

/** Makes a flag that is decoded by `schema`, and that is undefined if omitted. */
const optional = <S extends Schema.Codec<unknown, unknown>>(
  name: string,
  schema: S,
  description: string
): Flag.Flag<S["Type"] | undefined> =>
  typedFlag(name, schema).pipe(Flag.withDescription(description), Flag.withDefault(undefined))

export const speedFlags = {
  proofTime: optional("proof-time", PositiveDuration, `Do not measure: a worker's time for a usual batch, like "16 s"`),
  gasPerSecond: optional(
    "gas-per-second",
    Schema.Int.check(Schema.isGreaterThanOrEqualTo(1)),
    "Do not measure: a worker proves this much prover gas in a second"
  ),
  runs: Flag.Int("runs").pipe(
    Flag.withSchema(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 1_000 }))),
    Flag.withDescription("Proofs to measure on each worker (default 3)"),
    Flag.withDefault(3)
  )
}

export interface SpeedOptions {
  readonly proofTime: Duration.Duration | undefined
  readonly gasPerSecond: number | undefined
  readonly runs: number
  /** Whether proofs are bought, so that an unknown speed is no limit. */
  readonly isService: boolean
  readonly hasBatches: boolean
  readonly isQuiet: boolean
}

export interface Speed {
  readonly mergeWork: boolean
  readonly workers: number
  /**
   * Whether the prover's command has stated a number of workers that differs from `proving.workers`, and overrides it.
   */
  readonly areWorkersOffered: boolean
  /** The milliseconds that one worker needs for a typical block. 0 for a service of unknown speed. */
  readonly workerTime: number
  readonly isMeasured: boolean
  readonly merge: Work
  readonly submission: Work
}

/**
 * Returns the number of workers that a resident prover offers, as the node counts them: one job of its capacity is
 * reserved for the final proof.
 */
const offeredWorkers = ({ resident }: ProofSystem["Service"]): Effect.Effect<number | undefined> => {
  const offer = Stream.runHead(resident?.offers ?? Stream.empty)
  return Effect.map(offer, Option.match({ onNone: () => undefined, onSome: ({ capacity }) => capacity - 1 }))
}

/** Sorts the newest 16 blocks by how close they are to the typical gas. A ledger keeps only recent witnesses. */
const mostTypical = (headers: ReadonlyArray<Header>, gas: number): ReadonlyArray<Header> => {
  const distance = ({ proverGasUsed }: Header): number => Math.abs(Number(proverGasUsed) - gas)
  return headers.slice(-16).toReversed().toSorted((one, other) => distance(one) - distance(other))
}

/** The prover's address in measured proofs. It does not affect their time. */
const anyProver = zeroAddress

/**
 * Measures one worker's time for a proof, by proving the first of `headers` with as many workers as the node would use.
 */
const measure = Effect.fnUntraced(function*(
  node: NodeConfig,
  deployment: Deployment,
  headers: ReadonlyArray<Header>,
  { isQuiet, runs }: SpeedOptions
) {
  const { data, proving } = node
  yield* expectAcceptedCommands(data, keyFolders(proving), proving.acceptCommand)
  yield* expectSafeProgram(node, deployment.chainId)
  const systems = yield* provingSystems(proving, surroundingsOf(node))
  const system = Context.get(yield* inRollupsOrder(systems, deployment), ProofSystem)
  const ledger = yield* LedgerSource
  const progress = keyProgress(isQuiet)
  progress({ step: 1, steps: 2, stage: "warming up" })
  yield* system.proveBlock(yield* ledger.witness(headers[0]!.number), anyProver, () => Effect.void)
  const workers = Math.max((yield* offeredWorkers(system)) ?? proving.workers, 1)
  const witnesses = yield* Effect.forEach(headers.slice(0, workers), ({ number }) => ledger.witness(number))
  const prove = (index: number) => system.proveBlock(witnesses[index % witnesses.length]!, anyProver, () => Effect.void)
  progress({ step: 2, steps: 2, stage: `measuring ${countOf(runs * workers, "proof")}, ${workers} at a time` })
  const [time] = yield* Effect.timed(
    Effect.forEach(Array.from({ length: runs * workers }, (_, index) => index), prove, { concurrency: workers })
  )
  if (!isQuiet && process.stderr.isTTY) process.stderr.write("\n")
  return { mergeWork: system.mergeWork, workers, workerTime: Duration.toMillis(time) / runs }
})

/** Returns the stated time of one worker for a typical block, in milliseconds. Undefined if it must be measured. */
const statedTime = ({ gasPerSecond, isService, proofTime }: SpeedOptions, gas: number): number | undefined => {
  if (proofTime !== undefined) return Duration.toMillis(proofTime)
  if (gasPerSecond !== undefined) return 1_000 * gas / gasPerSecond
  return isService ? 0 : undefined
}

/**
 * Returns the stated or measured speed. A stated speed needs no proving keys: without them, the rollup's first proof
 * system decides whether proofs merge.
 */
export const findSpeed = Effect.fnUntraced(function*(
  node: NodeConfig,
  deployment: Deployment,
  headers: ReadonlyArray<Header>,
  options: SpeedOptions
) {
  if (options.proofTime !== undefined && options.gasPerSecond !== undefined) {
    return yield* new ConfigurationUnusable({
      path: "--proof-time",
      reason: "--gas-per-second states the speed, too. Leave one out"
    })
  }
  const [folder = ""] = keyFolders(node.proving)
  const gas = headers.reduce((sum, { proverGasUsed }) => sum + Number(proverGasUsed), 0) / headers.length ||
    Number(node.rollup.blockGas)
  const time = statedTime(options, gas)
  const merges = Effect.match(readSystem(folder), {
    onSuccess: (system) => system.merges,
    onFailure: () => deployment.proofSystems["groth16"]?.id !== 1
  })
  const configured = Math.max(node.proving.workers, 1)
  const own = time === undefined
    ? yield* measure(node, deployment, mostTypical(headers, gas), options)
    : { mergeWork: yield* merges, workers: configured, workerTime: time }
  const facts = { ...own, gas, hasBatches: options.hasBatches, stated: yield* readSpeed(folder, node.data) }
  return {
    ...own,
    areWorkersOffered: own.workers !== configured,
    isMeasured: time === undefined,
    merge: workOf("mergeTime", facts),
    submission: workOf("encodeTime", facts)
  } satisfies Speed
})
