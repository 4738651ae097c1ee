/**
 * Gathers from L1 what a summary needs: five requests for a new block, or six with booked runs, and one more for a new
 * checkpoint.
 */
import { Clock, Effect, Option, Schema } from "effect"
import type { PublicClient } from "viem"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { validatorsAt } from "../../chains/l1/contracts/Getters.ts"
import { readParameters } from "../../chains/l1/contracts/UpgradableParameters.ts"
import { L1Unavailable } from "../../chains/l1/L1.ts"
import type { LogSource } from "../../chains/l1/logs/LogRetention.ts"
import { makeActiveContractTracker } from "../../chains/l1/upgrades/ActiveContract.ts"
import { Amount, ask } from "../../chains/l1/viem/Clients.ts"
import { makeReading, paymentsBy } from "../../chains/l1/viem/Reading.ts"
import { isDevelopmentChain } from "../../domain/DevelopmentChain.ts"
import { type Address, Bytes32, toAddress } from "../../domain/Hash.ts"
import type { BlockRange } from "../../domain/outbox/EarningsQuorum.ts"
import { spanText } from "../../domain/SpanText.ts"
import { Attempts } from "../../platform/telemetry/Retry.ts"
import { only } from "./WindowActivity.ts"
import { withDeposits } from "./Deposits.ts"
import { advanceWithoutGap, emptyWindow, type EventWindow } from "./EventWindow.ts"
import { type PayerEvidence, possiblePayers, currentPayer } from "./CurrentPayer.ts"
import { lastRedundantProofAt } from "./Redundancy.ts"
import { SuccessorWatch } from "./SuccessorWatch.ts"
import { millis, readWatchedState, type WatchedState } from "./WatchedState.ts"
import type { GasSample, Reading } from "./Summary.ts"

const Head = Schema.Struct({ number: Amount, hash: Bytes32, timestamp: Amount, baseFeePerGas: Schema.NullOr(Amount) })
type Head = typeof Head.Type

const decodeHead = Schema.decodeUnknownSync(Head)
const decodeTime = Schema.decodeUnknownSync(Schema.Struct({ timestamp: Amount }))
const decodeGas = Schema.decodeUnknownSync(Schema.Struct({ gasUsed: Amount, effectiveGasPrice: Amount }))

/**
 * The maximum age of L1's newest block, in milliseconds. A frozen provider would show a healthy rollup for ever. The
 * limit leaves room for a wrong clock.
 */
const maxHeadAge = 15 * 60_000

const maxSamples = 1_000

interface Registration extends GasSample {
  readonly hash: string
  readonly sender: Address
}

export interface ReaderOptions {
  readonly payer: () => Pick<PayerEvidence, "isOwn" | "named">
  /** `join.json` as it is now. */
  readonly stated: () => JoinFile
  readonly readsValidators: boolean
  /** Each provider alone, for logs in which the reader finds a gap. */
  readonly eachProvider?: ReadonlyArray<PublicClient>
}

export class Reader {
  readonly #client: PublicClient
  readonly #join: JoinFile
  readonly #logs: ReadonlyArray<LogSource>
  readonly #options: ReaderOptions
  readonly #successor: SuccessorWatch
  readonly #logReads = new Attempts<L1Unavailable>({ what: "read the events for the estimates" })
  #window: EventWindow = emptyWindow
  #registrations: ReadonlyArray<Registration> = []
  #payers: ReadonlyArray<Address> = []
  #last: Reading & { readonly hash: Bytes32 } | undefined

