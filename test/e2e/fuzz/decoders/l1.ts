/**
 * What the L1 provider answers. It is somebody else's server: it may be broken, and it may lie.
 */
import { Clock, Context, Effect, Layer, Option, Schema } from "effect"
import { once } from "node:events"
import { createServer } from "node:http"
import { json } from "node:stream/consumers"
import {
  type Abi,
  type AbiFunction,
  concat,
  encodeErrorResult,
  encodeFunctionResult,
  multicall3Abi,
  toFunctionSelector,
  zeroAddress
} from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { Wei } from "../../../../src/domain/Amount.ts"
import { initialFees, priceLimit, replacementOffer, worthLimit } from "../../../../src/domain/outbox/GasPolicy.ts"
import { Address, Bytes32, toHex32 } from "../../../../src/domain/Hash.ts"
import {
  checkpointRegistryAbi,
  groth16BatchVerifierAbi,
  rewardVaultAbi,
  settlementErrorsAbi,
  stateUpdateAbi
} from "../../../../src/chains/l1/contracts/abi.ts"
import { L1, type SignedTransaction } from "../../../../src/chains/l1/L1.ts"
import * as ViemL1 from "../../../../src/chains/l1/ViemL1.ts"
import { checkpoint, prover, range, ref } from "../../../domain/builders.ts"
import type { Decoder } from "../Decoder.ts"
import { print } from "../Json.ts"
import { l1Events } from "./events.ts"

const hash = toHex32(7n)
const newest = { number: 7, hash, timestamp: 1_000n }
const amounts = Schema.BigInt.check(Schema.isGreaterThanOrEqualToBigInt(0n))
const count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0))

/** A block as anvil writes it. */
const block = {
  hash,
  parentHash: toHex32(6n),
  sha3Uncles: "0x1dcc4de8dec75d7aab85b567b6ccd41ad312451b948a7413f0a142fd40d49347",
  miner: zeroAddress,
  stateRoot: toHex32(1n),
  transactionsRoot: toHex32(2n),
  receiptsRoot: toHex32(3n),
  logsBloom: `0x${"00".repeat(256)}`,
  difficulty: "0x0",
  number: "0x7",
  gasLimit: "0x1c9c380",
  gasUsed: "0x0",
  timestamp: "0x6b2397cd",
  extraData: "0x",
  mixHash: toHex32(0n),
  nonce: "0x0000000000000000",
  baseFeePerGas: "0x3b9aca00",
  size: "0x267",
  uncles: [],
  transactions: [],
  withdrawals: []
}

const receipt = {
  type: "0x2",
  status: "0x1",
  cumulativeGasUsed: "0x5208",
  logs: [],
  logsBloom: `0x${"00".repeat(256)}`,
  transactionHash: hash,
  transactionIndex: "0x0",
  blockHash: hash,
  blockNumber: "0x7",
  gasUsed: "0x5208",
  effectiveGasPrice: "0x77359400",
  from: prover(1),
  to: prover(2),
  contractAddress: null
}

const transaction = {
  type: "0x2",
  chainId: "0x7a69",
  nonce: "0x0",
  gas: "0x5208",
  maxFeePerGas: "0x77359400",
  maxPriorityFeePerGas: "0x3b9aca00",
  to: prover(2),
  value: "0x1",
  accessList: [],
  input: "0x",
  r: toHex32(5n),
  s: toHex32(6n),
  yParity: "0x1",
  v: "0x1",
  hash,
  blockHash: hash,
  blockNumber: "0x7",
  transactionIndex: "0x0",
  from: prover(1),
  gasPrice: "0x77359400"
}

/** What the contracts answer, by the first bytes of the question. */
const calls = new Map(([
  [stateUpdateAbi, "tip", [ref(4).hash, 4n]],
  [stateUpdateAbi, "boundary", [true, 4n, 9n]],
  [stateUpdateAbi, "turn", [true, 3n, prover(2), 1_000n]],
  [rewardVaultAbi, "creditOf", 5n],
  [rewardVaultAbi, "reputationOf", [16_000n, 3n]],
  [rewardVaultAbi, "totalReputation", 16_000n],
  [checkpointRegistryAbi, "stateUpdate", prover(106)],
  [checkpointRegistryAbi, "predecessorOf", prover(102)],
  [stateUpdateAbi, "verifierOf", prover(107)],
  [groth16BatchVerifierAbi, "verifyingKeysHash", hash]
] as ReadonlyArray<readonly [Abi, string, unknown]>).map(([abi, functionName, result]) => {
  const item = abi.find((each): each is AbiFunction => each.type === "function" && each.name === functionName)!
  return [`eth_call ${toFunctionSelector(item)}`, {
    functionName,
    result: encodeFunctionResult({ abi, functionName, result } as never)
  }] as const
}))

