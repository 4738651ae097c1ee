/**
 * Attacks on the account that pays L1's gas, by a provider that lies, by somebody who writes to the database, and by
 * mistake: the operator's own transactions. The real outbox, contracts and chain; the verifier on this chain takes any
 * proof.
 */
import type { NodeServices } from "@effect/platform-node/NodeServices"
import { assert } from "@effect/vitest"
import { Context, Effect, Layer, Option, Schedule, Stream } from "effect"
import {
  createPublicClient,
  createWalletClient,
  type Hex,
  http,
  keccak256,
  parseTransaction,
  type TransactionSerializedEIP1559
} from "viem"
import { l1Accounts } from "../../../src/devnet/Chain.ts"
import { l1ChainId } from "../../../src/devnet/DevnetConfig.ts"
import { HexBytes, TransactionHash } from "../../../src/domain/Hash.ts"
import { Outgoing, Variant } from "../../../src/domain/outbox/Outgoing.ts"
import { L1PollInterval } from "../../../src/chains/l1/view/Follower.ts"
import { L1, outOfGas } from "../../../src/chains/l1/L1.ts"
import { l1Port } from "../../../src/prover/node/Ports.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { type Intent, Outbox, OutboxOptions } from "../../../src/prover/roles/outbox/Outbox.ts"
import { RollupView } from "../../../src/chains/l1/RollupView.ts"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import * as SqliteDatabase from "../../../src/prover/store/SqliteDatabase.ts"
import { Store } from "../../../src/prover/store/Store.ts"
import { activityOf } from "../../prover/roles/outboxState.ts"
import {
  gwei,
  prover,
  proofBy,
  proverAccount,
  registerCheckpoint,
  setAutomine,
  setBaseFee,
  settlerWorld
} from "../../prover/settlement/settlerWorld.ts"
import { soleStore } from "../../prover/store/soleStore.ts"
import type { Attacks } from "./Attacks.ts"
import { RpcRefusal, startHostileProvider } from "./hostileProvider.ts"

/**
 * An outbox with a provider that can lie, in front of a chain that does not.
 *
 * @param options.honest whether it asks an honest provider, too
 */
const victim = Effect.fnUntraced(function*({ honest = false }: { readonly honest?: boolean } = {}) {
  const world = yield* settlerWorld()
  const checkpoint = yield* registerCheckpoint(world, 2)
  yield* setBaseFee(world, gwei)
  const provider = yield* startHostileProvider(world.url)
  const built = yield* Layer.build(Outbox.layer.pipe(
    Layer.provideMerge(RollupView.layer),
    Layer.provideMerge(Layer.mergeAll(
      l1Port({ url: honest ? [provider.url, world.url] : provider.url }, world.deployment, proverAccount),
      Layer.provide(soleStore, SqliteDatabase.layer.pipe(Layer.provide(layerSqlite(":memory:"))))
    )),
    Layer.provideMerge(Alarms.layer),
    Layer.provide([
      Layer.succeed(L1PollInterval, "50 millis"),
      Layer.succeed(OutboxOptions, {
        maxFeePerGas: 500n * gwei,
        maxPriorityFeePerGas: 5n * gwei,
        dailyBudget: 10n ** 17n,
        profitableOnly: false,
        maxLoss: 10n ** 20n,
        replaceAfter: "1 second",
        confirmations: 1
      })
    ])
  ))
  const outbox = Context.get(built, Outbox)
  outbox.setOverdue(true)
  const step = Effect.ignore(outbox.advance)

  const { bytes, statement } = proofBy(prover, 1)
  const update: Intent = {
    call: {
      kind: "update",
      update: {
        statement,
        submitter: prover,
        tooFew: 0,
        system: 1,
        mergers: [],
        checkpoints: [checkpoint],
        ancestry: [],
        proof: bytes
      }
    },
    key: "1",
    subject: "the update to block 1",
    block: null,
    worth: null,
    expiresAt: null,
    expected: []
  }
  const client = createPublicClient({ transport: http(world.url), pollingInterval: 20 })
  return {
    world,
    provider,
    client,
    update,
    l1: Context.get(built, L1),
    last: activityOf(outbox),
    store: Context.get(built, Store),
    alarms: Effect.map(
      Stream.runHead(Context.get(built, Alarms).changes),
      (all) => Option.getOrThrow(all).map(({ cause }) => cause._tag)
    ),
    /** Wants an update for some seconds, as a settler does. */
    insist: (seconds: number) =>
      Effect.andThen(Effect.ignore(outbox.enqueue(update)), step).pipe(
        Effect.repeat(Schedule.spaced("100 millis")),
        Effect.timeoutOption(`${seconds} seconds`)
      )
  }
})
type Victim = Effect.Success<ReturnType<typeof victim>>

