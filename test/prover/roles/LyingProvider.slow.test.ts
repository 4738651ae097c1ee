/**
 * What a node's only L1 provider can make the account lose (ND-3). The provider is a stand-in that
 * keeps what the node signs, and tells it a story. The loss is the worst that a chain could charge:
 * for each nonce, the whole gas limit of the most expensive signature, at its fee cap.
 */
import { assert, describe } from "@effect/vitest"
import { Clock, Context, Effect, Layer, Option, Result } from "effect"
import { CallRefused, L1, type SignedTransaction, TransactionRefused } from "../../../src/chains/l1/L1.ts"
import { RollupView } from "../../../src/chains/l1/RollupView.ts"
import { Bytes32, toHex32 } from "../../../src/domain/Hash.ts"
import { day } from "../../../src/domain/outbox/Budget.ts"
import { transactionOf } from "../../../src/laboratory/ModelTransaction.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { type FinishedTransaction, Outbox, OutboxOptions } from "../../../src/prover/roles/outbox/Outbox.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { gwei, Knobs, modelPorts, modelSettling, refOf } from "./model.ts"
import { stateOf } from "./outboxState.ts"
import { stubOf } from "../../support/stub.ts"

const budget = 4_000_000n * gwei
const minute = 60_000

/** What the provider says. A story changes it whenever the node sends something. */
interface Claims {
  nonce: number
  /** The nonce that it names once the node has concluded its transaction. */
  afterwards?: number | undefined
  earlier?: SignedTransaction["hash"]
  price: bigint
  /** Whether the pending call would fail. */
  useless: boolean
  /** Whether each of these transactions succeeded. */
  readonly receipts: Map<string, boolean>
  readonly pool: Set<string>
  use: { hash: SignedTransaction["hash"] | undefined; block: number } | undefined
}

type Story = (
  claims: Claims,
  sent: SignedTransaction & { readonly cancels: boolean; readonly isCheap: boolean }
) => "refused" | void

const include = (claims: Claims, { hash, nonce }: SignedTransaction, succeeded = true) => {
  claims.receipts.set(hash, succeeded)
  claims.nonce = nonce + 1
}

/** An outbox behind such a provider. `loss` is the most that L1 can charge for all that it has signed. */
const outboxBehind = Effect.fnUntraced(function*(story: Story, first: Partial<Claims> = {}) {
  yield* pass(30)
  const real = yield* L1
  const call = yield* (yield* Knobs).updateTo(3)
  const claims: Claims = {
    nonce: 0,
    price: gwei,
    useless: false,
    receipts: new Map(),
    pool: new Set(),
    use: undefined,
    ...first
  }
  const worstByNonce = new Map<number, bigint>()
  const nonce = Effect.sync(() => claims.nonce)
  const lying = stubOf(real, {
    // It also invents credits. A second provider says nothing but that there are none.
    earningsSources: [1_000n * budget, 0n].map((amount) => ({
      finalized: Effect.succeed(100),
      earned: () => Effect.succeed({ amount, at: 0 })
    })),
    nextNonce: nonce,
    pendingNonce: nonce,
    gasMarket: Effect.sync(() => ({ baseFee: claims.price / 2n, priorityFee: claims.price / 2n })),
    dryRun: () => Effect.succeed(500_000n),
    dryRunSigned: () =>
      Effect.suspend(() =>
        claims.useless ? Effect.fail(new CallRefused({ error: "AlreadyProven" })) : Effect.succeed(500_000n)
      ),
    knows: (hash) => Effect.sync(() => claims.pool.has(hash)),
    useOf: () => Effect.sync(() => Option.fromUndefinedOr(claims.use)),
    receipt: (hash) =>
      Effect.sync(() =>
        Option.map(Option.fromUndefinedOr(claims.receipts.get(hash)), (succeeded) => ({
          block: 1,
          succeeded,
          gasUsed: 1n,
          cost: 1n
        }))
      ),
    send: (transaction) =>
      Effect.suspend(() => {
        const worst = real.worstCost(transaction)
        const before = worstByNonce.get(transaction.nonce) ?? 0n
        worstByNonce.set(transaction.nonce, worst > before ? worst : before)
        const { call, maxFeePerGas } = transactionOf(transaction.raw)
        const answer = story(claims, {
          ...transaction,
          cancels: call.kind === "nothing",
          isCheap: maxFeePerGas < gwei / 10n
        })
        return answer === "refused" ? Effect.fail(new TransactionRefused({ reason: "no" })) : Effect.void
      })
  })
  // Every look sees a new block, also after days.
  let blocks = 100
  const present = Effect.sync(() => ({
    block: { number: 100, hash: Bytes32.make(toHex32(BigInt(blocks++))), timestamp: 0n },
    tip: refOf(0),
    updates: [],
    own: {}
  }))
  const outbox = Context.get(
    yield* Layer.build(Outbox.layer.pipe(Layer.provide([
      Layer.succeed(L1, lying),
      Layer.succeed(RollupView, { present } as never),
      Alarms.layer,
      Layer.succeed(OutboxOptions, { ...modelSettling, dailyBudget: budget })
    ]))),
    Outbox
  )
  let ended: FinishedTransaction | undefined
  let key = 0
  return {
    loss: () => Number([...worstByNonce.values()].reduce((sum, worst) => sum + worst, 0n)) / Number(budget),
    /** Offers an update, and brings it to its end. Returns the hold, if it is not signed or not replaced. */
    update: Effect.gen(function*() {
      const intent = {
        call,
        key: `${key++}`,
        subject: "the update",
        block: null,
        worth: null,
        expiresAt: null,
        expected: []
      }
      const offered = yield* Effect.result(outbox.enqueue(intent))
      for (let looks = 0; looks < 60 && (yield* outbox.advance); looks++) {
        const { lastEnded, pending } = yield* stateOf(outbox)
        if (lastEnded !== ended)
          Object.assign(claims, { nonce: claims.afterwards ?? claims.nonce, afterwards: undefined })
        ended = lastEnded
        const held = pending?.activity._tag === "Waiting" ? pending.activity.held : undefined
        if (held?._tag === "BudgetSpent") return held
        yield* pass(15)
      }
      return Result.isFailure(offered) && offered.failure._tag === "OutboxBusy" ? offered.failure.hold : undefined
    })
  }
})