/** Several questions in one, to no contract: four about the vault, or seven about the fee signal. */
const multicall = "eth_call 0x60806040"
const signalCall = "eth_call signal"
const hasFlagged = toFunctionSelector("hasFlagged(address)").slice(2)
const answerToAll = (...results: ReadonlyArray<ReadonlyArray<bigint>>) =>
  encodeFunctionResult({
    abi: multicall3Abi,
    functionName: "aggregate3",
    result: results.map((words) => ({ success: true, returnData: concat(words.map((word) => toHex32(word))) }))
  })

/** In the order of the getters in `viem/StoredFacts.ts`. */
const registryFacts = [[5n], [0n], [0n], [0n, 4n], [BigInt(prover(102))], [0n, 0n], [0n, 4n], [0n]]
const updateFacts = [[5n, 5n], [5n, 5n], [0n], [0n]]
const otherFacts = [
  [5n],
  [5n],
  [5n],
  [5n],
  [5n, 5n, 0n, 0n, 1n, 0n],
  [1n],
  [5n],
  [0n],
  [1n],
  [12n],
  [1_000_000n],
  [900_000n]
]

/** What L1 answers to a request when nothing is wrong. */
const answers: Readonly<Record<string, unknown>> = {
  eth_blockNumber: "0x7",
  eth_chainId: "0x7a69",
  eth_getBlockByNumber: block,
  eth_getTransactionReceipt: receipt,
  eth_getTransactionByHash: transaction,
  eth_getTransactionCount: "0x5",
  eth_maxPriorityFeePerGas: "0x3b9aca00",
  eth_estimateGas: "0x5208",
  eth_sendRawTransaction: hash,
  eth_getCode: "0x00",
  eth_getBalance: "0xde0b6b3a7640000",
  [multicall]: answerToAll(...registryFacts, ...updateFacts, ...otherFacts),
  [signalCall]: answerToAll([12n], [1_000_000n], [0n], [3n], [1n], [16_000n, 3n], [0n]),
  ...Object.fromEntries([...calls].map(([key, { result }]) => [key, result]))
}

/** The account has sent its transactions in the newest block. */
const answerTo = (request, params) => {
  const older = params?.find((param) => /^0x[0-6]$/.test(param))
  if (older === undefined) return answers[request]
  return { eth_getBlockByNumber: { ...block, number: older }, eth_getTransactionCount: "0x0" }[request] ??
    answers[request]
}

const revert = (errorName: string, args: ReadonlyArray<unknown>) => ({
  code: 3,
  message: `execution reverted: ${errorName}`,
  data: encodeErrorResult({ abi: settlementErrorsAbi, errorName, args } as never)
})

/** How nodes of several makes refuse. */
const refusals = [
  { code: -32_000, message: "already known" },
  { code: -32_000, message: "nonce too low: next nonce 7, tx nonce 5" },
  { code: -32_000, message: "replacement transaction underpriced" },
  { code: -32_602, message: "Failed to decode transaction" },
  { code: 3, message: "execution reverted", data: "0x" },
  revert("ST1_NotThroughTip", [toHex32(1n), toHex32(2n)])
]

type Port = typeof L1.Service
type Operation = readonly [request: string, use: (l1: Port) => Effect.Effect<unknown, unknown>]

/** Whether a value is what its type says. Whoever uses it relies on that. */
const sound = <S extends Schema.Top>(schema: S) => {
  const holds = Schema.is(Schema.toType(schema))
  return (value: unknown) =>
    holds(value)
      ? Effect.void
      : Effect.die(
        new Error(
          `the answer is not what its type says: ${
            String(JSON.stringify(value, (_, each: unknown) => typeof each === "bigint" ? `${each}n` : each)).slice(
              0,
              200
            )
          }`
        )
      )
}
const blockSound = sound(Schema.Struct({ number: count, hash: Bytes32, timestamp: amounts }))
const receiptSound = sound(Schema.Struct({ block: count, succeeded: Schema.Boolean, gasUsed: amounts, cost: amounts }))
const ifSome = (check: (value: unknown) => Effect.Effect<void>) => (found: Option.Option<unknown>) =>
  Option.isSome(found) ? check(found.value) : Effect.void

