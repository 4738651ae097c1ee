/** What the outbox signs and records after L1 has used a nonce, while its cache or its store is behind. */
import { expect, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { enqueueTransaction } from "../../../../src/prover/roles/outbox/Enqueue.ts"
import { storedPending } from "../../../../src/prover/roles/outbox/StoredTransactions.ts"
import { account, gas, policy } from "../../../domain/outbox/account.ts"

const hash = `0x${"ab".repeat(32)}`
const block = { ...account.block, hash }

/** STAND-IN for the outbox's services. The cache has 7 as the account's next nonce. */
const senderWith = (l1, store) => ({
  policy,
  l1,
  store,
  view: { present: Effect.succeed({ block }) },
  alarms: { observe: () => Effect.void },
  earnings: { confirm: () => Effect.void },
  memory: { overdue: false, refusals: new Map(), account: { facts: account, blockHash: hash, at: 0 } }
})

it.effect("ND-3: a transaction gets L1's next nonce and gas price, and not the cached ones", () =>
  Effect.gen(function*() {
    const signed = []
    const l1 = {
      balance: Effect.succeed(account.balance),
      gasMarket: Effect.succeed({ baseFee: 200n, priorityFee: 32n }),
      nextNonce: Effect.succeed(8),
      pendingNonce: Effect.succeed(8),
      sizeOf: () => 100,
      sign: (_, nonce, limit, fees) => {
        signed.push([nonce, limit, fees])
        return Effect.succeed({ hash, nonce, raw: "0x01" })
      }
    }
    const store = {
      inFlight: Effect.succeedNone,
      confirmedFrom: () => Effect.succeed([]),
      outgoing: () => Effect.succeedNone,
      spendings: () => Effect.succeed([]),
      note: () => Effect.succeedNone,
      putOutgoing: () => Effect.succeed(true)
    }
    const intent = { call: { kind: "flag" }, key: "1", subject: "a flag", block: null, worth: null, expiresAt: null }
    yield* enqueueTransaction(senderWith(l1, store), { ...intent, gas, expected: [] })
    expect(signed).toEqual([[8, 120_000n, { maxFeePerGas: 432n, maxPriorityFeePerGas: 32n }]])
  }))

it.effect.each([
  ["has succeeded", { succeeded: true, cost: 55n }, { outcome: "done", cost: 55n, paid: 55n }],
  ["has reverted", { succeeded: false, cost: 34n }, { outcome: "reverted", cost: 34n, paid: 34n }],
  ["has no receipt", undefined, undefined]
])(
  "ND-3: an unreadable transaction that %s is abandoned with its receipt's cost",
  ([, receipt, spending]) =>
    Effect.gen(function*() {
      const ended = []
      const l1 = {
        useOf: (nonce) => nonce === 6 ? Effect.succeedSome({ hash }) : Effect.succeedNone,
        receipt: () => Effect.succeed(Option.fromUndefinedOr(receipt))
      }
      const store = {
        inFlight: Effect.suspend(() => ended.length > 0 ? Effect.succeedNone : Effect.fail({ id: hash, nonce: 6 })),
        settleOutgoing: (...end) => Effect.sync(() => ended.push(end))
      }
      expect(yield* storedPending(senderWith(l1, store))).toBeUndefined()
      expect(ended).toEqual([[hash, "abandoned", spending]])
    })
)