/** The part of a price that went to block builders, of every transaction that L1 has of the account. */
const tipsPaid = ({ client }: Victim) =>
  Effect.promise(async () => {
    const newest = await client.getBlockNumber({ cacheTime: 0 })
    const tips: Array<bigint> = []
    for (let number = 0n; number <= newest; number++) {
      const { baseFeePerGas, transactions } = await client.getBlock({ blockNumber: number, includeTransactions: true })
      for (const { from, hash } of transactions) {
        if (from.toLowerCase() !== prover.toLowerCase()) continue
        tips.push((await client.getTransactionReceipt({ hash })).effectiveGasPrice - baseFeePerGas!)
      }
    }
    return tips
  })

const nonceOf = (raw: Hex) => parseTransaction(raw as TransactionSerializedEIP1559).nonce ?? 0

/**
 * The provider keeps whatever is signed, says that its nonce is used, and names the next one: it has them all executed
 * later.
 */
const gathersTransactions = Effect.gen(function*() {
  const attacked = yield* victim()
  const { client, insist, provider } = attacked
  const gathered = new Map<Hex, number>()
  provider.lie("eth_sendRawTransaction", ([raw]) => {
    gathered.set(raw as Hex, nonceOf(raw as Hex))
    throw new RpcRefusal("nonce too low")
  })
  provider.lie("eth_getTransactionByHash", () => null)
  provider.lie("eth_getTransactionReceipt", () => null)
  provider.lie("eth_getTransactionCount", () => `0x${new Set(gathered.values()).size.toString(16)}`)
  yield* insist(8)
  assert.isAtLeast(gathered.size, 1, "it was given something")
  yield* Effect.promise(async () => {
    for (const raw of gathered.keys())
      await client.sendRawTransaction({ serializedTransaction: raw }).catch(() => undefined)
  })
  const used = Effect.promise(() => client.getTransactionCount({ address: prover }))
  for (let tries = 0; tries < 100 && (yield* used) === 0; tries++) yield* Effect.sleep("100 millis")
  yield* Effect.sleep("500 millis")
  assert.strictEqual(yield* used, 1, `of ${gathered.size} transactions, one can be used`)
  const held = Effect.map(attacked.last, (doing) => doing?._tag === "Waiting" ? doing.held?._tag : undefined)
  // On a busy machine, the node finds out later.
  for (let tries = 0; tries < 30 && (yield* held) !== "NonceUnexplained"; tries++) yield* insist(2)
  assert.strictEqual(yield* held, "NonceUnexplained")
})

/** The provider, a block builder's friend, names the price of builders. */
const namesTheTip = Effect.gen(function*() {
  const attacked = yield* victim()
  attacked.provider.lie("eth_maxPriorityFeePerGas", () => `0x${(498n * gwei).toString(16)}`)
  yield* attacked.insist(5)
  const tips = yield* tipsPaid(attacked)
  assert.isAtLeast(tips.length, 1)
  assert.isTrue(tips.every((tip) => tip <= 5n * gwei), `${tips} wei per gas were paid`)
})

/** The provider estimates too little gas, so that a transaction with the usual margin fails and costs all of it. */
const estimatesTooLittle = Effect.gen(function*() {
  const attacked = yield* victim()
  attacked.provider.lie(
    "eth_estimateGas",
    async (_, ask) => `0x${((BigInt(await ask() as string) * 7n) / 10n).toString(16)}`
  )
  yield* attacked.insist(10)
  // On a busy machine, two attempts take longer.
  for (let tries = 0; tries < 30 && (yield* tipsPaid(attacked)).length < 2; tries++) yield* attacked.insist(2)
  yield* attacked.insist(2)
  assert.strictEqual((yield* tipsPaid(attacked)).length, 2, "the second attempt has enough gas")
  assert.deepStrictEqual(yield* attacked.alarms, [])
})