const policy = { maxFeePerGas: 10n ** 11n, profitableOnly: true }
const market = { baseFee: 10n ** 9n, priorityFee: 10n ** 9n }
const { statement } = range(4, 6)
const update = {
  statement,
  submitter: prover(1),
  system: 1,
  tooFew: 0,
  mergers: [],
  checkpoints: [checkpoint(6)],
  ancestry: [],
  proof: "0x"
} as const

/** What is asked of L1, and the first thing that is done with the answer. */
const operations = (signed: SignedTransaction): Readonly<Record<string, Operation>> => {
  const weigh = (gas: bigint) =>
    Effect.sync(() => [priceLimit(policy, 10n ** 15n, gas, false), worthLimit(policy, 10n ** 15n, gas)])
  return {
    latest: ["eth_getBlockByNumber", (l1) => Effect.tap(l1.latest, blockSound)],
    block: ["eth_getBlockByNumber", (l1) => Effect.tap(l1.block(7), ifSome(blockSound))],
    dryRun: ["eth_estimateGas", (l1) => Effect.tap(l1.dryRun({ kind: "update", update }), weigh)],
    dryRunTip: [[...calls.keys()][0]!, (l1) => l1.dryRun({ kind: "update", update })],
    dryRunBoundary: [[...calls.keys()][1]!, (l1) => l1.dryRun({ kind: "update", update })],
    dryRunSigned: ["eth_estimateGas", (l1) => Effect.tap(l1.dryRunSigned(signed), weigh)],
    baseFee: [
      "eth_getBlockByNumber",
      (l1) => Effect.tap(l1.gasMarket, sound(Schema.Struct({ baseFee: amounts, priorityFee: amounts })))
    ],
    gasMarket: ["eth_maxPriorityFeePerGas", (l1) =>
      l1.gasMarket.pipe(
        Effect.tap(sound(Schema.Struct({ baseFee: amounts, priorityFee: amounts }))),
        Effect.flatMap((asked) => Effect.fromResult(initialFees(asked, priceLimit(policy, 10n ** 15n, 21_000n, true)))),
        Effect.flatMap((fees) =>
          Effect.fromResult(
            replacementOffer(fees, market, priceLimit(policy, 10n ** 15n, 21_000n, true), policy.maxFeePerGas)
          )
        ),
        Effect.flatMap((fees) => l1.resign(signed, 21_000n, fees))
      )],
    nextNonce: ["eth_getTransactionCount", (l1) => Effect.tap(l1.nextNonce, sound(count))],
    pendingNonce: ["eth_getTransactionCount", (l1) => Effect.tap(l1.pendingNonce, sound(count))],
    useOf: ["eth_getTransactionCount", (l1) => l1.useOf(0)],
    useUpTo: ["eth_blockNumber", (l1) => l1.useOf(0)],
    useIn: ["eth_getBlockByNumber", (l1) => l1.useOf(0)],
    balance: ["eth_getBalance", (l1) => Effect.tap(l1.balance, sound(amounts))],
    knows: ["eth_getTransactionByHash", (l1) => l1.knows(signed.hash)],
    send: ["eth_sendRawTransaction", (l1) => l1.send(signed)],
    receipt: ["eth_getTransactionReceipt", (l1) => Effect.tap(l1.receipt(signed.hash), ifSome(receiptSound))],
    facts: [multicall, factsOf],
    signal: [signalCall, (l1) => l1.signal],
    vaultBalance: ["eth_getBalance", factsOf],
    ...Object.fromEntries(
      [...calls].map((
        [request, { functionName }]
      ): [string, Operation] => [functionName, [request, readings[functionName]!]])
    )
  }
}

const factsOf = (l1) =>
  l1.factsAt(newest, { head: undefined, withEther: true, withValidatorKeys: false, provers: undefined })

let hours = 0

/** Runs an effect at another hour each time, so that it uses no answer of before. */
const muchLater = <A, E>(effect: Effect.Effect<A, E>): Effect.Effect<A, E> =>
  Effect.updateService(effect, Clock.Clock, (clock) => {
    const shift = 3_600_000 * ++hours
    return Object.assign(Object.create(clock) as Clock.Clock, {
      currentTimeMillis: Effect.map(clock.currentTimeMillis, (now) => now + shift),
      currentTimeMillisUnsafe: () => clock.currentTimeMillisUnsafe() + shift
    })
  })

