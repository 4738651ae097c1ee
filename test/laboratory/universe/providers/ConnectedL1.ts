/**
 * The L1 port over the product's connection to a list of providers. It takes the place of
 * `chains/l1/ViemL1.ts`, which needs promises and an EVM, and sends each request the same way: to one
 * provider or, if it is about money, to all.
 */
import { Effect, Option } from "effect"
import { numberToHex } from "viem/utils"
import { aloneOrAll, skipOversizedBlocks } from "../../../../src/chains/l1/logs/OversizedBlocks.ts"
import { toHex32 } from "../../../../src/domain/Hash.ts"
import {
  CallRefused,
  type L1,
  type L1Block,
  L1Unavailable,
  mapRequests,
  TransactionRefused
} from "../../../../src/chains/l1/L1.ts"
import type { Connection } from "../../../../src/chains/l1/providers/Connection.ts"
import {
  type RpcRequestFn,
  type L1Refuses,
  ProviderError,
  type Unanswered
} from "../../../../src/chains/l1/providers/Provider.ts"
import type { BlockJson, LogJson, ModelQuestion, ReceiptJson } from "./ModelClient.ts"

type Port = L1["Service"]

const toBlock = ({ hash, number, parentHash, timestamp }: BlockJson): L1Block => ({
  number: Number(number),
  hash,
  parentHash,
  timestamp: BigInt(timestamp)
})

/** The model's failure as a client would report it. */
const toProviderError = (error: unknown): ProviderError =>
  error instanceof CallRefused
    ? new ProviderError({ reason: "execution reverted", code: 3, data: error.error })
    : new ProviderError({ reason: (error as TransactionRefused | L1Unavailable).reason, code: -32_000 })

const unavailable = (operation: string, { _tag, mayPass, message, tooLarge }: L1Refuses | Unanswered): L1Unavailable =>
  new L1Unavailable({ operation, reason: message, historyMissing: _tag === "HistoryMissing", tooLarge, mayPass })

const request = <A>(
  ask: RpcRequestFn,
  method: string,
  ...params: ReadonlyArray<unknown>
): Effect.Effect<A, L1Unavailable> =>
  Effect.mapError(
    ask({ method, params }) as Effect.Effect<A, L1Refuses | Unanswered>,
    (error) => unavailable(method, error)
  )

const question = <A>(answer: Effect.Effect<A, unknown>, toJson: (answer: A) => unknown): ModelQuestion => ({
  answer: Effect.mapBoth(answer, { onSuccess: toJson, onFailure: toProviderError })
})

/** Stands in for the ABI. It gives each value a word, and equal values the same one. */
export class Words {
  readonly #words = new Map<string, string>()
  readonly #values = new Map<string, unknown>()

  readonly encode = (value: unknown): string => {
    const text = JSON.stringify([value], (_, each) => typeof each === "bigint" ? `${each}n` : each)
    const word = this.#words.get(text) ?? toHex32(BigInt(this.#words.size))
    this.#words.set(text, word)
    this.#values.set(word, value)
    return word
  }