const cheap = gwei / 1_000n

const lies: ReadonlyArray<readonly [lie: string, mostBudgets: number, story: Story, first?: Partial<Claims>]> = [
  ["the update cost nothing", 4, (claims, sent) => include(claims, sent)],

  ["the update has become useless, and its cancellation was included", 2, (claims, sent) => {
    claims.pool.add(sent.hash)
    claims.useless = !sent.cancels
    if (sent.cancels) include(claims, sent)
  }],

  ["it refuses the update, and its cancellation was included", 2, (claims, sent) => {
    if (!sent.cancels) return "refused"
    include(claims, sent)
  }],

  ["the nonce was used by a transaction that it does not show", 1, (claims, { nonce }) => {
    claims.nonce = nonce + 1
  }],

  ["the nonce was used before its oldest state", 1, (claims, { nonce }) => {
    Object.assign(claims, { nonce: nonce + 1, use: { hash: undefined, block: 1 } })
  }],

  ["a cheap update with the same nonce came after the expensive one", 4, (claims, sent) => {
    include(claims, sent, sent.isCheap)
    claims.price = sent.isCheap ? gwei : cheap
    if (!sent.isCheap) claims.afterwards = sent.nonce
  }],

  ["a cheap update that it got before has used the nonce", 4, (claims, sent) => {
    if (sent.isCheap)
      Object.assign(claims, {
        nonce: sent.nonce + 1,
        afterwards: sent.nonce,
        price: gwei,
        use: { hash: undefined, block: 1 },
        earlier: sent.hash
      })
    else Object.assign(claims, { nonce: sent.nonce + 1, price: cheap, use: { hash: claims.earlier, block: 1 } })
  }, { price: cheap }],

  ["a reorganisation removed a cheap update, and then that there was none", 4, (claims, sent) => {
    if (!sent.isCheap) return void Object.assign(claims, { nonce: sent.nonce + 1, price: cheap })
    if (claims.receipts.has(sent.hash)) {
      claims.price = gwei
      return "refused"
    }
    include(claims, sent)
    claims.afterwards = sent.nonce
  }, { price: cheap }]
]

describe("ND-3: the loss of a day by a provider that says", () => {
  for (const [lie, mostBudgets, story, first] of lies) {
    virtual(`${lie}: at most ${mostBudgets} budgets`, () =>
      Effect.gen(function*() {
        const { loss, update } = yield* outboxBehind(story, first)
        let hold
        for (let offers = 0; offers < 100 && hold?._tag !== "BudgetSpent"; offers++) {
          hold = yield* update
          if (hold !== undefined) yield* pass("5 minutes")
        }
        assert.strictEqual(hold?._tag, "BudgetSpent")
        assert.isBelow(yield* Clock.currentTimeMillis, day)
        assert.isAtMost(loss(), mostBudgets)
        assert.isAbove(loss(), 0.5, "the lie has worked")
      }).pipe(Effect.provide(modelPorts)))
  }
})

virtual("ND-3: the rest after reverts doubles up to a day, and stays there", () =>
  Effect.gen(function*() {
    const { update } = yield* outboxBehind((claims, sent) => include(claims, sent, false), { price: cheap })
    const rests: Array<number> = []
    while (rests.length < 12) {
      const hold = yield* update
      if (hold?._tag !== "RepeatedReverts") continue
      const rest = hold.resumesAt - (yield* Clock.currentTimeMillis)
      rests.push(Math.round(rest / minute))
      yield* pass(rest / 1_000 - 60)
      assert.strictEqual((yield* update)?._tag, "RepeatedReverts")
      yield* pass(60)
    }
    assert.deepStrictEqual(rests, [10, 20, 40, 80, 160, 320, 640, 1_280, 1_440, 1_440, 1_440, 1_440])
  }).pipe(Effect.provide(modelPorts)))