const readings: Readonly<Record<string, Operation[1]>> = {
  tip: (l1) => l1.dryRun({ kind: "update", update }),
  boundary: (l1) => Effect.tap(l1.redundancyClaim(ref(6).hash), sound(amounts)),
  turn: (l1) =>
    Effect.tap(
      l1.turn,
      ({ endsAt, holder, index }) =>
        Effect.all([sound(count)(index), ifSome(sound(Address))(holder), ifSome(sound(amounts))(endsAt)])
    ),
  creditOf: (l1) => Effect.tap(l1.creditOf(prover(1)), sound(Wei)),
  reputationOf: (l1) => l1.reputationOf(prover(1)),
  totalReputation: (l1) => l1.totalReputation,
  stateUpdate: (l1) => muchLater(l1.turn),
  predecessorOf: (l1) => muchLater(l1.turn),
  verifierOf: (l1) => l1.takesProofs(1, hash),
  verifyingKeysHash: (l1) => l1.takesProofs(1, hash)
}

/** The port to L1 with a provider that this program is. */
const withProvider = Effect.gen(function*() {
  let changed: { readonly request: string; readonly body: Uint8Array } | undefined
  const server = createServer(async (asked, response) => {
    const { id, method, params } = await json(asked)
    const data = method === "eth_call" ? params[0].data : undefined
    const request = data === undefined
      ? method
      : data.includes(hasFlagged)
      ? signalCall
      : `eth_call ${data.slice(0, 10)}`
    const body = changed?.request === request
      ? changed.body
      : JSON.stringify({ jsonrpc: "2.0", id, result: answerTo(request, params) })
    response.setHeader("content-type", "application/json").end(body)
  })
  yield* Effect.acquireRelease(
    Effect.promise(() => once(server.listen(0, "127.0.0.1"), "listening")),
    () => Effect.sync(() => server.close().closeAllConnections())
  )
  const url = `http://127.0.0.1:${server.address().port}`
  const built = yield* Layer.build(Layer.provide(
    ViemL1.layer,
    Layer.succeed(ViemL1.ViemL1Options, {
      url,
      chainId: 31_337,
      signer: privateKeyToAccount(toHex32(1n)),
      deployedAt: 1,
      registry: prover(101),
      stateUpdate: prover(102),
      proofSystems: { groth16: { id: 1 } },
      vault: prover(103),
      provers: prover(104),
      feeSignal: prover(105)
    })
  ))
  return {
    l1: Context.get(built, L1),
    answer: (request: string, body: Uint8Array) => void (changed = { request, body })
  }
})

export const l1Answer: Decoder = {
  name: "l1-answer",
  source: "the L1 provider: blocks, receipts, contract reads and errors, up to what they are used for first",
  real: true,
  open: Effect.gen(function*() {
    const { answer, l1 } = yield* withProvider
    const signed = yield* Effect.orDie(
      l1.sign({ kind: "claim", account: prover(1) }, 0, 21_000n, {
        maxFeePerGas: 2n * 10n ** 9n,
        maxPriorityFeePerGas: 10n ** 9n
      })
    )
    const all = operations(signed)
    const names = Object.keys(all)
    const said = (name: string, result: unknown) => [name, { jsonrpc: "2.0", id: 1, result }]
    return {
      samples: [
        ...Object.entries(all).map(([name, [request]]) => said(name, answers[request])),
        said("useIn", { ...block, transactions: [{ ...transaction, from: l1.account }] })
      ],
      mended: [
        said("latest", { ...block, number: null }),
        said("latest", { ...block, number: "0x20000000000000" }),
        said("block", { ...block, hash: "0x07" }),
        said("block", { ...block, timestamp: undefined }),
        said("receipt", { ...receipt, gasUsed: undefined }),
        said("baseFee", { ...block, baseFeePerGas: "-1" }),
        said("dryRunSigned", "0x0"),
        said("creditOf", toHex32(1n << 96n)),
        said("turn", `0x${[1n, 1n << 63n, 2n, 1_000n].map((word) => toHex32(word).slice(2)).join("")}`),
        ["dryRun", 7]
      ],
      words: refusals.map((error) => ({ jsonrpc: "2.0", id: 1, error })),
      write: (message) => {
        // Which question is answered is not the provider's to say.
        const [name, answer] = message.kind === "array" ? message.items : []
        return Buffer.from(
          `${name?.kind === "string" && names.includes(name.value) ? name.value : "latest"}\n${
            answer === undefined ? "" : print(answer)
          }`
        )
      },
      use: (bytes) => {
        const end = bytes.indexOf(10)
        const [request, use] = all[Buffer.from(bytes.subarray(0, end)).toString()] ?? all["latest"]!
        answer(request, bytes.subarray(end + 1))
        return use(l1)
      }
    }
  })
}

export const l1Decoders = [l1Answer, l1Events]
