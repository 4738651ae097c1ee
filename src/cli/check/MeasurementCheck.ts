/**
 * The last steps of `lignum check prover`. They prove further batches until their times tell the command's speed, and
 * save the measurement.
 */
import { Array, Duration, Effect, type FileSystem, Option, Predicate, Schema, type Scope, Stream } from "effect"
import type { BlockWitness } from "../../domain/BlockWitness.ts"
import { gasText } from "../../domain/Gas.ts"
import { deadlineShare } from "../../domain/ProofTimes.ts"
import { evmWitnessCap } from "../../domain/source/BatchCap.ts"
import { extremesOf, fitFinalProof, fitSpeed, isRateClear } from "../../domain/source/SpeedFit.ts"
import { assumedCostliestGas } from "../../domain/source/WorstCase.ts"
import { spanText, toWholeMinutes } from "../../domain/SpanText.ts"
import { writeJson } from "../../platform/config/ConfigurationFile.ts"
import { Measurement, measurementPath, readMeasurement } from "../../proofs/command/Measurement.ts"
import type { Caution } from "../../prover/checks/Check.ts"
import { makeDataFolder } from "../../prover/node/NodeFiles.ts"
import { readSpeed } from "../../rollup/config/Workload.ts"
import { type Check, Finding, Unchecked } from "./Findings.ts"
import type { MeteredCommand, Sample } from "./MeteredCommand.ts"
import type { ProverChecks } from "./ProverChecks.ts"
import type { TrialBlocks } from "./TrialBlocks.ts"

type Needs = FileSystem.FileSystem | Scope.Scope

export interface Measuring extends Omit<ProverChecks, "checks"> {
  readonly command: MeteredCommand
  readonly blocks: TrialBlocks
  /** The data folder of a prover's node, which gets the measurement. Undefined for the team's measurement. */
  readonly data: string | undefined
}

/** The factor by which a time limit exceeds the measured time. It is for slower machines. */
const limitSlack = 4

/** The factor by which the reserved memory exceeds the sampled peak. */
const memorySlack = 1.25

/** Returns the samples of batches. The first one includes the command's start, so it counts only if it is alone. */
const batchSamples = ({ samples }: MeteredCommand): Array.NonEmptyReadonlyArray<Sample> => {
  const [cold, ...warm] = samples.filter(({ request }) => request === "prove")
  return Array.isArrayNonEmpty(warm) ? warm : [cold!]
}

/** Proves a smaller batch if there is one, and then ever larger ones, until the rate is clear or none is left. */
const proveMore = Effect.fnUntraced(function*({ blocks, command, proveBlock }: Measuring) {
  const gasOf = ({ header }: BlockWitness): number => Number(header.proverGasUsed)
  const smallest = yield* blocks.withGas(0)
  if (2 * gasOf(smallest) < batchSamples(command)[0].gas) yield* proveBlock(smallest)
  while (!isRateClear(batchSamples(command))) {
    const [, { gas }] = extremesOf(batchSamples(command))
    const larger = yield* blocks.withGas(Math.max(4 * gas, 1_000_000))
    if (gasOf(larger) <= 1.5 * gas) return
    yield* Effect.logInfo(`measuring the proof of ${gasText(gasOf(larger))}`)
    yield* proveBlock(larger)
  }
})

/** Whether the command states its memory at its start. Its figures then hold only for this machine's setup. */
const statesMemory = ({ prover: { resident } }: MeteredCommand): Effect.Effect<boolean> =>
  Effect.map(Stream.runHead(resident?.offers ?? Stream.empty), Option.exists(({ memory }) => memory !== undefined))

/** Maps each request that the command has answered to a figure. */
const byRequest = <A>({ samples }: MeteredCommand, figureOf: (request: Sample["request"]) => A) => ({
  prove: figureOf("prove"),
  ...samples.some(({ request }) => request === "merge") && { merge: figureOf("merge") },
  encode: figureOf("encode")
})

