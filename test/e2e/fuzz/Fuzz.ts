/**
 * Runs the cases of a decoder and says what became of them: whether each was accepted or refused as declared, how much
 * work it took, and whether anything is left of it in memory.
 */
import { Cause, Duration, Effect, Exit } from "effect"
import { setTimeout } from "node:timers/promises"
import { getHeapStatistics } from "node:v8"
import { shrink } from "../differential/Shrink.ts"
import { type Cases, casesOf } from "./Cases.ts"
import { type Decoder, inRealTime, type Target, withTarget } from "./Decoder.ts"

export interface Defect {
  /** The first case that had it. */
  readonly case: number
  /** How many cases had it. */
  readonly cases: number
  readonly what: string
  /** The shortest input that was found to have it; of the first case where it takes other cases before it. */
  readonly input: string
  /** Whether the case has it by itself. */
  readonly alone: boolean
}

/** What a case took, against what valid messages take. */
export interface Work {
  readonly case: number
  readonly bytes: number
  readonly milliseconds: number
  /** Over a valid message of the same size. */
  readonly ratio: number
}

export interface Findings {
  readonly decoder: string
  readonly cases: number
  readonly accepted: number
  readonly refused: number
  readonly defects: ReadonlyArray<Defect>
  readonly dearest: Work
  /** Heap at the end over heap after a fifth of the cases. */
  readonly growth: number
  readonly seconds: number
}

export interface FuzzOptions {
  readonly seed: number
  readonly cases: number
  /** Whether slow cases are looked at again, which opens the decoder some more times. */
  readonly measures?: boolean
  /** Hears the number of each case before it is tried. */
  readonly onCase?: (number: number) => void
}

/** For how long a case may wait for something, by its own clock. Nothing that a decoder does takes nearly as long. */
const patience = { real: Duration.seconds(20), virtual: Duration.hours(1) }

/** Different defects after which a run ends: then there is enough to mend. */
const enough = 30

/** Everything that a defect is known by again: its message without numbers, and where it was thrown. */
const signatureOf = (what: string): string =>
  what.split(" at ").slice(0, 2).join().replace(/0x[0-9a-f]+|\d+(\.\d+)?(e\+\d+)?/gi, "#").slice(0, 300)

Error.stackTraceLimit = 60

