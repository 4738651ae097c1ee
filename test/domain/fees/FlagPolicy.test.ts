import { assert, describe, it } from "@effect/vitest"
import { Result, Schema } from "effect"
import { ProverPrice } from "../../../src/domain/Amount.ts"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import {
  flagIn,
  type FlagPolicy,
  lateFlagIn,
  type LowMargin,
  marginAt,
  nextLowMargin,
  wantsFlag,
  wantsRaise
} from "../../../src/domain/fees/FlagPolicy.ts"

const policy: FlagPolicy = { costPerGas: 700n, minMargin: 50n, leafShare: 7_500, flagAfter: 60n }
const header = (price: bigint, timestamp: bigint) => ({ proverPrice: ProverPrice.make(price), timestamp })
const standing = {
  epoch: 9n,
  multiplier: 1_000_000n,
  flagged: false,
  registered: true,
  reputation: 1n,
  updates: 3n,
  minUpdates: 3n
}
const between = (minimum: bigint, maximum: bigint) => Schema.BigInt.check(Schema.isBetweenBigInt({ minimum, maximum }))

/** The row after some headers, 6 seconds apart. */
const after = (...prices: ReadonlyArray<bigint>) =>
  prices.reduce<LowMargin | undefined>(
    (low, price, i) => nextLowMargin(low, header(price, BigInt(6 * i)), policy),
    undefined
  )

describe("FM-3: when an operator flags", () => {
  it("the margin is the leaf share of the price less the cost, and may be negative", () => {
    assert.strictEqual(marginAt(ProverPrice.make(1_000n), policy), 50n)
    assert.strictEqual(marginAt(ProverPrice.make(999n), policy), 49n)
    assert.strictEqual(marginAt(ProverPrice.make(0n), policy), -700n)
  })

  it("a price at the floor is enough, one below it begins a row, and the row ends with the next good price", () => {
    assert.isUndefined(after(1_000n))
    assert.deepStrictEqual(after(1_000n, 999n), { since: 6n, until: 6n, margin: 49n })
    assert.deepStrictEqual(after(1_000n, 999n, 900n), { since: 6n, until: 12n, margin: -25n })
    assert.isUndefined(after(999n, 900n, 1_000n))
    assert.deepStrictEqual(after(999n, 1_000n, 999n), { since: 12n, until: 12n, margin: 49n })
  })

  it("a dip is no reason: the row must last, by the headers' own time", () => {
    const lasting = (seconds: bigint) => wantsFlag({ since: 100n, until: 100n + seconds, margin: -1n }, policy)
    assert.isTrue(Result.isFailure(lasting(59n)))
    assert.isTrue(Result.isSuccess(lasting(60n)))
    assert.deepStrictEqual(
      lasting(12n),
      Result.fail({ _tag: "LowForMoments", margin: -1n, minMargin: 50n, lasted: 12n, flagAfter: 60n })
    )
    assert.deepStrictEqual(wantsFlag(undefined, policy), Result.fail({ _tag: "PaysEnough", minMargin: 50n }))
  })

  it("the signal must take it: once per epoch, by a prover that is registered and active", () => {
    assert.deepStrictEqual(flagIn(standing), Result.succeed(9n))
    assert.deepStrictEqual(flagIn({ ...standing, flagged: true }), Result.fail({ _tag: "FlaggedAlready", epoch: 9n }))
    assert.deepStrictEqual(flagIn({ ...standing, registered: false }), Result.fail({ _tag: "NotRegistered" }))
    assert.deepStrictEqual(
      flagIn({ ...standing, updates: 2n }),
      Result.fail({ _tag: "TooFewUpdates", updates: 2n, minUpdates: 3n })
    )
    assert.deepStrictEqual(flagIn({ ...standing, reputation: 0n }), Result.fail({ _tag: "NoReputation" }))
  })

  it.prop("a row is exactly the newest headers that all leave too little", [
    Schema.Array(between(900n, 1_100n)).check(Schema.isMinLength(1), Schema.isMaxLength(30))
  ], ([prices]) => {
    const low = after(...prices)
    const first = prices.findLastIndex((price) => marginAt(ProverPrice.make(price), policy) >= policy.minMargin) + 1
    if (first === prices.length) return assert.isUndefined(low)
    assert.deepStrictEqual(low, {
      since: BigInt(6 * first),
      until: BigInt(6 * (prices.length - 1)),
      margin: marginAt(ProverPrice.make(prices[prices.length - 1]!), policy)
    })
  })
})

describe("FM-7: where only late flags count", () => {
  const facts = {
    signalIdle: 600,
    now: 700n,
    idleSince: 100n,
    header: { proverPrice: 800n, signalMultiplier: 1_000_000n }
  }
  const decide = (change, own = {}) =>
    Result.match(lateFlagIn({ ...standing, ...own }, { ...facts, ...change }, policy), {
      onSuccess: () => "flags",
      onFailure: ({ _tag }) => _tag
    })

  it("a node flags once the idle clock has run long enough", () => {
    assert.strictEqual(decide({}), "flags")
    assert.strictEqual(decide({ now: 699n }), "BlocksOnTime")
    assert.strictEqual(decide({ idleSince: undefined }), "BlocksOnTime")
    assert.strictEqual(decide({ idleSince: undefined, signalIdle: 0 }), "flags")
    assert.strictEqual(decide({ now: 699n }, { registered: false }), "NotRegistered")
  })

  it("it does not flag again for a raise that headers do not show yet", () => {
    assert.strictEqual(decide({}, { multiplier: 1_250_000n }), "RaisedEnough")
    assert.strictEqual(decide({}, { multiplier: 1_249_999n }), "flags")
    assert.strictEqual(decide({ header: { proverPrice: 800n, signalMultiplier: 0n } }), "flags")
  })

  it("it wants to hold updates only if its flag can bring a full step", () => {
    const parameters = { ...defaultParameters, market: { signalIdle: 600 } }
    const wants = (state, signal = {}, rules = parameters) =>
      wantsRaise(state, { multiplier: 1_000_000n, provers: 2, ...signal }, rules)
    const held = (_tag) => ({ _tag: "Held", hold: { _tag } })
    const waits = { _tag: "BlocksOnTime" }
    for (const state of [waits, { _tag: "FlagSent" }, { _tag: "FlaggedAlready" }, held("AnotherFirst")])
      assert.isTrue(wants(state))
    const others = ["PaysEnough", "LowForMoments", "RaisedEnough", "NotRegistered", "TooFewUpdates", "NoReputation"]
      .map((_tag) => ({ _tag }))
    for (const state of [undefined, ...others, held("BudgetSpent"), { _tag: "Failed", error: "CallRefused" }])
      assert.isFalse(wants(state))
    assert.deepStrictEqual([6_400_000n, 6_400_001n].map((multiplier) => wants(waits, { multiplier })), [true, false])
    assert.isFalse(wants(waits, { provers: 1 }), "one prover is no quorum")
    assert.isFalse(wants({ _tag: "FlagSent" }, {}, defaultParameters))
  })
})
