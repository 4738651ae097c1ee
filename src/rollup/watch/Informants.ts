/**
 * Queries the validators, or a sequencer's ledger, about the blocks after L1's tip. L1 has no record of a block before
 * its checkpoint.
 *
 * An answer is kept until the tip moves. So an alarm does not end because the only party that had a block has gone.
 */
import { Clock, Effect, Option, Result, Stream } from "effect"
import type { HttpClient } from "effect/http"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { urlsOf } from "../../chains/l1/Providers.ts"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import { BlockNumber } from "../../domain/Amount.ts"
import { type ReportQuestion, ValidatorReport } from "../../domain/source/ValidatorReport.ts"
import type { Informant, Told } from "./OldestBlock.ts"
import { millis, type WatchedState } from "./WatchedState.ts"

export type AskReport<R = never> = (question: ReportQuestion) => Effect.Effect<ValidatorReport, unknown, R>

type Asking<A> = Effect.fn.Return<A, never, HttpClient.HttpClient>

interface Validator {
  readonly name: string
  readonly ask: AskReport<HttpClient.HttpClient>
}

/** Returns a client that fetches a validator's report from `/progress`, named by its host. */
const remote = (url: string): Validator => ({
  name: new URL(url).host,
  ask: ({ checkpointed, settled }) => {
    return RemoteLedger.askJson(url, `progress?settled=${settled}&checkpointed=${checkpointed}`, ValidatorReport)
  }
})

/** Returns a report with `time` milliseconds added to its oldest block's wait. */
const agedBy = (report: ValidatorReport, time: number): ValidatorReport => ({
  ...report,
  oldest: report.oldest && { ...report.oldest, waited: report.oldest.waited + time }
})

export class Informants {
  readonly #own: Validator | undefined
  /** The remote validators, by their URLs. */
  #remote: ReadonlyMap<string, Validator> = new Map()
  #tip: string | undefined
  readonly #reports = new Map<Validator, { readonly report: ValidatorReport; readonly at: number }>()
  #nextMadeAt: number | undefined

  /**
   * Creates the client.
   *
   * @param own a validator's own report. With it, no other validator is queried
   */
  constructor(own?: AskReport) {
    this.#own = own && { name: "this validator", ask: own }
  }

  /**
   * Fetches all validators' reports on the unsettled blocks, and with a sequencer, how long its next block has waited.
   */
  readonly ask = Effect.fnUntraced(function*(
    this: Informants,
    l1State: WatchedState,
    { ledger, source, validators: listed = [] }: JoinFile
  ): Asking<Pick<Told, "ledgerWait" | "silentLedger" | "validators">> {
    if (l1State.tipHash !== this.#tip) {
      this.#tip = l1State.tipHash
      this.#reports.clear()
      this.#nextMadeAt = undefined
    }
    const question = { settled: l1State.tip, checkpointed: l1State.head.number }
    const asking = (validator: Validator) => this.#askValidator(validator, question)
    this.#remote = new Map(listed.map(({ url }) => [url, this.#remote.get(url) ?? remote(url)]))
    const asked = this.#own === undefined ? this.#remote.values() : [this.#own]
    const validators = yield* Effect.forEach(asked, asking, { concurrency: "unbounded" })
    if (source !== undefined || ledger === undefined) return { validators }
    const answers = yield* this.#askLedger(l1State, ledger.url)
    const silentLedger = answers ? undefined : urlsOf(ledger.url).map((url) => new URL(url).host).join(" and ")
    const waited = this.#nextMadeAt && Math.max((yield* Clock.currentTimeMillis) - this.#nextMadeAt, 1)
    return { validators, silentLedger, ledgerWait: waited ?? (answers ? 0 : undefined) }
  })

  /** Fetches one validator's report within 5 seconds. Without an answer, returns its last report, aged, as silent. */
  readonly #askValidator = Effect.fnUntraced(function*(
    this: Informants,
    validator: Validator,
    question: ReportQuestion
  ): Asking<Informant> {
    const answer = yield* Effect.result(Effect.timeout(validator.ask(question), "5 seconds"))
    const now = yield* Clock.currentTimeMillis
    const report = Result.getOrUndefined(answer)
    const kept = this.#reports.get(validator)
    const earlier = kept && agedBy(kept.report, now - kept.at)
    const isSilent = Result.isFailure(answer)
    if (report === undefined) return { name: validator.name, report: earlier, isSilent }
    // A validator that has lost its folder knows less than it reported before.
    const oldest = report.isBlind ? report.oldest ?? earlier?.oldest ?? null : report.oldest
    this.#reports.set(validator, { report: { ...report, oldest }, at: now })
    return { name: validator.name, report: { ...report, oldest }, isSilent }
  })

  /**
   * Returns whether the ledger answers. A sequencer's block is final when it is made, and the ledger's stream stays
   * silent while there is no such block.
   */
  readonly #askLedger = Effect.fnUntraced(
    function*(this: Informants, { tip }: WatchedState, url: string): Asking<boolean> {
      const { blocks, genesis } = yield* RemoteLedger.make(url)
      if (!(yield* Effect.isSuccess(Effect.timeout(genesis, "5 seconds")))) return false
      if (this.#nextMadeAt !== undefined) return true
      const first = Effect.timeoutOption(Stream.runHead(blocks(BlockNumber.make(tip + 1))), "1500 millis")
      const answer = yield* Effect.option(first)
      const next = Option.flatten(Option.flatten(answer))
      if (Option.isSome(next)) this.#nextMadeAt = millis(next.value.timestamp)
      return Option.isSome(answer)
    }
  )
}