/** Somebody who can write to the database has the node sign a transfer of tokens. */
const writesToTheDatabase = Effect.gen(function*() {
  const attacked = yield* victim()
  const token = l1Accounts.treasury.address
  const raw = HexBytes.make(
    yield* Effect.promise(() =>
      l1Accounts.sequencer.signTransaction({
        type: "eip1559",
        chainId: l1ChainId,
        nonce: 0,
        to: token,
        // transfer(thief, 10^24)
        data: `0xa9059cbb${"0".repeat(24)}${l1Accounts.sequencer.address.slice(2)}${
          (10n ** 24n).toString(16).padStart(64, "0")
        }`,
        gas: 100_000n,
        maxFeePerGas: 1n,
        maxPriorityFeePerGas: 1n
      })
    )
  )
  const hash = TransactionHash.make(keccak256(raw))
  yield* attacked.store.putOutgoing(
    new Outgoing({
      kind: "claim",
      key: "forged",
      subject: "a claim",
      block: null,
      nonce: 0,
      state: "pending",
      worth: null,
      expiresAt: null,
      variants: [new Variant({ raw, hash, cancels: false })]
    }),
    []
  )
  yield* attacked.insist(5)
  const calls = yield* Effect.promise(async () => {
    const blocks = await Promise.all(
      Array.from(
        { length: Number(await attacked.client.getBlockNumber({ cacheTime: 0 })) + 1 },
        (_, i) => attacked.client.getBlock({ blockNumber: BigInt(i), includeTransactions: true })
      )
    )
    return blocks.flatMap(({ transactions }) => transactions).filter(({ from }) =>
      from.toLowerCase() === prover.toLowerCase()
    ).map(({ to }) => to?.toLowerCase())
  })
  assert.notInclude(calls, token.toLowerCase())
  assert.isAtLeast(calls.length, 1, "its own update went on")
  assert.deepStrictEqual(yield* attacked.alarms, ["StoredTransactionForeign"])
})

/** The operator moves 5 ether to cold storage from the same account, at a low price. */
const sharesItsAccount = Effect.gen(function*() {
  const attacked = yield* victim()
  const { client, insist, world } = attacked
  yield* setAutomine(world, false)
  const coldStorage = "0x000000000000000000000000000000000000c01d"
  const transfer = yield* Effect.promise(() =>
    createWalletClient({ account: proverAccount, transport: http(world.url) }).sendTransaction({
      chain: null,
      to: coldStorage,
      value: 5n * 10n ** 18n,
      maxFeePerGas: 2n * gwei,
      maxPriorityFeePerGas: gwei / 2n
    })
  )
  yield* insist(5)
  yield* setAutomine(world, true)
  yield* setBaseFee(world, gwei)
  assert.strictEqual(
    (yield* Effect.promise(() => client.waitForTransactionReceipt({ hash: transfer }))).status,
    "success"
  )
  assert.strictEqual(yield* Effect.promise(() => client.getBalance({ address: coldStorage })), 5n * 10n ** 18n)
  yield* insist(3)
  assert.strictEqual(
    yield* Effect.promise(() => client.getTransactionCount({ address: prover })),
    2,
    "the update follows"
  )
})

/** A stuck transaction behind Besu, which has words of its own for one that it knows. */
const speaksBesu = Effect.gen(function*() {
  const attacked = yield* victim()
  const { insist, provider, store, world } = attacked
  const known = new Set<unknown>()
  provider.lie("eth_sendRawTransaction", ([raw], ask) => {
    if (known.has(raw)) throw new RpcRefusal("Known transaction")
    known.add(raw)
    return ask()
  })
  yield* setAutomine(world, false)
  yield* insist(5)
  assert.isAtLeast(Option.getOrThrow(yield* store.inFlight).variants.length, 2, "it was replaced")
})

