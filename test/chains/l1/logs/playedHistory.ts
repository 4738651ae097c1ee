/**
 * A rollup's history on the STAND-IN for L1, providers with faults in front of it, and the product's readers behind
 * them.
 */
import { Context, Effect, Layer, Logger, Stream } from "effect"
import { inVirtualTime } from "../../../../bench/requests/VirtualRollup.ts"
import { L1 } from "../../../../src/chains/l1/L1.ts"
import { ProviderOf } from "../../../../src/chains/l1/providers/HttpProvider.ts"
import { ProviderError } from "../../../../src/chains/l1/providers/Provider.ts"
import { blocksOf, readsState } from "../../../../src/chains/l1/providers/Replies.ts"
import { keylessAccount, layerL1 } from "../../../../src/chains/l1/view/ViewLayer.ts"
import { Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import { eventsAfter } from "../../../../src/prover/public/History.ts"
import { makeHistory } from "../../../../src/prover/roles/auditor/HistoryPages.ts"
import { account, answersOf, contracts, genesisLog, logOf, rival, updateLog, word } from "./standInL1.ts"

export const deployment = { ...contracts, chainId: 1, block: 5, proofSystems: {} }

export const creditLog = (amount, to = account) =>
  logOf("Credited", contracts.vault, { number: 1, account: to, amount })

export class PlayedChain {
  blocks = []
  stateUpdate = contracts.stateUpdate
  #made = 0

  constructor() {
    this.grow(deployment.block)
    this.add([genesisLog(contracts.registry)])
  }

  get head() {
    return this.blocks.length - 1
  }

  hashAt = (number) => this.blocks[number].hash
  timeOf = (number) => 1_800_000_000 + 12 * number
  logsOf = (number) => this.blocks[number].logs
  stateAt = (number) => this.blocks[number]

  add(logs = [], changes = {}) {
    const { credit = 0, tip = 0 } = this.blocks.at(-1) ?? {}
    this.blocks.push({ hash: word(++this.#made), number: this.blocks.length, logs, credit, tip, ...changes })
    return this.head
  }

  grow(blocks) {
    for (let i = 0; i < blocks; i++) this.add()
  }

  /** Settles four blocks, and credits the account and a rival. */
  settle(earned = 7) {
    const { credit, tip } = this.blocks.at(-1)
    const logs = [
      updateLog(this.stateUpdate, tip, tip + 4),
      creditLog(3, rival),
      ...earned > 0 ? [creditLog(earned)] : []
    ]
    return this.add(logs, { tip: tip + 4, credit: credit + earned, settled: tip + 4, earned })
  }

  upgrade(successor) {
    const predecessor = this.stateUpdate
    this.stateUpdate = successor
    return this.add([logOf("SuccessorInstalled", contracts.registry, { predecessor, successor })])
  }

  credit(earned) {
    return this.add([creditLog(earned)], { credit: this.blocks.at(-1).credit + earned, earned })
  }

  claim() {
    const { credit: amount } = this.blocks.at(-1)
    return this.add(amount === 0 ? [] : [logOf("Claimed", contracts.vault, { account, amount })], { credit: 0 })
  }

  /** So many updates, each after a pause. */
  run(updates, pause = 106) {
    return Array.from({ length: updates }, () => (this.grow(pause), this.settle()))
  }

  /** What a stream must tell as final, from a block on. */
  truthFrom(first) {
    return this.blocks.slice(first, this.head - 79).flatMap(({ earned, number, settled }) => [
      ...settled ? [`${number}: settled ${settled}`] : [],
      ...earned ? [`${number}: earned ${earned}`] : []
    ])
  }
}

export const finalIn = (events) =>
  events.filter(({ status }) => status === "final")
    .map(({ earned, l1Block, lastBlock }) =>
      `${l1Block}: ${earned === undefined ? `settled ${lastBlock}` : `earned ${earned}`}`
    )

const refuse = (reason, code = -32_000) => Effect.fail(new ProviderError({ reason, code }))

/**
 * A provider of a chain. Its faults may change at any time:
 * - `states`, `logs`: for how many blocks it keeps them. With `isSilent`, it answers for pruned logs without an error
 * - `width`: the most blocks of a request
 * - `lag`: how many of the newest blocks it lacks, in each request
 * - `refusal`: the words with which it refuses a request for logs, if it does
 * - `shows`: the logs that it shows of a block, in its answer to a request
 */
export const providerOf = (chain, faults = {}) => (request) =>
  Effect.suspend(() => {
    const {
      isSilent,
      lag = () => 0,
      logs = Infinity,
      refusal,
      shows = (own) => own,
      states = Infinity,
      width = Infinity
    } = faults
    const head = chain.head - lag()
    const answers = answersOf(Object.create(chain, { head: { value: head } }), { stateUpdate: chain.stateUpdate })
    const { method, params = [] } = request
    const { from = head, to = head } = blocksOf(request) ?? {}
    if (readsState(request) && from > head) return refuse("header not found")
    if (readsState(request) && from <= head - states) return refuse("missing trie node")
    if (method !== "eth_getLogs") return Effect.succeed(answers[method](...params))
    const [filter] = params
    const words = refusal?.(from, to, filter)
    if (words !== undefined) return refuse(words)
    if (to - from >= width) return refuse("the block range is too wide")
    if (to > head && !isSilent) return refuse("invalid block range params")
    const oldest = head - logs
    if (from < oldest && !isSilent) return refuse("pruned history unavailable", 4_444)
    if (from < oldest && filter.address === undefined) return Effect.succeed([])
    const shown = (number) => number < oldest ? [] : shows(chain.logsOf(number), number, request)
    return Effect.succeed(answers.eth_getLogs(filter, shown))
  })

/** Runs a story in virtual time. It gets the contracts for commands, and a way to read the stream of settlements. */
export const behind = (chain, faults, story, seed = "history") =>
  inVirtualTime({ seed, start: 1_800_000_000_000, logs: Logger.layer([]) }, () => {
    const providers = faults.map((each, index) => ({ name: `p${index}`, request: providerOf(chain, each) }))
    const rollup = { deployment, url: providers.map(({ name }) => `http://${name}`).join() }
    const head = () => ({ block: { number: chain.head, hash: chain.hashAt(chain.head), timestamp: 0n } })
    const heads = { present: Effect.sync(head), changes: Stream.map(Stream.tick("12 seconds"), head) }

    /** Starts a reader, and returns what it has heard after some time. */
    const listen = Effect.fnUntraced(function*(cursor, time = "5 minutes", meanwhile = () => Effect.void) {
      const services = yield* Layer.build(
        Layer.provideMerge(layerL1(rollup, keylessAccount(account)), Layer.fresh(Alarms.layer))
      )
      const heard = { events: [], alarms: [], error: undefined }
      const noting = (all) => Effect.sync(() => heard.alarms = all.map(({ message }) => message))
      yield* Effect.forkScoped(Stream.runForEach(Context.get(services, Alarms).changes, noting))
      yield* Stream.unwrap(
        Effect.map(makeHistory(Context.get(services, L1), heads), (read) => eventsAfter(read, cursor))
      ).pipe(
        Stream.runForEach((event) => Effect.sync(() => heard.events.push(event))),
        Effect.catchCause((cause) =>
          Effect.sync(() => heard.error ??= cause.reasons.find(({ _tag }) => _tag !== "Interrupt"))
        ),
        Effect.provideContext(services),
        Effect.forkScoped
      )
      yield* meanwhile(heard)
      yield* Effect.sleep(time)
      const error = heard.error && (heard.error.error?._tag ?? `${heard.error.defect}`)
      return { ...heard, error, cursor: heard.events.at(-1)?.cursor ?? cursor }
    }, Effect.scoped)

    return Effect.provideService(
      Effect.gen(() => story({ listen, rollup })),
      ProviderOf,
      (url) => providers[url.at(-1)]
    )
  })