/** Returns the highest time or memory among a request's samples. */
const peakOf = ({ samples }: MeteredCommand, request: Sample["request"], name: "mebibytes" | "time"): number => {
  return Math.max(...samples.filter((each) => each.request === request).map((each) => each[name]))
}

/**
 * Returns the time of the largest update's final proof. The first final proof has the most parts, but may include the
 * loading of a key. So a growth counts only if another one confirms it.
 */
const timeFinalProof = Effect.fnUntraced(function*({ command, encodeAgain }: Measuring): Effect.fn.Return<number> {
  const fitFrom = (first: number): number => {
    const proofs = command.samples.filter(({ request }) => request === "encode").slice(first)
    return Array.isArrayNonEmpty(proofs) ? fitFinalProof(proofs, command.manifest.maxBlocks) : 0
  }
  const seemsToGrow = fitFrom(0) > Math.max(peakOf(command, "encode", "time"), 0)
  return fitFrom(seemsToGrow && (yield* Effect.isSuccess(encodeAgain)) ? 1 : 0)
})

/** Turns the samples into a measurement. The limit of a batch's proof suffices for the costliest known batch. */
const summarise = Effect.fnUntraced(
  function*(measuring: Measuring): Effect.fn.Return<Measurement, never, Needs> {
    const { command } = measuring
    // Without merges, this makes the final proof of a single batch, which the times below need.
    const gas = yield* Effect.orElseSucceed(measuring.verifierGas, () => undefined)
    const { fixedTime, gasPerSecond } = fitSpeed(batchSamples(command))
    const { costliest, maxBlockGas = evmWitnessCap } = yield* readSpeed(command.settings.keys)
    const costliestWork = maxBlockGas * (costliest?.gas ?? assumedCostliestGas)
    const costliestTime = (fixedTime + 1_000 * costliestWork / (gasPerSecond ?? Infinity)) / deadlineShare
    const times = {
      prove: fixedTime,
      merge: peakOf(command, "merge", "time"),
      encode: yield* timeFinalProof(measuring)
    }
    const memory = byRequest(command, (request) => Math.ceil(memorySlack * peakOf(command, request, "mebibytes")))
    const hasMemory = !Object.values(memory).includes(0) && !(yield* statesMemory(command))
    return {
      verifyingKeys: command.manifest.verifyingKeys,
      batchGas: extremesOf(batchSamples(command))[1].gas,
      ...gasPerSecond !== undefined && { gasPerSecond },
      durations: byRequest(command, (request) => Duration.millis(Math.max(Math.round(times[request]), 1))),
      timeouts: byRequest(command, (request) => {
        const longest = Math.max(
          limitSlack * Math.max(peakOf(command, request, "time"), times[request]),
          request === "prove" ? costliestTime : 0,
          1
        )
        return Duration.millis(toWholeMinutes(longest))
      }),
      ...hasMemory && { memory },
      ...gas && { verifierGas: gas }
    }
  }
)

const timeText = (time: Duration.Duration): string =>
  Duration.toMinutes(time) < 2 ? `${Duration.toSeconds(time).toFixed(1)} s` : spanText(Duration.toMillis(time))

/** Lists a figure for each kind of request, such as "a batch 20.0 s; a merge 8.0 s; the final proof 4 min". */
const listFigures = <A>(
  figures: { prove: A; merge?: A; encode: A },
  format: (figure: A) => string,
  afterBatch = ""
): string => {
  const ofMerge = figures.merge === undefined ? "" : `a merge ${format(figures.merge)}; `
  return `a batch ${format(figures.prove)}${afterBatch}; ${ofMerge}the final proof ${format(figures.encode)}`
}

const describeSpeed = ({ durations, gasPerSecond }: Measurement): string =>
  listFigures(durations, timeText, gasPerSecond === undefined ? "" : `, plus 1 s for each ${gasText(gasPerSecond)}`)

