/**
 * An L1 provider that has the faults of a plan, and is honest between them.
 */
import { Effect, Random } from "effect"
import { numberToHex } from "viem/utils"
import { type Provider, ProviderError, type RpcRequest } from "../../../../src/chains/l1/providers/Provider.ts"
import { blocksOf } from "../../../../src/chains/l1/providers/Replies.ts"
import type { ModelBlock, ModelChain } from "../../../../src/laboratory/ModelChain.ts"
import type { Journal } from "../Journal.ts"
import { type FaultOf, isActive, type ProviderFault } from "../Plan.ts"
import { inventedEvent } from "./InventedEvents.ts"
import { answerRequest, logJson, type RpcAnswer } from "./ModelClient.ts"

type Blocks = ReadonlyArray<ModelBlock>

/** One request, and what decides its fate. */
interface Asked {
  readonly request: RpcRequest
  /** The honest answer. */
  readonly answer: RpcAnswer
  /** A random number from 0 to 1. */
  readonly luck: number
  /** How many blocks the oldest one that the request names is behind the newest. */
  readonly age: number
  /** The provider's blocks, and the fault. */
  readonly blocks: Blocks
  readonly fault: FaultOf<"Provider">
}

/** Pruned providers keep so many blocks. */
const keptBlocks = 128

const refusal = (fields: ConstructorParameters<typeof ProviderError>[0]): RpcAnswer => {
  return Effect.fail(new ProviderError(fields))
}

const only = (methods: ReadonlyArray<string>, fault: (asked: Asked) => RpcAnswer) => (asked: Asked) =>
  methods.includes(asked.request.method) ? fault(asked) : asked.answer

const tooManyRequests = refusal({ reason: "too many requests", status: 429, code: -32_005 })
const badGateway = refusal({ reason: "HTTP status 502", status: 502 })

const logs = ["eth_getLogs"]
const calls = ["eth_call", "eth_estimateGas"]
const money = ["eth_getBalance", "eth_getTransactionCount"]

/** Adds an event to every tenth block. Final blocks get them too, so a program that starts meanwhile reads some. */
const withInventions = ({ answer, blocks, fault, request }: Asked): RpcAnswer => {
  const { from, to } = blocksOf(request)!
  const invented = blocks.slice(from, to + 1)
    .filter(({ number }) => number % 10 === 5)
    .map((block) => logJson(inventedEvent(fault.event!, block, blocks)))
  return Effect.map(
    answer,
    (all) => [...all, ...invented].toSorted((a, b) => Number(a.blockNumber) - Number(b.blockNumber))
  )
}

/** The faults that change answers. The others change which blocks the provider has. */
const answers: Readonly<Partial<Record<ProviderFault, (asked: Asked) => RpcAnswer>>> = {
  unreachable: () => refusal({ reason: "it cannot be reached (ECONNREFUSED)" }),
  hangs: () => Effect.never,
  quotaSpent: () => refusal({ reason: "the plan's monthly limit is reached", status: 403, code: -32_600 }),
  rateLimited: ({ answer, luck }) => luck < 0.3 ? tooManyRequests : answer,
  webPage: () => Effect.succeed("<html>Maintenance</html>"),
  refusesLogs: only(logs, () => refusal({ reason: "the method is not allowed", code: -32_601 })),
  refusesCalls: only(calls, () => refusal({ reason: "internal error", code: -32_603 })),
  losesAnswers: ({ answer, luck }) => luck < 0.3 ? Effect.andThen(Effect.ignore(answer), badGateway) : answer,
  dropsTransactions: only(["eth_sendRawTransaction"], () => Effect.succeed("0x00")),
  omitsLogs: only(logs, ({ age, answer, luck }) => age < 4 && luck < 0.5 ? Effect.succeed([]) : answer),
  hidesLogs: only(
    logs,
    ({ answer, fault }) =>
      Effect.map(answer, (all) => all.filter(({ event }) => fault.event !== undefined && event._tag !== fault.event))
  ),
  inventsLogs: only(logs, withInventions),
  prunedLogs: only(
    logs,
    ({ age, answer }) => age > keptBlocks ? refusal({ reason: "pruned history unavailable", code: 4_444 }) : answer
  ),
  prunedState: only(
    [...calls, ...money],
    ({ age, answer }) => age > keptBlocks ? refusal({ reason: "missing trie node", code: -32_000 }) : answer
  ),
  liesAboutMoney: only(money, ({ answer }) => Effect.map(answer, (truth) => numberToHex(BigInt(String(truth)) + 1n)))
}

export class FaultyProvider implements Provider {
  readonly name: string
  readonly #journal: Journal
  readonly #chain: ModelChain["Service"]
  readonly #faults: ReadonlyArray<FaultOf<"Provider">>
  /** The blocks that it had when it froze, which a reorganisation does not change. */
  readonly #frozen = new Map<FaultOf<"Provider">, Blocks>()

  /** @param place its place in the list of the party that has these faults */
  constructor(
    journal: Journal,
    chain: ModelChain["Service"],
    faults: ReadonlyArray<FaultOf<"Provider">>,
    place: number
  ) {
    this.name = `provider-${place}`
    this.#journal = journal
    this.#chain = chain
    this.#faults = faults.filter((fault) => fault.providers.includes(place))
  }

  readonly request = (request: RpcRequest): RpcAnswer =>
    Effect.gen({ self: this }, function*() {
      const luck = yield* Random.next
      // Blocks may come between two requests, as they do in real time.
      yield* Effect.sleep(yield* Random.nextIntBetween(10, 150))
      const active = this.#faults.filter((fault) => isActive(fault, this.#journal.now))
      const blocks = active.reduce((had, fault) => this.#blocksDuring(fault, had, luck), yield* this.#chain.blocks)
      const age = blocks.length - 1 - (blocksOf(request)?.from ?? Infinity)
      return yield* active.reduce(
        (answer, fault) => answers[fault.how]?.({ request, answer, luck, age, blocks, fault }) ?? answer,
        Effect.suspend(() => answerRequest(this.#chain, blocks, request))
      )
    })

  #blocksDuring(fault: FaultOf<"Provider">, blocks: Blocks, luck: number): Blocks {
    switch (fault.how) {
      case "frozen":
        if (!this.#frozen.has(fault)) this.#frozen.set(fault, blocks)
        return this.#frozen.get(fault)!
      case "syncing":
        return blocks.slice(0, 1 + Math.floor(blocks.length * (this.#journal.now - fault.at) / fault.lasts))
      case "loadBalanced":
        // The request reaches one of three clients, which are up to two blocks apart.
        return blocks.slice(0, Math.max(blocks.length - Math.floor(3 * luck), 1))
      default:
        return blocks
    }
  }
}
