/** STAND-IN for L1 and the store, which lets a test set each fact that the outbox reads, and see each of its writes. */
import { Effect, Option, SubscriptionRef } from "effect"
import { toHex32 } from "../../../../src/domain/Hash.ts"
import { Outgoing, Variant } from "../../../../src/domain/outbox/Outgoing.ts"
import { account, fees, gas, policy } from "../../../domain/outbox/account.ts"

const variant = (id, cancels) => new Variant({ hash: toHex32(BigInt(id)), raw: `0x0${id}`, cancels })
export const first = variant(1, false)
export const bumped = variant(2, false)
export const cancellation = variant(3, true)

/** The variants cost at most 42,240,000, 59,400,000 and 9,366,000 wei. */
const terms = {
  [first.raw]: { limit: 120_000n, fees: fees(352n, 32n) },
  [bumped.raw]: { limit: 150_000n, fees: fees(396n, 36n) },
  [cancellation.raw]: { limit: 21_000n, fees: fees(446n, 41n) }
}

export const identity = { key: "a..b", subject: "the update", block: 12, worth: null, expiresAt: null }

export const outgoingWith = (changes) =>
  new Outgoing({ ...identity, kind: "update", nonce: 7, state: "pending", variants: [first], ...changes })

export const blockAt = (number) => ({ number, hash: `block ${number}`, timestamp: 864_000n })

/** Returns the outbox's context, the `facts` that a test may change, and the list of writes and signatures. */
export const makeStandIn = Effect.fnUntraced(function*(changes) {
  const facts = {
    ...account,
    block: blockAt(100),
    tip: { hash: "tip" },
    reorganisations: 0,
    own: { claimed: 0n, credited: 0n },
    updates: [],
    receipts: {},
    uses: {},
    mempool: [],
    confirmed: [],
    reverts: [],
    notes: {},
    call: Effect.succeed(gas),
    sending: Effect.void,
    ...changes
  }
  const writes = []
  const alarms = {}
  const read = (name) => Effect.sync(() => facts[name])
  const find = (lookUp) => Effect.sync(() => Option.fromUndefinedOr(lookUp()))
  const record = (name, result) => (...values) => Effect.as(Effect.sync(() => writes.push([name, ...values])), result)
  const l1 = {
    sender: "the sender",
    balance: read("balance"),
    gasMarket: read("market"),
    nextNonce: read("nextNonce"),
    pendingNonce: read("pendingNonce"),
    receipt: (hash) => find(() => facts.receipts[hash]),
    useOf: (nonce) => find(() => facts.uses[nonce]),
    knows: (hash) => Effect.sync(() => facts.mempool.includes(hash)),
    dryRun: () => facts.call,
    dryRunSigned: () => facts.call,
    sizeOf: () => 100,
    feesOf: ({ raw }) => terms[raw].fees,
    worstCost: ({ raw }) => terms[raw].limit * terms[raw].fees.maxFeePerGas,
    checkOwn: () => Effect.void,
    send: ({ hash }) => Effect.andThen(record("send")(hash), facts.sending),
    sign: (call, nonce, ...bid) => record("sign", { ...first, nonce })(call, nonce, ...bid),
    resign: ({ hash }, ...bid) => record("resign", bumped)(hash, ...bid),
    cancel: ({ hash }, ...bid) => record("cancel", cancellation)(hash, ...bid)
  }
  const store = {
    inFlight: find(() => facts.pending),
    outgoing: () => find(() => facts.duplicate),
    confirmedFrom: (from) => Effect.sync(() => facts.confirmed.filter(({ nonce }) => nonce >= from)),
    spendings: (since) => Effect.sync(() => facts.spendings.filter(({ at }) => at >= since)),
    revertsInARow: (kind) => Effect.sync(() => facts.reverts.filter((revert) => revert.kind === kind)),
    note: (name) => find(() => facts.notes[name]),
    putNote: (name, text) => record("putNote")(name, JSON.parse(text)),
    putOutgoing: record("putOutgoing", true),
    putVariant: record("putVariant"),
    settleOutgoing: record("settleOutgoing")
  }
  const sender = {
    policy,
    l1,
    store,
    view: { present: Effect.sync(() => ({ ...facts })) },
    alarms: { observe: (source, condition) => Effect.sync(() => void (alarms[source] = condition)) },
    earnings: { confirm: () => Effect.void },
    state: yield* SubscriptionRef.make({ isKnown: true }),
    memory: { overdue: false, refusals: new Map() }
  }
  return { sender, facts, writes, alarms, state: SubscriptionRef.get(sender.state) }
})
