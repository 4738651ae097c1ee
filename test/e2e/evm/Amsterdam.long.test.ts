// @module-tag realtime
/**
 * What Amsterdam changes in a whole block, on a real geth. SP1's program `evm` runs natively.
 *
 * It covers a batch across the fork, false header fields, and the limits on execution gas, state gas and the block
 * access list.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { keccak256, toHex } from "viem"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { hasGo } from "../../support/go.ts"
import { hasRust } from "../../support/rust.ts"
import { executionCap, newAccountGas, unusedAddress } from "./amsterdamLimits.ts"
import { changingBlocks, changingWitnesses, inHeader, omitAll, sourceAt, startChain, withOnly } from "./chain.ts"
import { startJudge } from "./Judge.ts"
import { limitAccounts, nextBlock, rich, usualTerms } from "./limits.ts"
import { buildBlock, makeRandomBlocks } from "./randomBlocks.ts"
import { number, signed } from "./signing.ts"
import { assemble, genesisAccounts } from "./transactions.ts"

const test = (name, body) =>
  it.live.skipIf(!hasGo || !hasRust)(
    name,
    () => Effect.gen(body).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
  )

/** Positions in a header. */
const gasLimitAt = 9
const gasUsedAt = 10
const accessListAt = 21
const slotAt = 22

/** A block's timestamp is its height. */
const openChain = Effect.fnUntraced(function*({ amsterdamTime = 0, gasLimit = 30_000_000n }) {
  const geth = yield* startChain({
    alloc: { ...genesisAccounts(100), ...limitAccounts },
    forks: { amsterdamTime },
    gasLimit
  })
  const source = yield* sourceAt(geth.url)
  const { prove } = yield* startJudge
  const rules = { genesis: { config: geth.genesis.config }, allowWithdrawals: true }
  const sign = async (transactions) => {
    const next = await nextBlock(geth.client)
    return Promise.all(
      transactions.map((each, i) => signed({ ...usualTerms(next), nonce: next.nonce + BigInt(i), ...each }))
    )
  }

  /** Fails with geth's reason. Otherwise the program must accept the new block, which this returns. */
  const addBlock = Effect.fnUntraced(function*(transactions, withdrawals = []) {
    const build = async () => buildBlock(geth, await sign(transactions), { withdrawals })
    yield* Effect.tryPromise({ try: build, catch: ({ details }) => details })
    const block = yield* source.block(yield* source.finalHeight)
    assert.deepInclude(yield* prove(rules, source, block.height), { hash: block.hash })
    return block
  })
  const refusalOf = ({ height }, change) =>
    Effect.map(prove(rules, changingBlocks(source, change), height), ({ invalid }) => invalid)
  return { addBlock, geth, prove, refusalOf, rules, sign, source }
})

const withField = (position, value) => inHeader((header) => header.with(position, value))

test("accepts a batch across the fork, but only under rules with the fork's time", function*() {
  const { geth, prove, rules, source } = yield* openChain({ amsterdamTime: 11, gasLimit: 60_000_000n })
  const random = seededRandom("1", "fork")
  for (const hasStateGas of [false, true]) {
    yield* Effect.promise(() =>
      makeRandomBlocks(geth, random, 10, { bystanders: 100, hasDelegations: true, hasStateGas })
    )
  }
  const { hash } = yield* source.block(20)
  assert.deepInclude(yield* prove(rules, source, 1, 20), { hash })
  assert.deepInclude(yield* prove(rules, yield* sourceAt(yield* changingWitnesses(geth, omitAll)), 1, 20), { hash })
  for (const [amsterdamTime, reason] of [
    [undefined, /block 11: .*the rules do not/],
    [12, /block 11: .*the rules do not/],
    [10, /block 10: .*access list/i]
  ]) {
    const { invalid } = yield* prove({ genesis: { config: { ...geth.genesis.config, amsterdamTime } } }, source, 1, 20)
    assert.match(invalid, reason)
  }
})