/** One of two providers invents receipts, so that the node signs one transaction after the other. */
const inventsReceipts = Effect.gen(function*() {
  const attacked = yield* victim({ honest: true })
  const { client, insist, provider } = attacked
  const gathered = new Set<Hex>()
  provider.lie("eth_sendRawTransaction", ([raw]) => {
    gathered.add(raw as Hex)
    return keccak256(raw as Hex)
  })
  provider.lie("eth_getTransactionCount", () => `0x${gathered.size.toString(16)}`)
  provider.lie("eth_getTransactionReceipt", async ([hash]) => {
    const { hash: blockHash, number } = await client.getBlock()
    return {
      transactionHash: hash,
      blockHash,
      blockNumber: `0x${number.toString(16)}`,
      status: "0x0",
      gasUsed: "0x5208",
      effectiveGasPrice: "0x1",
      logs: [],
      type: "0x2",
      from: prover,
      to: prover
    }
  })
  yield* insist(20)
  assert.isAtMost(gathered.size, 1)
  assert.include(yield* attacked.alarms, "ProvidersDisagree" as const)
})

/** The provider names a nonce that is far ahead, once, so that the account pays for empty transactions up to there. */
const namesAFarNonce = Effect.gen(function*() {
  const attacked = yield* victim()
  const { client, insist, provider } = attacked
  let signed = false
  provider.lie("eth_getTransactionCount", (_, ask) => signed ? ask() : "0x3e8")
  provider.lie("eth_sendRawTransaction", (_, ask) => {
    signed = true
    return ask()
  })
  yield* insist(15)
  assert.strictEqual(
    yield* Effect.promise(() => client.getTransactionCount({ address: prover })),
    1,
    "the update, and nothing else"
  )
  assert.deepStrictEqual(yield* attacked.alarms, [])
})

/**
 * The operator replaces a stuck update with a wallet. The node sees that only when its provider no longer has the state
 * of that block.
 */
const replacesByHand = Effect.gen(function*() {
  const attacked = yield* victim()
  const { client, insist, provider, store, world } = attacked
  const until = <E>(holds: Effect.Effect<boolean, E>) =>
    Effect.repeat(Effect.andThen(insist(1), holds), { until: (done) => done, times: 60 })
  provider.lie("eth_sendRawTransaction", ([raw]) => keccak256(raw as Hex))
  yield* until(Effect.map(store.inFlight, Option.isSome))
  yield* Effect.promise(async () => {
    const wallet = createWalletClient({ account: proverAccount, transport: http(world.url) })
    await client.waitForTransactionReceipt({ hash: await wallet.sendTransaction({ chain: null, to: prover }) })
    await client.request({ method: "anvil_mine", params: ["0xc8", "0x0"] } as never)
  })
  const newest = Number(yield* Effect.promise(() => client.getBlockNumber({ cacheTime: 0 })))
  provider.lie("eth_getTransactionCount", ([, block], ask) => {
    if (Number(block) < newest - 128) throw new RpcRefusal("missing trie node")
    return ask()
  })
  provider.lie("eth_sendRawTransaction", undefined)
  yield* until(Effect.map(store.spendings(0), (all) => all.length === 2))
  assert.deepStrictEqual((yield* store.spendings(0)).map(({ outcome }) => outcome).toSorted(), ["done", "foreign"])

  const { checkpoints, updates } = yield* attacked.l1.recentGas
  assert.deepStrictEqual(
    [checkpoints.length, updates.map(({ blocks }) => blocks)],
    [1, [1]],
    "L1 shows the gas of both"
  )
})

/** An estimate fails because no gas limit is enough, in the words of several clients. */
const runsOutOfGas = Effect.gen(function*() {
  const { l1, provider, update } = yield* victim()
  for (const words of [
    "gas required exceeds allowance (16777216)",
    "out of gas",
    "EVM error OutOfGas",
    "Out of gas: gas required exceeds: 16777216"
  ]) {
    provider.lie("eth_estimateGas", () => Promise.reject(new RpcRefusal(words)))
    assert.containSubset(yield* Effect.flip(l1.dryRun(update.call)), { _tag: "CallRefused", error: outOfGas })
  }
})

export const attacks: Attacks<NodeServices> = {
  "a provider gathers signed transactions": gathersTransactions,
  "one of two providers invents receipts": inventsReceipts,
  "a provider names a nonce that is far ahead": namesAFarNonce,
  "a provider names the price of block builders": namesTheTip,
  "a provider estimates too little gas": estimatesTooLittle,
  "a writer to the database has a transfer signed": writesToTheDatabase,
  "the operator's own transfer is outbid": sharesItsAccount,
  "the operator replaces an update, and the provider has pruned that block": replacesByHand,
  "an estimate runs out of gas": runsOutOfGas,
  "a transaction is stuck behind a client with other words": speaksBesu
}
