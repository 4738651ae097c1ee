/** The rules for several providers, on a model of a chain in virtual time. */
import { assert, describe, it } from "@effect/vitest"
import { Clock, Context, Effect, Layer, Option, Result, Stream } from "effect"
import { toHex } from "viem"
import { connect } from "../../../../src/chains/l1/providers/Connection.ts"
import { ProviderError, type RpcRequest } from "../../../../src/chains/l1/providers/Provider.ts"
import { ProvidersWatch } from "../../../../src/chains/l1/providers/ProvidersWatch.ts"
import { blocksOf, paramsOf } from "../../../../src/chains/l1/providers/Replies.ts"
import { withSlotCache } from "../../../../src/chains/l1/providers/SlotCache.ts"
import { subjectOf } from "../../../../src/domain/Condition.ts"
import { toAddress, toHex32 } from "../../../../src/domain/Hash.ts"
import { runVirtual } from "../../../../src/laboratory/VirtualTime.ts"
import { Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import { pass, virtual } from "../../../laboratory/simulation/virtual.ts"
import { type Ask, asOf, faults, positions } from "../providerFaults.ts"

const contract = toAddress(`0x${"c0".repeat(20)}`)
const hashOf = (number: number) => toHex32(BigInt(number + 1))
const height = Effect.map(Clock.currentTimeMillis, (now) => Math.floor(now / 12_000))
const placeOf = (number: number) => ({
  blockNumber: toHex(number),
  blockHash: hashOf(number),
  transactionHash: hashOf(number)
})

/**
 * A chain with a block every 12 seconds. Each block has one transaction with one log, and raises all balances and
 * nonces by one.
 */
const chain: Ask = Effect.fnUntraced(function*(request) {
  const head = yield* height
  const { from = head, to = head } = blocksOf(request) ?? {}
  switch (request.method) {
    case "eth_chainId":
      return "0x1"
    case "eth_getBlockByNumber":
      return from > head ? null : {
        number: toHex(from),
        hash: hashOf(from),
        parentHash: hashOf(from - 1),
        timestamp: toHex(12 * from),
        logsBloom: "0x01",
        transactions: [hashOf(from)]
      }
    case "eth_getLogs":
      return Array.from({ length: Math.min(to, head) - from + 1 }, (_, i) => ({
        ...placeOf(from + i),
        address: contract,
        topics: [],
        data: "0x"
      }))
    case "eth_getTransactionReceipt":
      return receiptOf(Number(paramsOf(request)[0]) - 1, head)
    case "eth_getCode":
      return from === 0 ? "0x" : "0x00"
    default:
      return request.method === "eth_sendRawTransaction" ? "0x07" : toHex(from)
  }
})
const receiptOf = (number: number, head: number) =>
  number > head ? null : { ...placeOf(number), status: "0x1", gasUsed: "0x1", effectiveGasPrice: "0x1" }

const latest = { method: "eth_getBlockByNumber", params: ["latest", false] }
const balance = { method: "eth_getBalance", params: [contract, "latest"] }
const nonce = { method: "eth_getTransactionCount", params: [contract, "latest"] }
const receipt = (block: number) => ({ method: "eth_getTransactionReceipt", params: [hashOf(block)] })
const logs = (from: number, to: number) => ({
  method: "eth_getLogs",
  params: [{ address: contract, fromBlock: toHex(from), toBlock: toHex(to) }]
})
const transaction = { method: "eth_sendRawTransaction", params: ["0x02"] }

const refuses = (reason: string, code = -32_000, status?: number) =>
  Effect.fail(new ProviderError({ reason, code, status }))
const but = (method: string, answer: Ask): Ask => (request) =>
  request.method === method ? answer(request) : chain(request)
const lagging = (blocks: number): Ask => (request) =>
  Effect.flatMap(height, (head) => asOf(chain, head - blocks)(request))

/** Providers named 1, 2 and so on. A test changes them in `asked`. */
const scene = Effect.fnUntraced(function*(...asked: Array<Ask>) {
  yield* Effect.sleep("1 hour")
  const requests = asked.map((): Array<string> => [])
  const alarms = new Map<string, string>()
  const { changes, observe } = Context.get(yield* Layer.build(Layer.fresh(Alarms.layer)), Alarms)
  const copy = Effect.map(Stream.runHead(changes), (active) => {
    alarms.clear()
    for (const { cause, message } of Option.getOrThrow(active)) alarms.set(subjectOf(cause), message)
  })
  const watch: ProvidersWatch = (...report) => Effect.andThen(observe(...report), copy)
  const providers = asked.map((_, i) => ({
    name: `${i + 1}`,
    request: (request: RpcRequest) => Effect.suspend(() => (requests[i]!.push(request.method), asked[i]!(request)))
  }))
  const connection = connect(providers, { chainId: 1, contract })
  const through = (which: "any" | "all") => (request: RpcRequest) =>
    Effect.provideService(connection[which](request), ProvidersWatch, watch)
  const counts = (method: string) => requests.map((all) => all.filter((each) => each === method).length)
  return { asked, alarms, counts, connection, any: through("any"), all: through("all") }
})
type Scene = Effect.Success<ReturnType<typeof scene>>

/** What a node asks in each slot. Returns whether it got the truth about all blocks up to `needed`. */
const round = Effect.fnUntraced(function*({ all, any }: Scene, needed: number) {
  const head = Number(((yield* any(latest)) as { number: string }).number)
  const found = (yield* any(logs(Math.max(head - 8, 0), head))) as Array<unknown>
  return head >= needed && found.length === 9 && Number(yield* all(nonce)) >= needed
}, Effect.orElseSucceed(() => false))

describe("of three providers", () => {
  for (const [name, fault] of Object.entries(faults)) {
    virtual(
      `one or two ${name}: the others answer, and the operator hears of it until it is over`,
      () =>
        Effect.forEach(
          positions.slice(0, -1),
          Effect.fnUntraced(function*(faulty) {
            const providers = yield* scene(chain, chain, chain)
            assert.isTrue(yield* round(providers, 0))
            const began = yield* Clock.currentTimeMillis
            const head = yield* height
            for (const i of faulty) providers.asked[i] = fault.of(chain, head)
            let resumedAt = Infinity
            for (let slot = 0; slot < 20; slot++) {
              yield* pass(12)
              if (yield* round(providers, head + 1)) resumedAt = Math.min(resumedAt, yield* Clock.currentTimeMillis)
            }
            assert.isAtMost(resumedAt - began, faulty.length === 1 ? 72_000 : 200_000, `at ${faulty}`)
            assert.sameMembers([...providers.alarms.keys()], faulty.map((i) => `${i + 1}`))
            for (const reason of providers.alarms.values()) assert.match(reason, fault.says)

            providers.asked.fill(chain)
            for (let slot = 0; slot < 30; slot++) yield* Effect.andThen(pass(12), round(providers, 0))
            assert.deepStrictEqual([...providers.alarms], [])
          })
        )
    )
  }
})

describe("a read", () => {
  virtual(
    "goes to the first provider, which is asked less and less often while it fails",
    () =>
      Effect.gen(function*() {
        const { any, asked, counts } = yield* scene(chain, chain)
        yield* any(balance)
        assert.deepStrictEqual(counts("eth_getBalance"), [1, 0])
        asked[0] = but("eth_getBalance", () => refuses("Service Unavailable", -32_603, 503))
        for (let second = 0; second < 600; second++) yield* Effect.andThen(pass(1), any(balance))
        assert.isAtMost(counts("eth_getBalance")[0]!, 12)
        yield* any(nonce)
        assert.deepStrictEqual(counts("eth_getTransactionCount"), [1, 0], "other kinds of request still go to it")
      })
  )

  virtual("that only the first provider gets again leaves no alarm on the second", () =>
    Effect.gen(function*() {
      const estimate = { method: "eth_estimateGas", params: [{ to: contract }, "pending"] }
      const stateless = but(estimate.method, () => refuses("missing trie node"))
      const { alarms, any, asked } = yield* scene(stateless, stateless)
      const slots = (count) => Effect.repeat(Effect.andThen(pass(12), Effect.ignore(any(estimate))), { times: count })
      yield* slots(8)
      assert.sameMembers([...alarms.keys()], ["1", "2"])
      asked.fill(chain)
      yield* slots(25)
      assert.deepStrictEqual([...alarms], [])
    }))

  virtual("ends with a revert, but not with another error of a call", () =>
    Effect.gen(function*() {
      const call = { method: "eth_call", params: [{ to: contract }, "latest"] }
      const result = but("eth_call", () => Effect.succeed(hashOf(1)))
      for (
        const [reason, code, isAnswer] of [
          ["execution reverted", 3, true],
          ["out of gas", -32_000, true],
          ["busy", -32_603, false]
        ] as const
      ) {
        const { any, counts } = yield* scene(but("eth_call", () => refuses(reason, code)), result)
        assert.strictEqual(Result.isFailure(yield* Effect.result(any(call))), isAnswer)
        assert.deepStrictEqual(counts("eth_call"), [1, isAnswer ? 0 : 1])
      }
    }))

  virtual("with an empty answer goes to the next provider, too", () =>
    Effect.gen(function*() {
      const { any } = yield* scene(lagging(2), chain)
      assert.isNotNull(yield* any({ method: "eth_getBlockByNumber", params: [toHex(yield* height), false] }))
      assert.isNull(yield* any({ method: "eth_getBlockByNumber", params: [toHex(1 + (yield* height)), false] }))
    }))

  virtual("passes over a provider that is syncing from the first request on", () =>
    Effect.gen(function*() {
      for (const syncing of [asOf(chain, 0), asOf(chain, 100)]) {
        const { any } = yield* scene(syncing, chain)
        assert.strictEqual(yield* any(balance), toHex(yield* height))
      }
    }))
})

describe.each([["Besu", null], ["Erigon 2", "0x"]])(
  "%s, which answers %s for state that it lacks,",
  (_client, empty) => {
    const emptyFor = (lacks: (age: number) => boolean): Ask => Effect.fnUntraced(function*(request) {
      const age = (yield* height) - (blocksOf(request)?.to ?? -Infinity)
      const readsState = /call|getBalance|getTransactionCount/.test(request.method)
      if (readsState && lacks(age)) return empty
      return yield* request.method === "eth_call" ? Effect.succeed(hashOf(1)) : lagging(1)(request)
    })
    const sound = but("eth_call", () => Effect.succeed(hashOf(1)))
    const at = (block: number) => [
      { ...balance, params: [contract, toHex(block)] },
      { method: "eth_call", params: [{ to: contract }, toHex(block)] }
    ]

    virtual(
      "is waited for while it is a block behind, and is neither blamed nor passed over",
      () =>
        Effect.gen(function*() {
          const { alarms, all, any } = yield* scene(emptyFor((age) => age < 1), sound)
          for (let slot = 0; slot < 30; slot++) {
            const newest = yield* height
            const reads = [...at(newest), receipt(newest), { ...latest, params: [toHex(newest), false] }]
            for (const request of reads) assert.notStrictEqual(yield* any(request), empty)
            for (const request of at(newest)) assert.notStrictEqual(yield* all(request), empty)
            assert.isAbove(yield* height, newest, "both providers have confirmed it")
          }
          assert.deepStrictEqual([...alarms], [])
        })
    )

    virtual("is asked again if a load balancer has chosen a client that lags", () =>
      Effect.gen(function*() {
        let requests = 0
        const { alarms, all } = yield* scene(sound, emptyFor(() => requests++ % 3 > 0))
        for (let slot = 0; slot < 20; slot++) {
          for (const request of [balance, ...at((yield* height) - 1)]) assert.notStrictEqual(yield* all(request), empty)
          yield* pass(12)
        }
        assert.deepStrictEqual([...alarms], [])
      }))

    virtual("is reported if it lacks the state of blocks that it has", () =>
      Effect.gen(function*() {
        const { alarms, all } = yield* scene(sound, emptyFor(() => true))
        for (let slot = 0; slot < 20; slot++) yield* Effect.andThen(pass(12), Effect.ignore(all(at(yield* height)[0])))
        assert.deepStrictEqual([...alarms.keys()], ["2"])
        yield* all(at(yield* height)[0])
      }))

    virtual("has pruned an old block's state, which waiting does not bring back", () =>
      Effect.gen(function*() {
        const { any } = yield* scene(emptyFor((age) => age > 128))
        assert.strictEqual((yield* Effect.flip(any(at(5)[0])))._tag, "HistoryMissing")
      }))
  }
)

describe("old logs", () => {
  const horizon = (request: RpcRequest) => (blocksOf(request)?.from ?? 0) < 200
  const refusesOld = but(
    "eth_getLogs",
    (request) => horizon(request) ? refuses("pruned history unavailable", 4_444) : chain(request)
  )
  const hidesOld = but("eth_getLogs", (request) => {
    return Effect.map(
      chain(request),
      (all) => (all as Array<{ blockNumber: string }>).filter((log) => Number(log.blockNumber) >= 200)
    )
  })

  virtual("come from the provider that has them, without an alarm", () =>
    Effect.gen(function*() {
      const { alarms, any } = yield* scene(refusesOld, hidesOld, chain)
      for (let minute = 0; minute < 5; minute++)
        assert.lengthOf((yield* Effect.andThen(pass(60), any(logs(190, 209)))) as [], 20)
      assert.strictEqual(alarms.size, 0)
    }))

  virtual(
    "are missing if each provider lacks them, also where it answers with fewer or none",
    () =>
      Effect.gen(function*() {
        for (const asked of [[refusesOld], [hidesOld], [refusesOld, hidesOld]]) {
          const { any } = yield* scene(...asked)
          for (const to of [199, 209])
            assert.strictEqual((yield* Effect.flip(any(logs(190, to))))._tag, "HistoryMissing")
        }
      })
  )

  virtual("are not called missing while a provider that may have them fails", () =>
    Effect.gen(function*() {
      const narrow = but("eth_getLogs", () => refuses("up to a 10 block range", -32_600, 400))
      for (const other of [narrow, () => refuses("Bad Gateway", -32_603, 502)]) {
        const { any } = yield* scene(hidesOld, other)
        assert.strictEqual((yield* Effect.flip(any(logs(100, 199))))._tag, "ProvidersFail")
      }
    }))
})

describe("a transaction", () => {
  const refusing = (reason: string, code?: number, status?: number) =>
    but("eth_sendRawTransaction", () => refuses(reason, code, status))

  virtual("is given to all, and taken if one takes it", () =>
    Effect.gen(function*() {
      const { any, counts } = yield* scene(refusing("it is not welcome"), chain, chain)
      assert.strictEqual(yield* any(transaction), "0x07")
      assert.deepStrictEqual(counts("eth_sendRawTransaction"), [1, 1, 1])
    }))

  virtual("is not called refused because of a provider's own error", () =>
    Effect.gen(function*() {
      const tagOf = (...asked: Array<Ask>) =>
        Effect.flatMap(scene(...asked), ({ any }) => Effect.map(Effect.flip(any(transaction)), ({ _tag }) => _tag))
      const own = [
        refusing("no credit left", 10, 403),
        refusing("rate limit exceeded"),
        refusing("method not found", -32_601)
      ]
      assert.strictEqual(yield* tagOf(...own), "ProvidersFail")
      assert.strictEqual(yield* tagOf(...own, refusing("nonce too low")), "L1Refuses")
    }))
})

describe("money", () => {
  const lies = but("eth_getBalance", () => Effect.succeed("0x0"))

  virtual("takes one request to each provider, and a block that all have if one lags", () =>
    Effect.gen(function*() {
      const { all, asked, counts } = yield* scene(chain, chain)
      assert.strictEqual(yield* all(balance), toHex(yield* height))
      assert.deepStrictEqual(counts("eth_getBalance"), [1, 1])
      asked[1] = lagging(2)
      assert.strictEqual(yield* all(balance), toHex((yield* height) - 2))
      assert.isNotNull(yield* all(receipt((yield* height) - 2)))
      const newest = toHex(yield* height)
      assert.strictEqual(
        yield* all({ ...balance, params: [contract, newest] }),
        newest,
        "it waits until the other has a block"
      )
    }))

  virtual(
    "has no answer while providers disagree, also two against one, and then there is no nonce to sign with",
    () =>
      Effect.gen(function*() {
        const { alarms, all, asked } = yield* scene(chain, chain, lies)
        assert.strictEqual(
          (yield* Effect.flip(all(balance))).message,
          "the L1 providers 1 and 2 and 3 answer eth_getBalance differently"
        )
        for (let minute = 0; minute < 10; minute++) {
          assert.strictEqual((yield* Effect.flip(Effect.andThen(pass(60), all(nonce))))._tag, "ProvidersDisagree")
        }
        assert.deepStrictEqual([...alarms.keys()], ["eth_getBalance"])
        asked[2] = chain
        yield* all(nonce)
        assert.strictEqual(alarms.size, 0)
      })
  )

  virtual("gives no nonce from memory while providers disagree", () =>
    Effect.gen(function*() {
      const { asked, connection, counts } = yield* scene(chain, chain)
      const { all, poll } = withSlotCache(connection)
      for (let slot = 0; slot < 4; slot++) yield* Effect.andThen(pass(12), poll(latest))
      yield* Effect.andThen(all(nonce), all(nonce))
      assert.deepStrictEqual(counts(nonce.method), [1, 1], "the second nonce is from memory")
      asked[1] = lies
      assert.strictEqual((yield* Effect.flip(all(balance)))._tag, "ProvidersDisagree")
      assert.strictEqual((yield* Effect.flip(all(nonce)))._tag, "ProvidersDisagree")
    }))

  const oldBalance = { ...balance, params: [contract, toHex(300)] }
  const disputes = [
    ["a balance", oldBalance, "0x0"],
    ["a receipt", receipt(300), { ...receiptOf(300, 300), gasUsed: "0x2" }]
  ] as const
  for (const [what, request, lie] of disputes) {
    virtual(
      `is signed for again when providers have pruned ${what} that they disagreed on`,
      () =>
        Effect.gen(function*() {
          for (const [status, pruning] of [[403, [1]], [403, [0, 1]], [404, [1]], [500, [0]]] as const) {
            const { alarms, all, asked } = yield* scene(chain, but(request.method, () => Effect.succeed(lie)))
            assert.strictEqual((yield* Effect.flip(all(request)))._tag, "ProvidersDisagree")
            assert.strictEqual(
              (yield* Effect.flip(Effect.andThen(pass("30 minutes"), all(nonce))))._tag,
              "ProvidersDisagree"
            )
            for (const i of pruning) asked[i] = but(request.method, () => refuses("Forbidden", -32_603, status))
            for (let slot = 0; slot < 11; slot++) yield* Effect.andThen(Effect.ignore(all(nonce)), pass(12))
            yield* all(nonce)
            assert.isFalse(alarms.has(request.method), `${status} of ${pruning}`)
          }
        })
    )
  }

  virtual("stays in dispute while a provider fails for less than two minutes", () =>
    Effect.gen(function*() {
      const { all, asked } = yield* scene(chain, lies)
      yield* Effect.flip(all(balance))
      for (let round = 0; round < 6; round++) {
        asked[1] = round % 2 === 0 ? but(balance.method, () => refuses("Forbidden", -32_603, 403)) : lies
        for (let second = 0; second < 50; second += 10) yield* Effect.andThen(Effect.flip(all(nonce)), pass(10))
      }
    }))

  virtual("of an old block comes from the provider whose plan allows it, or is missing", () =>
    Effect.gen(function*() {
      const request = { ...balance, params: [contract, "0x1"] }
      const forbids = but(balance.method, () => refuses("Forbidden", -32_603, 403))
      assert.strictEqual(yield* (yield* scene(forbids, chain)).all(request), "0x1")
      assert.strictEqual((yield* Effect.flip((yield* scene(forbids, forbids)).all(request)))._tag, "HistoryMissing")
    }))

  virtual(
    "is believed of one provider alone only after the other has failed for two minutes",
    () =>
      Effect.gen(function*() {
        for (const broken of [() => refuses("Service Unavailable", -32_603, 503), asOf(chain, 1)]) {
          const { all } = yield* scene(broken, chain)
          for (let second = 0; second < 120; second += 10) {
            assert.match((yield* Effect.flip(all(balance))).message, /provider 1 does not answer, and it is too early/)
            yield* pass(10)
          }
          assert.strictEqual(yield* all(balance), toHex(yield* height))
        }
      })
  )

  virtual(
    "is never believed of a provider alone because it claims a block of the future",
    () =>
      Effect.gen(function*() {
        const future = { number: "0xffff", hash: hashOf(0xffff), timestamp: "0xffffff" }
        const { all } = yield* scene(
          (request) => request.method === latest.method ? Effect.succeed(future) : lies(request),
          chain
        )
        for (let minute = 0; minute < 10; minute++) {
          assert.notStrictEqual(yield* Effect.orElseSucceed(all(balance), () => "none"), "0x0")
          yield* pass(60)
        }
      })
  )

  virtual(
    "has a receipt that one provider cannot find, but none that its block contradicts",
    () =>
      Effect.gen(function*() {
        const forgets = yield* scene(but("eth_getTransactionReceipt", () => Effect.succeed(null)), chain, chain)
        assert.isNotNull(yield* forgets.all(receipt(100)))
        const invents = yield* scene(but("eth_getTransactionReceipt", () => Effect.succeed(receiptOf(100, 100))), chain)
        assert.strictEqual((yield* Effect.flip(invents.all(receipt(1_000_000))))._tag, "ProvidersDisagree")
      })
  )
})

describe("an answer with ten thousand logs", () => {
  const request = logs(0, 100)
  const logOf = (data: () => string) => ({
    ...placeOf(1),
    address: contract,
    topics: [],
    get data() {
      return data()
    }
  })

  it("is checked while other fibers run", async () => {
    let checked = new Set<number>()
    let most = 0
    const step = (work: () => void) => {
      checked = new Set()
      work()
      most = Math.max(most, checked.size)
    }
    const answer = Array.from({ length: 10_000 }, (_, i) => logOf(() => (checked.add(i), "0x")))
    const reading = Effect.flatMap(scene(but("eth_getLogs", () => Effect.succeed(answer))), ({ any }) => any(request))
    const found = await Effect.runPromise(await runVirtual(Effect.scoped(reading), { seed: "logs", start: 0, step }))
    assert.strictEqual(found, answer)
    assert.isAtMost(most, 1_024)
  })

  virtual("is refused if its last log is invalid", () =>
    Effect.gen(function*() {
      const answer = Array.from({ length: 10_000 }, (_, i) => logOf(() => i < 9_999 ? "0x" : "0x1"))
      const { any } = yield* scene(but("eth_getLogs", () => Effect.succeed(answer)))
      assert.include((yield* Effect.flip(any(request))).message, "its answer to eth_getLogs is invalid")
    }))
})