const describe = (cause: Cause.Cause<unknown>): string => {
  const error = Cause.squash(cause)
  if (!(error instanceof Error)) return `${Cause.hasInterruptsOnly(cause) ? "it was interrupted" : String(error)}`
  const frames = (error.stack ?? "").split("\n").filter((line) => /\/(src|test)\//.test(line)).slice(0, 3).map((line) =>
    line.replace(/\(?file:\/\/.*?\/(src|test)\//, "$1/").trim()
  )
  return [`${error.name}: ${error.message.split("\n")[0]!.slice(0, 300)}`, ...frames].join(" ")
}

type Ending = "accepted" | "refused" | { readonly defect: string }

/** Tries one input. */
export const attempt = ({ use }: Target, bytes: Uint8Array, real: boolean): Effect.Effect<Ending> =>
  Effect.suspend(() => use(bytes)).pipe(
    Effect.timeoutOrElse({
      duration: patience[real ? "real" : "virtual"],
      orElse: () => Effect.die(new Error("it does not end"))
    }),
    Effect.exit,
    Effect.map((exit): Ending => {
      if (Exit.isSuccess(exit)) return "accepted"
      return Cause.hasDies(exit.cause) || Cause.hasInterrupts(exit.cause) ? { defect: describe(exit.cause) } : "refused"
    })
  )

/** Node keeps the targets of weak references until the event loop turns, which it seldom does in virtual time. */
const casesPerTurn = 200

const heap = inRealTime(async () => {
  for (let round = 0; round < 3; round++) {
    await setTimeout(1)
    globalThis.gc?.()
  }
  return getHeapStatistics().used_heap_size
})

interface Timed {
  readonly number: number
  readonly bytes: number
  readonly milliseconds: number
}

/** The slowest cases of each size. Some are slow by chance, so that several are kept. */
const makeSlowest = () => {
  const bySize = new Map<number, Array<Timed>>()
  return {
    add: (timed: Timed) => {
      const size = Math.ceil(Math.log2(timed.bytes + 1))
      const known = bySize.get(size) ?? []
      if (known.length >= 3 && known[2]!.milliseconds >= timed.milliseconds) return
      bySize.set(size, [...known, timed].sort((left, right) => right.milliseconds - left.milliseconds).slice(0, 3))
    },
    all: () => [...bySize.values()].flat()
  }
}

const timedAttempt = (target: Target, bytes: Uint8Array, real: boolean) =>
  Effect.gen(function*() {
    const before = performance.now()
    const ending = yield* attempt(target, bytes, real)
    return { ending, milliseconds: performance.now() - before }
  })

/** Runs the samples, which must be accepted. Answers what each took. */
const runSamples = (decoder: Decoder, target: Target, { sampleBytes }: Cases) =>
  Effect.forEach(
    sampleBytes,
    Effect.fnUntraced(function*(bytes, at) {
      const { ending, milliseconds } = yield* timedAttempt(target, bytes, decoder.real === true)
      if (ending !== "accepted") {
        return yield* Effect.die(
          new Error(
            `${decoder.name}: sample ${at} is no valid message: ${ending === "refused" ? ending : ending.defect}`
          )
        )
      }
      return { bytes: bytes.length, milliseconds }
    })
  )

/**
 * The case that took the most work over a valid message of its size. Cases are slow by chance, too, as other programs
 * run on the machine: so the slowest run again, in a decoder that has seen valid messages alone, and the shortest time
 * counts.
 */
const findDearest = async (decoder: Decoder, seed: number, slowest: ReadonlyArray<Timed>): Promise<Work> => {
  let valid: ReadonlyArray<{ readonly bytes: number; readonly milliseconds: number }> = []
  const worked = ({ bytes, milliseconds, number }: Timed): Work => {
    const largest = valid.reduce((most, sample) => sample.bytes > most.bytes ? sample : most)
    const most = Math.max(...valid.map((sample) => sample.milliseconds))
    return {
      case: number,
      bytes,
      milliseconds,
      ratio: milliseconds / Math.max(most, (largest.milliseconds * bytes) / largest.bytes)
    }
  }
  let times = slowest
  for (let round = 0; round < 6; round++) {
    times = await withTarget(
      decoder,
      Effect.fnUntraced(function*(target) {
        const cases = casesOf(decoder.name, seed, target)
        const taken = yield* runSamples(decoder, target, cases)
        valid = taken.map((sample, at) => ({
          ...sample,
          milliseconds: Math.min(sample.milliseconds, valid[at]?.milliseconds ?? Infinity)
        }))
        return yield* Effect.forEach(
          times,
          Effect.fnUntraced(function*(timed) {
            const { milliseconds } = yield* timedAttempt(target, cases.bytesOf(timed.number), decoder.real === true)
            return { ...timed, milliseconds: Math.min(milliseconds, timed.milliseconds) }
          })
        )
      })
    )
  }
  return times.map(worked).reduce((most, work) => work.ratio > most.ratio ? work : most)
}

/** An input for people: text where it is text. */
export const legible = (bytes: Uint8Array): string => {
  const text = Buffer.from(bytes).toString()
  return Buffer.from(text).equals(bytes) ? text : `0x${Buffer.from(bytes).toString("hex")}`
}

/** The smallest part of a case's changes that still has its defect. */
const shorten = async (
  decoder: Decoder,
  seed: number,
  found: { readonly number: number; readonly signature: string }
) => {
  const inputOf = (changes?: Parameters<Cases["bytesOf"]>[1]) =>
    withTarget(decoder, (target) => {
      const cases = casesOf(decoder.name, seed, target)
      const bytes = cases.bytesOf(found.number, changes)
      return Effect.map(attempt(target, bytes, decoder.real === true), (ending) => ({
        bytes,
        changes: cases.caseOf(found.number).changes,
        fails: typeof ending === "object" && signatureOf(ending.defect) === found.signature
      }))
    })
  const whole = await inputOf()
  if (!whole.fails) return { input: legible(whole.bytes), alone: false }
  const few = await shrink(whole.changes, async (part) => (await inputOf(part)).fails)
  return { input: legible((await inputOf(few)).bytes), alone: true }
}

interface Progress {
  next: number
  accepted: number
  refused: number
  /** Heap after the first fifth of the cases, when everything that is loaded late and every cache is there. */
  warm: number | undefined
  readonly defects: Map<string, { readonly number: number; readonly what: string; cases: number }>
}

/** Goes on with the cases until one has a defect, after which nobody knows what state the decoder is in. */
const runCases = (
  decoder: Decoder,
  { cases: count, onCase, seed }: FuzzOptions,
  progress: Progress,
  slowest: ReturnType<typeof makeSlowest>
) =>
  withTarget(
    decoder,
    Effect.fnUntraced(function*(target) {
      const cases = casesOf(decoder.name, seed, target)
      while (progress.next < count) {
        const number = progress.next++
        if (number === Math.floor(count / 5)) progress.warm = yield* heap
        if (number % casesPerTurn === 0) yield* inRealTime(() => setTimeout(0))
        onCase?.(number)
        const bytes = cases.bytesOf(number)
        const { ending, milliseconds } = yield* timedAttempt(target, bytes, decoder.real === true)
        slowest.add({ number, bytes: bytes.length, milliseconds })
        if (ending === "accepted") progress.accepted++
        else if (ending === "refused") progress.refused++
        else {
          const signature = signatureOf(ending.defect)
          const known = progress.defects.get(signature)
          if (known === undefined) progress.defects.set(signature, { number, what: ending.defect, cases: 1 })
          else known.cases++
          return 0
        }
      }
      return yield* heap
    })
  )

const none: Work = { case: 0, bytes: 0, milliseconds: 0, ratio: 0 }

export const fuzz = async (decoder: Decoder, options: FuzzOptions): Promise<Findings> => {
  const progress: Progress = { next: 0, accepted: 0, refused: 0, warm: undefined, defects: new Map() }
  const slowest = makeSlowest()
  const begun = performance.now()
  await withTarget(decoder, (target) => runSamples(decoder, target, casesOf(decoder.name, options.seed, target)))
  let left = 0
  while (progress.next < options.cases && progress.defects.size < enough)
    left = await runCases(decoder, options, progress, slowest)
  const defects: Array<Defect> = []
  for (const [signature, { cases, number, what }] of progress.defects) {
    defects.push({ case: number, cases, what, ...(await shorten(decoder, options.seed, { number, signature })) })
  }
  return {
    decoder: decoder.name,
    cases: progress.next,
    accepted: progress.accepted,
    refused: progress.refused,
    defects,
    dearest: options.measures === false ? none : await findDearest(decoder, options.seed, slowest.all()),
    growth: progress.warm === undefined || left === 0 ? 1 : left / progress.warm,
    seconds: (performance.now() - begun) / 1_000
  }
}