  constructor(client: PublicClient, join: JoinFile, options: ReaderOptions) {
    const emitters = [join.registry, join.vault]
    this.#client = client
    this.#join = join
    const reading = makeReading(client, makeActiveContractTracker(client, join, ask), emitters, options.eachProvider)
    const payments = (range: BlockRange) => paymentsBy(client, join.vault, this.#knownPayers(), range)
    this.#logs = [reading.events, ...reading.eventsOfEach ?? []].map((events) => {
      return { events: withDeposits({ events, payments }), deployedAt: join.block }
    })
    this.#options = options
    this.#successor = new SuccessorWatch(client, options.stated)
  }

  /**
   * Reads the rollup's state, events and paying account at L1's newest block. Reuses the state if that block is
   * unchanged.
   */
  readonly read: Effect.Effect<Reading, L1Unavailable> = Effect.gen({ self: this }, function*() {
    const head = yield* ask("eth_getBlockByNumber", async () => decodeHead(await this.#client.getBlock()))
    const l1 = { block: Number(head.number), time: yield* this.#timeAt(head), baseFeeWei: head.baseFeePerGas ?? 0n }
    const last = this.#last
    const isKnown = last?.hash === head.hash
    const l1State = isKnown ? last.l1State : yield* this.#l1StateAt(head)
    if (!isKnown || this.#logReads.areFailing) yield* this.#readEvents(l1.block, l1State)
    yield* Effect.ignore(this.#sampleGas)
    return this.#last = {
      hash: head.hash,
      l1,
      headTime: millis(head.timestamp),
      l1State,
      objections: isKnown ? last.objections : yield* ask("eth_call", () => this.#successor.read(l1State, head.number)),
      parameters: yield* this.#parametersAt(l1State),
      validatorKeys: yield* this.#validatorsAt(l1State, head),
      events: this.#window.events,
      eventsUntil: this.#logReads.areFailing ? last?.eventsUntil ?? 0 : l1.time,
      lastRedundantProofAt: lastRedundantProofAt(this.#window.events, last?.lastRedundantProofAt),
      account: yield* ask("eth_getBalance", () => this.#readAccount()),
      samples: this.#registrations
    }
  })

  /**
   * Returns L1's time. A development chain may make blocks only for transactions, so its pending block gives the time.
   */
  #timeAt(head: Head): Effect.Effect<number, L1Unavailable> {
    const madeAt = millis(head.timestamp)
    const operation = "eth_getBlockByNumber"
    if (isDevelopmentChain(this.#join.chainId)) {
      return ask(operation, async () => decodeTime(await this.#client.getBlock({ blockTag: "pending" }))).pipe(
        Effect.match({ onFailure: () => madeAt, onSuccess: ({ timestamp }) => Math.max(madeAt, millis(timestamp)) })
      )
    }
    return Effect.flatMap(Clock.currentTimeMillis, (now) => {
      if (now - madeAt <= maxHeadAge) return Effect.succeed(madeAt)
      const reason = `its newest block is ${spanText(now - madeAt)} old: the provider is behind, or this clock is wrong`
      return Effect.fail(new L1Unavailable({ operation, reason }))
    })
  }

  /** Reads the contracts' state at an L1 block. The error says so if the registry has no code there. */
  #l1StateAt({ number }: Head): Effect.Effect<WatchedState, L1Unavailable> {
    const address = this.#join.registry
    const reason = `it has no contract at ${address}: join.json is of another deployment, or the provider is syncing`
    const code = Effect.option(ask("eth_getCode", () => this.#client.getCode({ address })))
    const explain = (error: L1Unavailable): Effect.Effect<never, L1Unavailable> =>
      Effect.flatMap(code, (found) => {
        const isMissing = Option.isSome(found) && found.value === undefined
        return Effect.fail(isMissing ? new L1Unavailable({ operation: error.operation, reason }) : error)
      })
    return Effect.catch(ask("eth_call", () => readWatchedState(this.#client, this.#join, number)), explain)
  }

  /**
   * Reads the parameters, once for each `StateUpdate` contract. Returns undefined until a successor has been proposed.
   * While a successor is pending, the file may already be the successor's.
   */
  #parametersAt({ stateUpdate, successor }: WatchedState): Effect.Effect<Reading["parameters"], L1Unavailable> {
    const { rollup, stateUpdate: first, vault } = this.#join
    const last = this.#last
    if (last?.l1State.stateUpdate === stateUpdate && last.parameters) return Effect.succeed(last.parameters)
    if (stateUpdate === first && successor === null) return Effect.undefined
    return ask("eth_call", () => readParameters(this.#client, { stateUpdate, vault }, rollup.parameters))
  }

  /**
   * Returns L1's validator keys, read once for each epoch. Undefined unless `readsValidators` is set, and this version
   * knows their scheme.
   */
  #validatorsAt(
    { epoch, unknownScheme }: WatchedState,
    { number }: Head
  ): Effect.Effect<Reading["validatorKeys"], L1Unavailable> {
    if (!this.#options.readsValidators || unknownScheme !== null) return Effect.undefined
    if (this.#last?.l1State.epoch === epoch) return Effect.succeed(this.#last.validatorKeys)
    return ask("eth_call", async () => (await validatorsAt(this.#client, number, this.#join)).publicKeys)
  }

  /**
   * Advances the window of events. The deadlines need none, so a provider that refuses logs does not fail the reading.
   */
  #readEvents(block: number, { tip: number, tipHash: hash }: WatchedState): Effect.Effect<void> {
    return Effect.matchEffect(advanceWithoutGap(this.#logs, this.#window, { block, tip: { number, hash } }), {
      onFailure: this.#logReads.failed,
      onSuccess: (window) => {
        this.#window = window
        return this.#logReads.ended
      }
    })
  }

  /** Fetches the receipt of the newest checkpoint's registration, and keeps its gas cost and sender as a sample. */
  readonly #sampleGas: Effect.Effect<void, L1Unavailable> = ask("eth_getTransactionReceipt", async () => {
    const newest = only(this.#window.events, "CheckpointRegistered").at(-1)
    if (newest === undefined || newest.checkpoint.id === this.#join.genesis) return
    const hash = newest.at.transaction
    if (hash === this.#registrations.at(-1)?.hash) return
    const receipt = await this.#client.getTransactionReceipt({ hash })
    const registration = { ...decodeGas(receipt), hash, sender: toAddress(receipt.from) }
    this.#registrations = [...this.#registrations.slice(1 - maxSamples), registration]
  })

  /** Returns the accounts that may pay. The newest poster may be a new paying account. */
  #knownPayers(): ReadonlyArray<Address> {
    const accounts = [this.#options.payer().named, ...this.#payers, this.#registrations.at(-1)?.sender]
    return [...new Set(accounts.filter((account) => account !== undefined))]
  }

  /** Finds the account that pays for the rollup among the possible payers, and returns it with its balance. */
  async #readAccount(): Promise<Reading["account"]> {
    const stated = this.#options.payer()
    const posters = this.#registrations.map(({ sender }) => sender)
    this.#payers = possiblePayers({ ...stated, posters, events: this.#window.events, before: this.#payers })
    const accounts = this.#payers.map(async (address) => {
      return { address, balance: Amount.make(await this.#client.getBalance({ address })) }
    })
    return currentPayer(await Promise.all(accounts), stated.named)
  }
}
