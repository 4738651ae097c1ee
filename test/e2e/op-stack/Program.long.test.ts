// @module-tag realtime
/**
 * SP1's program `op-evm`, compiled natively, on the blocks and witnesses of a real op-geth and op-node.
 *
 * The 500 random blocks contain every type of transaction, deposits that create, fail and overdraw, changes of every
 * setting, an L1 that stalls, and values around each limit.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { isDeepStrictEqual } from "node:util"
import { fromRlp, keccak256, pad, parseEther, size, slice, toHex, toRlp } from "viem"
import { frames } from "../../../examples/op-stack/encoding.ts"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { hasGo } from "../../support/go.ts"
import { hasRust } from "../../support/rust.ts"
import { recorder, usualTerms } from "../evm/limits.ts"
import { signed as sign } from "../evm/signing.ts"
import { blockSeconds, maxDrift, startDrivenChain } from "./DrivenChain.ts"
import { sourceAt, startJudge, witnessOf } from "./judge.ts"
import { headerAt, wait, withField } from "./tools.ts"
import { alloc, deposit, depositor, makeRandomBlocks } from "./traffic.ts"

const test = (name, body) => {
  it.live.skipIf(!hasGo || !hasRust)(
    name,
    () => Effect.gen(body).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
  )
}

const seed = process.env.LIGNUM_TEST_SEED ?? "1"

const split = (hex) => {
  const bytes = Buffer.from(hex.slice(2), "hex")
  const parts = []
  for (let at = 0; at < bytes.length; at += 4 + bytes.readUInt32LE(at)) {
    parts.push(toHex(bytes.subarray(at + 4, at + 4 + bytes.readUInt32LE(at))))
  }
  return parts
}

const decode = (witness) => {
  const [parent, transactions, origin, blocks, toInbox, ...parts] = split(toHex(witness))
  const block = (frame) => ({ signed: split(split(frame)[0]), l1: split(split(frame)[1]) })
  return {
    parent,
    transactions: split(transactions),
    origin,
    blocks: split(blocks).map(block),
    toInbox: split(toInbox),
    parts
  }
}

const encode = ({ blocks, origin, parent, parts, toInbox, transactions }) => {
  return frames([parent, transactions, origin, blocks.map(({ l1, signed }) => [signed, l1]), toInbox, ...parts])
}

const describe = ({ baseFeePerGas, limit, transactions }) => {
  const deposits = transactions.slice(1).filter(({ typeHex }) => typeHex === "0x7e")
  const listed = deposits.map(({ input, mint = 0n }) => `${size(input)} bytes and ${mint} wei`)
  return `${limit}, base fee ${baseFeePerGas}, deposits [${listed.join(", ")}]`
}

test(`agrees with op-geth on 500 random blocks with all limits, one by one and in batches (seed ${seed})`, function*() {
  const random = seededRandom(seed, "op-evm")
  const chain = yield* startDrivenChain(alloc)
  const [, ...blocks] = yield* makeRandomBlocks(chain, random, 501)
  yield* chain.finalize
  const source = yield* sourceAt(chain.urls)
  const judge = yield* startJudge

  const differences = []

  /** Returns how many parts the witness has lacked. */
  const expectAccepted = Effect.fnUntraced(function*(from, to, change = (witness) => witness) {
    const { answer, lacked } = yield* judge.prove(chain.files, source, from, change(yield* witnessOf(source, from, to)))
    const { hash, inbox, stateRoot } = yield* source.block(to)
    const gas = blocks.slice(from - 2, to - 1).reduce((sum, { gasUsed }) => sum + Number(gasUsed), 0)
    if (!isDeepStrictEqual(answer, { hash, stateRoot, inbox, gas })) {
      differences.push(`blocks ${from} to ${to}, ${describe(blocks[to - 2])}: ${answer.invalid ?? "another result"}`)
    }
    return lacked.length
  })
  const lacked = yield* Effect.forEach(blocks, ({ number }) => expectAccepted(Number(number), Number(number)))

  // op-node replaces a block with an invalid transaction by one with only its deposits.
  const refused = blocks.filter(({ signed, transactions }) =>
    signed.length > 0 && transactions.at(-1).typeHex === "0x7e"
  )
  for (const { limit, number, signed } of refused) {
    const witness = decode(yield* witnessOf(source, Number(number), Number(number)))
    witness.blocks[0].signed = signed
    const { answer } = yield* judge.prove(chain.files, source, Number(number), encode(witness))
    if (answer.invalid === undefined) differences.push(`block ${number}, ${limit}: only op-geth refuses it`)
  }
  assert.deepStrictEqual(differences, [])

  for (let from = 2, to; from <= 501; from = to + 1)
    yield* expectAccepted(from, to = Math.min(from + random.integer(60), 501))
  // The dry run finds every kind of part, not only those that this op-geth leaves out.
  yield* expectAccepted(300, 309, (witness) => encode({ ...decode(witness), parts: [] }))
  assert.deepStrictEqual(differences, [])

  const deposits = blocks.flatMap(({ transactions }) =>
    transactions.slice(1).filter(({ typeHex }) => typeHex === "0x7e")
  )
  const receipts = yield* Effect.forEach(deposits, ({ hash }) => wait(chain.l2.getTransactionReceipt({ hash })))
  const kinds = (of) => new Set(blocks.map(of)).size - 1
  const info = (from, to) => kinds(({ transactions }) => slice(transactions[0].input, from, to))
  const ofType = (type) =>
    blocks.flatMap(({ transactions }) => transactions).filter(({ typeHex }) => typeHex === type).length
  const seen = {
    incompleteWitnesses: lacked.filter(Boolean).length,
    ...Object.fromEntries(["0x0", "0x1", "0x2", "0x4"].map((type) => [`transactions of type ${type}`, ofType(type)])),
    depositsThatCreate:
      receipts.filter(({ contractAddress, status }) => contractAddress && status === "success").length,
    depositsThatFail: receipts.filter(({ status }) => status === "reverted").length,
    depositsThatOverdraw: deposits.filter(({ value }) => value === parseEther("1000")).length,
    depositsWithTooMuchInitCode: deposits.filter(({ input, to }) => to === null && size(input) > 49_152).length,
    wideMints: deposits.filter(({ mint }) => mint >= 2n ** 128n).length,
    widePrices:
      blocks.flatMap(({ transactions }) => transactions).filter(({ gasPrice }) => gasPrice >= 2n ** 128n).length,
    wideBaseFees: blocks.filter(({ baseFeePerGas }) => baseFeePerGas >= 2n ** 64n).length,
    validAtLimits: blocks.filter(({ signed }) => signed.length > 0).length - refused.length,
    invalidAtLimits: refused.length,
    beyondTheDrift: blocks.filter(({ origin, timestamp }) => timestamp - origin.timestamp > maxDrift).length,
    withdrawalRoots: kinds(({ withdrawalsRoot }) => withdrawalsRoot),
    gasLimits: kinds(({ gasLimit }) => gasLimit),
    feeMarkets: kinds(({ extraData }) => slice(extraData, 1, 9)),
    lowestFees: kinds(({ extraData }) => slice(extraData, 9)),
    feeScalars: info(4, 12),
    blobFees: info(68, 100),
    batchers: info(132, 164),
    operatorFees: info(164, 176),
    footprintScalars: info(176, 178)
  }
  console.log(seen)
  for (const [name, count] of Object.entries(seen)) assert.isAbove(count, 0, name)
  assert.isAbove(seen.validAtLimits, seen.invalidAtLimits)

  const { bpo1Time } = chain.files.l1
  const [{ number: height }] = blocks.filter(({ origin }) => origin.timestamp > chain.files.l1.bpo1Time)
  const later = { ...chain.files, l1: { ...chain.files.l1, bpo1Time: 2 * bpo1Time } }
  const { answer } = yield* judge.prove(
    later,
    source,
    Number(height),
    yield* witnessOf(source, Number(height), Number(height))
  )
  assert.notStrictEqual(answer.hash, blocks[Number(height) - 2].hash, "L1's fork has changed the first transaction")
})