test("checks the new fields of a header, and takes only the slot's number on trust", function*() {
  const { addBlock, refusalOf } = yield* openChain({})
  const transfer = yield* addBlock([{ to: unusedAddress(0), value: 1n }])
  const lies = [
    [/access list hash/i, withField(accessListAt, keccak256("0xc0"))],
    [/access list/i, inHeader((header) => header.slice(0, accessListAt))],
    [/access list|cannot be decoded/i, inHeader((header) => header.toSpliced(accessListAt, 1))],
    [/slot number/i, inHeader((header) => header.slice(0, slotAt))],
    [/cannot be decoded/, withField(slotAt, number(2n ** 64n))],
    [/cannot be decoded/, withField(slotAt, "0x0001")],
    [/field of a later fork/, inHeader((header) => [...header, "0x01"])],
    // The header states the larger of execution gas and state gas, and the receipt their sum.
    [/gas used/i, withField(gasUsedAt, number(21_000n))],
    [/gas used/i, withField(gasUsedAt, number(21_000n + newAccountGas))]
  ]
  for (const [i, [reason, change]] of lies.entries())
    assert.match(yield* refusalOf(transfer, change), reason, `lie ${i}`)
  assert.strictEqual(transfer.gas, newAccountGas)

  const otherSlot = withField(slotAt, number(2n ** 64n - 1n))
  assert.isUndefined(yield* refusalOf(transfer, otherSlot))
  assert.include(
    yield* refusalOf(yield* addBlock([{ data: assemble("SLOTNUM", 0, "SSTORE") }]), otherSlot),
    "another state root"
  )
})

const idle = (gas) => ({ to: rich.address, gas })
const burning = (gas) => ({ data: "0xfe", gas })
const withdrawal = (i) => ({ index: toHex(i), validatorIndex: "0x0", address: unusedAddress(i), amount: toHex(i % 2) })

/** The accounts and slots that the system calls touch in each block. */
const systemItems = 25

/** `make` returns the transactions and withdrawals of a block that is so many steps above the limit. */
const blockLimits = {
  "execution gas": {
    gasLimit: 10_000_000n,
    make: (step) => [[burning(4_000_000n), idle(6_000_000n + step)]],
    reason: /gas limit reached|more gas than the block has left/
  },
  "execution gas, of which a transaction reserves at most 2^24": {
    gasLimit: 20_000_000n,
    make: (step) => [[burning(20_000_000n - executionCap + step), idle(19_000_000n)]],
    reason: /gas limit reached|more gas than the block has left/
  },
  "state gas": {
    gasLimit: 10_000_000n,
    make: (step) => [[{ to: unusedAddress(step), value: 1n }, idle(10_000_000n - newAccountGas + step)]],
    reason: /gas limit reached|more gas than the block has left/
  },
  "access list, which may have an item for each 2,000 gas": {
    gasLimit: 100_000n,
    make: (step) => [[], Array.makeBy(50 - systemItems + Number(step), withdrawal)],
    reason: /access list.*exceed/i
  }
}

for (const [name, { gasLimit, make, reason }] of Object.entries(blockLimits)) {
  test(`agrees with geth on the limit of a block's ${name}`, function*() {
    const { addBlock, refusalOf } = yield* openChain({ gasLimit })
    // geth makes no block above the limit, so the program gets one whose limit is lower by a step.
    const lowered = withField(gasLimitAt, number(gasLimit - 1n))
    assert.isUndefined(yield* refusalOf(yield* addBlock(...make(-1n)), lowered))
    assert.match(yield* refusalOf(yield* addBlock(...make(0n)), lowered), reason)
    assert.match(yield* Effect.flip(addBlock(...make(1n))), reason)
  })
}

test("agrees with geth that a transaction has less than 2^32 gas", function*() {
  const { addBlock, refusalOf, sign } = yield* openChain({ gasLimit: 2n ** 33n })
  yield* addBlock([idle(2n ** 32n - 2n)])
  const tooMuch = [idle(2n ** 32n)]
  assert.match(yield* Effect.flip(addBlock(tooMuch)), /gas limit too high/)
  const [bytes] = yield* Effect.promise(() => sign(tooMuch))
  assert.match(yield* refusalOf(yield* addBlock([idle(2n ** 32n - 1n)]), withOnly(bytes)), /gas limit exceeds/i)
})