const describeMemory = ({ memory }: Measurement): string =>
  memory === undefined
    ? "as the command or its manifest states it"
    : listFigures(memory, (mebibytes) => `${mebibytes.toLocaleString("en")} MiB`)

const describeGas = ({ verifierGas: gas }: Measurement): Effect.Effect<string, Unchecked> => {
  if (gas === undefined) return Effect.fail(new Unchecked({ reason: "the contract has verified no update" }))
  return Effect.succeed(
    gasText(gas.update) + (gas.block === undefined ? "" : `, plus ${gasText(gas.block)} for each batch`)
  )
}

/**
 * Writes a measurement, and returns what became of it. One without a rate does not replace one that has a rate.
 */
const save = Effect.fnUntraced(
  function*({ command: { settings: { keys } }, data }: Measuring, measurement: Measurement) {
    const path = measurementPath(keys, measurement.verifyingKeys, data)
    const earlier = yield* readMeasurement(keys, measurement.verifyingKeys, data)
    if (earlier?.gasPerSecond && !measurement.gasPerSecond) return `${path} keeps its earlier figures`
    if (data !== undefined) yield* makeDataFolder(data)
    yield* writeJson(path, Schema.encodeSync(Measurement)(measurement))
    return data === undefined ? `saved in ${path}` : `saved in ${path}, for this prover from its next start`
  }
)

/** Says why a measurement has no rate, or may have a rough one. Undefined if all went well. */
const findShortfall = (
  { blocks, command }: Measuring,
  { gasPerSecond }: Measurement,
  failure: string | undefined
): Caution | undefined => {
  if (failure !== undefined)
    return { problem: `a further batch was not proven (${failure})`, cure: "Correct that, and check again." }
  if (gasPerSecond !== undefined) return undefined
  const [small, large] = extremesOf(batchSamples(command)).map(({ gas }) => gasText(gas))
  return {
    problem: `batches from ${small} to ${large} are too small, or too alike, to tell a speed`,
    cure: blocks.advice
  }
}

/** Returns the checks that measure the command, and save the result. They need the proofs of the other checks. */
export const measurementChecks = Effect.fnUntraced(
  function*(measuring: Measuring): Effect.fn.Return<ReadonlyArray<Check<Needs>>> {
    const failure = yield* Effect.cached(
      Effect.match(proveMore(measuring), { onSuccess: () => undefined, onFailure: ({ message }) => message })
    )
    const measured = yield* Effect.cached(Effect.andThen(failure, summarise(measuring)))
    const shortfall = Effect.zipWith(
      measured,
      failure,
      (measurement, why) => findShortfall(measuring, measurement, why)
    )
    const saved = yield* Effect.cached(Effect.flatMap(measured, (measurement) => save(measuring, measurement)))
    const speed = { subject: "the speed", needs: "encode", look: Effect.asVoid(measured) }
    const remark = Effect.map(measured, describeSpeed)
    // A sequencer's blocks have a fixed size, and the time of their proofs often does not depend on their gas.
    const isOfL2 = Predicate.hasProperty(measuring.blocks.witnesses[0].data, "source")
    const withShortfall = Effect.zipWith(
      remark,
      shortfall,
      (figures, why) => why ? `${figures}. Note: ${why.problem}. ${why.cure}` : figures
    )
    const after = { needs: speed.subject, look: Effect.void }
    return [
      isOfL2 ? { ...speed, remark, caution: shortfall } : { ...speed, remark: withShortfall },
      { ...after, subject: "the memory", remark: Effect.map(measured, describeMemory) },
      { ...after, subject: "the verifier's gas", remark: Effect.flatMap(measured, describeGas) },
      {
        ...after,
        subject: "the measurement",
        look: Effect.mapBoth(saved, {
          onSuccess: () => undefined,
          onFailure: ({ message }) => new Finding({ problem: message, advice: { cure: "Make that folder writable." } })
        }),
        remark: Effect.orDie(saved)
      }
    ]
  }
)