  /** Makes a call, as of a block. */
  call<A>(ask: RpcRequestFn, answer: Effect.Effect<A, unknown>, block = "latest"): Effect.Effect<A, L1Unavailable> {
    const word = request<string>(ask, "eth_call", question(answer, this.encode), block)
    return Effect.map(word, (word) => this.#values.get(word) as A)
  }
}

export const quantity = (
  ask: RpcRequestFn,
  method: string,
  answer: Effect.Effect<number | bigint, unknown>,
  block = "latest"
) => Effect.map(request<string>(ask, method, question(answer, numberToHex), block), BigInt)

export const estimate = (
  ask: RpcRequestFn,
  gas: Effect.Effect<bigint, unknown>
): Effect.Effect<bigint, CallRefused | L1Unavailable> =>
  Effect.mapBoth(ask({ method: "eth_estimateGas", params: [question(gas, numberToHex), "latest"] }), {
    onSuccess: (answer) => BigInt(String(answer)),
    onFailure: (error) =>
      error._tag === "L1Refuses"
        ? new CallRefused({ error: String(error.data) })
        : unavailable("eth_estimateGas", error)
  })

const reading = ({ any }: Connection): Pick<Port, "latest" | "block" | "events"> => ({
  latest: Effect.map(request<BlockJson>(any, "eth_getBlockByNumber", "latest", false), toBlock),
  block: (number) =>
    request<BlockJson | null>(any, "eth_getBlockByNumber", numberToHex(number), false).pipe(
      Effect.map((block) => Option.map(Option.fromNullOr(block), toBlock))
    ),
  events: (from, to, kinds) =>
    request<Array<LogJson>>(any, "eth_getLogs", { fromBlock: numberToHex(from), toBlock: numberToHex(to), kinds }).pipe(
      Effect.map((logs) => logs.map(({ event }) => event))
    )
})

const sending = (model: Port, { all, any }: Connection) => {
  const knows: Port["knows"] = (hash) =>
    request(any, "eth_getTransactionByHash", question(model.knows(hash), (known) => known ? { hash } : null)).pipe(
      Effect.map((transaction) => transaction !== null)
    )
  return {
    nextNonce: Effect.map(quantity(all, "eth_getTransactionCount", model.nextNonce), Number),
    pendingNonce: Effect.map(quantity(any, "eth_getTransactionCount", model.pendingNonce, "pending"), Number),
    // The model's L1 includes a pending transaction even if the account was emptied meanwhile.
    balance: quantity(all, "eth_getBalance", Effect.map(model.balance, (wei) => wei < 0n ? 0n : wei)),
    dryRun: (call) => estimate(any, model.dryRun(call)),
    dryRunSigned: (transaction) => estimate(any, model.dryRunSigned(transaction)),
    knows,
    send: (signed) =>
      any({ method: "eth_sendRawTransaction", params: [question(model.send(signed), () => signed.hash)] }).pipe(
        Effect.asVoid,
        Effect.catch(Effect.fnUntraced(function*(error) {
          if (error._tag !== "L1Refuses") return yield* unavailable("eth_sendRawTransaction", error)
          if (!(yield* knows(signed.hash))) return yield* new TransactionRefused({ reason: error.reason })
        }))
      ),
    receipt: (hash) =>
      Effect.map(
        request<ReceiptJson>(all, "eth_getTransactionReceipt", hash),
        (receipt) =>
          Option.map(Option.fromNullOr(receipt), ({ blockNumber, effectiveGasPrice, gasUsed, status }) => ({
            block: Number(blockNumber),
            succeeded: status === "0x1",
            gasUsed: BigInt(gasUsed),
            cost: BigInt(gasUsed) * BigInt(effectiveGasPrice)
          }))
      )
  } satisfies Partial<Port>
}

/** @param model the model's port, over a chain that follows `ClientBlocks` */
export const connectedL1 = (model: Port, connection: Connection): Port => {
  const { all, any } = connection
  const words = new Words()
  const events = skipOversizedBlocks(reading(connection))
  const allOrOne: RpcRequestFn = (asked) => Effect.catchTag(all(asked), "SecondProviderMissing", () => any(asked))
  /** Like `viem/StateUpdate.ts`, it asks once for each state update's rules and parameters. */
  const known = new WeakSet<object>()
  const once = <A extends object>(answer: Effect.Effect<A, L1Unavailable>): Effect.Effect<A, L1Unavailable> =>
    Effect.flatMap(answer, (value) => {
      if (known.has(value)) return Effect.succeed(value)
      return Effect.tap(words.call(any, answer), () => Effect.sync(() => known.add(value)))
    })
  return {
    ...mapRequests(model, (_, answer) => words.call(any, answer)),
    deployedRules: once(model.deployedRules!),
    deployedParameters: (...which) => once(model.deployedParameters!(...which)),
    ...reading(connection),
    events,
    eventsOfEach: connection.each.map((one) => aloneOrAll(reading({ any: one }).events, events)),
    ...sending(model, connection),
    stateAt: (block) => words.call(all, model.stateAt!(block), numberToHex(block.number)),
    recordsAt: (block, ids) => words.call(all, model.recordsAt!(block, ids), numberToHex(block.number)),
    creditOf: (account) => words.call(all, model.creditOf(account)),
    factsAt: ({ number }, question) => {
      // A client answers for its own block with this number, which may be of another fork.
      const facts = Effect.flatMap(model.latest, (block) => model.factsAt!(block, question))
      return words.call(allOrOne, facts, numberToHex(number))
    },
    generationAt: (block) => words.call(all, model.generationAt!(block), numberToHex(block)),
    logProviders: connection.logProviders
  }
}