/** Block 3 has a deposit and a signed transaction. Validators sign the header, so another hash would be no defence. */
test("refuses each false input for its own reason", function*() {
  const chain = yield* startDrivenChain(alloc)
  const mint = parseEther("3")
  const payment = { to: pad("0xa11ce", { size: 20 }), value: 1n }
  yield* chain.makeBlock([])
  yield* chain.sendToL1(depositor, deposit(chain.portal, mint, { ...payment, value: mint }))
  yield* chain.makeBlock([])
  yield* chain.makeBlock([payment])
  yield* chain.finalize
  const source = yield* sourceAt(chain.urls)
  const { ask, prove } = yield* startJudge
  const [parent, block] = yield* Effect.forEach([2, 3], source.block)
  const given = yield* witnessOf(source, 3, 3)
  const { lacked } = yield* prove(chain.files, source, 3, given)
  const honest = decode(given)
  honest.parts.push(...lacked)
  const answerTo = (change, known = parent, files = chain.files) => {
    const witness = structuredClone(honest)
    change(witness, witness.blocks[0])
    return ask(files, known, encode(witness))
  }
  assert.strictEqual((yield* answerTo(() => {})).hash, block.hash)

  const word = pad(toHex(mint)).slice(2)
  const larger = (receipt) => receipt.replace(word, `${word.slice(0, -1)}1`)
  const [, [, realDeposit]] = fromRlp(yield* chain.l2.rpc("debug_getRawBlock", "0x3"))
  const withSignature = (signed, change) => {
    const fields = fromRlp(slice(signed[0], 1))
    signed[0] = `0x02${toRlp([...fields.slice(0, -3), ...change(...fields.slice(-3))]).slice(2)}`
  }
  const order = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n
  const terms = { ...payment, chainId: chain.l2.chain.id, nonce: 0, gas: 21_000n, maxFeePerGas: 10n ** 11n }
  const [ofOtherChain, overdrawn] = yield* Effect.forEach([{ chainId: 1 }, { value: 10n ** 30n }], (change) => {
    return wait(chain.l2.account.signTransaction({ ...terms, ...change }))
  })
  const wide = {
    ...usualTerms({ baseFee: 0n, chainId: chain.l2.chain.id, nonce: 0 }),
    to: recorder,
    maxFeePerGas: 2n ** 128n
  }
  const signWide = (change) => wait(sign({ ...wide, ...change }))
  const [widely, tooWidely, free] = yield* Effect.forEach([
    {},
    { maxFeePerGas: 2n ** 190n },
    { maxFeePerGas: 0n, maxPriorityFeePerGas: 0n }
  ], signWide)
  const withCap = (bytes, cap) => `0x02${toRlp(fromRlp(slice(bytes, 1)).with(3, cap)).slice(2)}`
  const lies = [
    ["another parent", (all) => all.parent = withField(all.parent, 3, keccak256("0x"))],
    ["the parent has other transactions", (all) => all.transactions[0] = `${all.transactions[0].slice(0, -6)}ffffff`],
    ["the parent has another L1 origin", (all) => all.origin = withField(all.origin, 15, "0x01")],
    ["the batch has no block", (all) => all.blocks = []],
    ["neither signed nor from L1", (_, { signed }) => signed.push(realDeposit)],
    ["neither signed nor from L1", (_, { signed }) => signed.push("0x7dc0")],
    ["neither signed nor from L1", (_, { signed }) => signed.push(`0x00${realDeposit.slice(2)}`)],
    ["nonce 0 too low", (_, { signed }) => signed.push(signed[0])],
    ["a signature is invalid", (_, { signed }) => withSignature(signed, (odd, r) => [odd, r, "0x"])],
    [
      "a signature is invalid",
      (_, { signed }) =>
        withSignature(signed, (odd, r, s) => [odd === "0x" ? "0x01" : "0x", r, toHex(order - BigInt(s))])
    ],
    ["invalid chain ID", (_, { signed }) => signed[0] = ofOtherChain],
    ["lack of funds", (_, { signed }) => signed[0] = overdrawn],
    ["lack of funds", (_, { signed }) => signed[0] = tooWidely],
    // Another fee cap under the same signature has another sender, who has nothing.
    ["lack of funds", (_, { signed }) => signed[0] = withCap(widely, toHex(2n ** 135n))],
    ["lack of funds", (_, { signed }) => signed[0] = withCap(free, toHex(2n ** 135n))],
    ["nonce 0 too low", (_, { signed }) => signed.push(widely, widely)],
    ["cannot be decoded", (_, { signed }) => signed[0] = withCap(widely, toHex(2n ** 128n, { size: 18 }))],
    ["cannot be decoded", (_, { signed }) => signed[0] = `${widely}00`],
    ["a signature is invalid", (_, { signed }) => {
      signed[0] = widely
      withSignature(signed, (odd, r, s) => [odd === "0x" ? "0x01" : "0x", r, toHex(order - BigInt(s))])
    }],
    ["another parent", (all) => all.parent = withField(all.parent, 15, toHex(2n ** 71n))],
    ["other receipts", (_, first) => first.l1 = first.l1.map(larger)],
    ["other receipts", (_, first) => first.l1 = first.l1.filter((receipt) => !receipt.includes(word))],
    ["other receipts", (_, { l1 }) => l1.push(l1.find((receipt) => receipt.includes(word)))],
    // The deposit's L1 block is left out, comes twice, or is invented.
    ["does not follow", (all, first) => first.l1 = [all.toInbox[0]]],
    ["does not follow", (all, { l1 }) => all.blocks.push({ signed: [], l1 })],
    ["does not follow", (_, { l1 }) => l1[0] = withField(l1[0], 15, "0x01")],
    ["does not follow", (all) => all.toInbox = [all.origin]],
    ["older than its L1 origin", (_, { l1 }) => l1[0] = withField(l1[0], 11, "0xffffffff")],
    ["over 30 minutes old", (all, { signed }) => all.blocks = [...idle(maxDrift), { signed, l1: [] }]],
    ["has run ahead of L1", (all, { l1 }) => all.blocks = [...idle(maxDrift + blockSeconds), { signed: [], l1 }]]
  ]
  const idle = (seconds) => Array.from({ length: seconds / blockSeconds }, () => ({ signed: [], l1: [] }))
  for (const [reason, change] of lies) {
    const witness = structuredClone(honest)
    change(witness, witness.blocks[0])
    // A false block may read more, and a cheating validator would supply that.
    assert.include((yield* prove(chain.files, source, 3, encode(witness))).answer.invalid, reason, String(change))
  }
  assert.include((yield* answerTo(() => {}, { ...parent, stateRoot: block.stateRoot })).invalid, "another parent")

  // A deposit that fails is still valid, so a gap must never pass for its failure.
  const gaps = yield* Effect.forEach(honest.parts, (_, i) => answerTo(({ parts }) => parts[i] = `${parts[i]}00`))
  assert.isAbove(gaps.filter(({ invalid }) => invalid).length, 10)
  for (const { hash, invalid } of gaps)
    assert.isTrue(hash === block.hash || invalid.includes("lacks the part"), invalid)

  // An invented L1 block passes, and shows in the inbox, which the portal's game compares with L1.
  const invented = yield* answerTo((all, { l1 }) => {
    l1[0] = withField(l1[0], 15, "0x01")
    all.toInbox = []
  })
  assert.strictEqual(invented.inbox, keccak256(withField(honest.blocks[0].l1[0], 15, "0x01")))

  const genesis = yield* source.block(0)
  const first = yield* headerAt(chain.l2, 0)
  const fromGenesis = yield* answerTo((all) => Object.assign(all, { parent: first, transactions: [] }), genesis)
  assert.include(fromGenesis.invalid, "must start after the genesis")

  const { genesis: { config }, l1, rollup } = chain.files
  const inConfig = (change) => ({ genesis: { ...chain.files.genesis, config: { ...config, ...change } } })
  const mistakes = [
    ["--op-node-config names a genesis", { genesis: rollup, rollup: chain.files.genesis }],
    ["Name op-geth's genesis", { genesis: { config: l1 } }],
    ["schedules the fork karst", { rollup: { ...rollup, karst_time: 2 ** 40 } }],
    ["schedules the fork interop", { rollup: { ...rollup, interop_time: 0 } }],
    ["schedules the fork osaka", inConfig({ osakaTime: 0 })],
    ["`jovian_time` is not set", { rollup: { ...rollup, jovian_time: null } }],
    ["`jovianTime` is in the future", inConfig({ jovianTime: 2 ** 40 })],
    ["`isthmus_time` is no time before Jovian", { rollup: { ...rollup, isthmus_time: 5 } }],
    ["`alt_da` is unknown", { rollup: { ...rollup, alt_da: {} } }],
    ["`karsttime` is unknown", inConfig({ karsttime: 5 })],
    ["`block_time` is no positive number", { rollup: { ...rollup, block_time: "2" } }],
    ["is no contract's address", { rollup: { ...rollup, l1_system_config_address: pad("0x", { size: 20 }) } }],
    ["--genesis is not that of", inConfig({ chainId: 10 })],
    ["--l1-genesis is not that of", { l1: { config: { ...l1, chainId: 1 } } }],
    ["L1Block", { genesis: { config, alloc: {} } }],
    ["`blobSchedule.next` is unknown", { l1: { ...l1, nextTime: 1, blobSchedule: { ...l1.blobSchedule, next: {} } } }],
    ["no fork has both", { l1: { ...l1, blobSchedule: {} } }]
  ]
  for (const [reason, change] of mistakes) assert.include((yield* ask({ ...chain.files, ...change })).invalid, reason)
})
