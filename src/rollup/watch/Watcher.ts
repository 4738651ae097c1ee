/**
 * Keeps a rollup's newest summary, and the alarms in step with it.
 */
import { Clock, Effect, Option, Stream } from "effect"
import type { JoinFile } from "../../chains/JoinFile.ts"
import type { L1Unavailable } from "../../chains/l1/L1.ts"
import { urlsOf } from "../../chains/l1/Providers.ts"
import { lastingClient } from "../../chains/l1/L1Client.ts"
import { type HeightOf, heightsFrom, serversOf } from "../../chains/ledger/Heights.ts"
import { alarmInBatches, heightText, wordsFor } from "../../domain/BatchWords.ts"
import type { Alarm } from "../../domain/Alarm.ts"
import type { ConditionCode } from "../../domain/Condition.ts"
import type { Address } from "../../domain/Hash.ts"
import { maskUrl, withoutKeysOf } from "../../platform/errors/MaskedUrl.ts"
import { activeAlarm, type ShownAlarm } from "../../platform/monitor/Health.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import type { KnownTerms } from "../terms/KnownTerms.ts"
import { conditionsOf, verdictOf } from "./Findings.ts"
import { findLaggards } from "./Laggards.ts"
import { Reader } from "./Reader.ts"
import type { Program, Status } from "./Status.ts"
import { summarize } from "./Summary.ts"
import type { WatchedState } from "./WatchedState.ts"

export interface WatchOptions {
  readonly program: Program
  readonly join: JoinFile
  /** What has changed since `join.json` was written. */
  readonly terms?: KnownTerms | undefined
  /** L1's providers, with commas between them. */
  readonly url: string
  /** The account that pays for the rollup, if `join.json` names none. Default: the one that L1 shows to pay. */
  readonly account?: Address | undefined
  /** Names beside `localhost` under which browsers reach the program. A validator is public, and answers to all. */
  readonly hostNames?: ReadonlyArray<string> | undefined
  /** What a validator knows by itself. Other programs ask the validators. */
  readonly own?: { readonly heightOf: HeightOf; readonly sourceLag: () => number | null } | undefined
}

/** Strangers read a validator's alarms, and any failure may quote a URL with a password or an API key. */
const withoutSecrets = (alarm: Alarm, providers: string): ShownAlarm => {
  const clean = (text: string): string => {
    const masked = text.replace(/\b[a-z]+:\/\/\S*[^\s.,:;)"`]/gi, maskUrl)
    return urlsOf(providers).reduce((rest, url) => withoutKeysOf(url, rest), masked)
  }
  return { ...activeAlarm(alarm), message: clean(alarm.message), cure: clean(alarm.cure) }
}

export class Watcher {
  readonly #options: WatchOptions
  readonly #reader: Reader
  readonly #alarms: Alarms["Service"]
  #known: Pick<Status, "isStale" | "readAt" | "rollup"> = { readAt: null, isStale: false, rollup: null }
  #raised: ReadonlyArray<ConditionCode> = []
  #settled: { readonly hash: string; readonly height: number | null } | undefined

  constructor(options: WatchOptions, reader: Reader, alarms: Alarms["Service"]) {
    this.#options = options
    this.#reader = reader
    this.#alarms = alarms
  }

  /** Reads L1 once. After a failure, the last summary and its alarms stay. */
  readonly refresh: Effect.Effect<void, L1Unavailable> = Effect.gen({ self: this }, function*() {
    const { join, program, terms } = this.#options
    const reading = yield* this.#reader.read
    const config = terms?.after(reading.standing.head.number) ?? join.rollup
    const settledHeight = yield* this.#heightAt(reading.standing)
    const rollup = summarize({ ...reading, settledHeight }, config)
    const found = conditionsOf(rollup, config, this.#raised)
    yield* this.#alarms.observe("the rollup's watcher", found)
    const [before, tip] = [this.#known.rollup?.settling.settledBlock, rollup.settling.settledBlock]
    this.#raised = found.map(({ _tag }) => _tag)
    this.#known = { readAt: yield* Clock.currentTimeMillis, isStale: false, rollup }
    const news = wordsFor(settledHeight)(`L1 has settled up to block ${tip}${heightText(settledHeight)}`)
    if (program !== "validator" && tip > (before ?? tip)) yield* Effect.logInfo(news)
  }).pipe(Effect.tapCause(() => Effect.sync(() => (this.#known = { ...this.#known, isStale: true }))))

  readonly #heightAt = Effect.fnUntraced(function*(this: Watcher, { tip: number, tipHash: hash }: WatchedState) {
    const { join, own } = this.#options
    if (join.source === undefined || number === 0) return join.source?.start.height
    const known = this.#settled?.hash === hash ? this.#settled.height : null
    const height = known ?? (yield* (own?.heightOf ?? heightsFrom(serversOf(join)))({ hash, number }))
    this.#settled = { hash, height }
    return height
  })

  readonly askValidators: Effect.Effect<void> = Effect.gen({ self: this }, function*() {
    const { join: { validators = [] }, program } = this.#options
    if (program === "validator" || validators.length === 0) return
    yield* this.#alarms.observe("the validators' pace", yield* findLaggards(validators.map(({ url }) => url)))
  })

  /** Answers from memory, with all alarms of the program. */
  readonly status: Effect.Effect<Status> = Effect.gen({ self: this }, function*() {
    const { join: { chainId, registry, source }, own, program, url } = this.#options
    const on = Option.getOrElse(yield* Stream.runHead(this.#alarms.changes), () => [])
    const alarms = on.map((alarm) => withoutSecrets(alarm, url))
    const state = { alarms: source === undefined ? alarms : alarms.map(alarmInBatches), ...this.#known }
    return { verdict: verdictOf(state), program, chainId, registry, ...state, ...own && { sourceLag: own.sourceLag() } }
  })
}

export const makeWatcher = Effect.fnUntraced(function*(options: WatchOptions): Effect.fn.Return<Watcher, never, Alarms> {
  const { account, join, url } = options
  const { follower } = yield* lastingClient(url, join)
  const reader = new Reader(follower, join, join.payer ?? account)
  return new Watcher(options, reader, yield* Alarms)
})
