import { assert } from "@effect/vitest"
import { Clock, Context, Duration, Effect, Layer, Option, Ref, Schema, Stream, SubscriptionRef } from "effect"
import { HttpClient } from "effect/http"
import { budgetInMemory } from "../../../src/chains/l1/account/GasBudget.ts"
import { L1Account } from "../../../src/chains/l1/account/L1Account.ts"
import { TxManager } from "../../../src/chains/l1/account/TxManager.ts"
import { RollupView } from "../../../src/chains/l1/RollupView.ts"
import { LedgerSource, LedgerUnavailable } from "../../../src/chains/ledger/LedgerSource.ts"
import { CertifiedCheckpoint, Checkpoint, checkpointDigest } from "../../../src/domain/Checkpoint.ts"
import { toHex32, zeroAddress } from "../../../src/domain/Hash.ts"
import { certifyDigest, signDigest } from "../../../src/domain/QuorumCertificate.ts"
import { Offer, Signed } from "../../../src/domain/source/OfferedCheckpoints.ts"
import { validatorKeys } from "../../../src/laboratory/ModelCertificates.ts"
import { modelContracts } from "../../../src/laboratory/ModelChain.ts"
import { ModelTransaction, rawOf } from "../../../src/laboratory/ModelTransaction.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { layerGatherer } from "../../../src/rollup/posting/Gatherer.ts"
import { layerLedgerCheckpoints } from "../../../src/rollup/posting/LedgerCheckpoints.ts"
import { Poster } from "../../../src/rollup/posting/Poster.ts"
import { PostingGetters } from "../../../src/rollup/posting/PostingGetters.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { genesis, openModelPayer } from "../../support/modelPayer.ts"
import { modelGetters } from "../../support/modelPosting.ts"

const { registry } = modelContracts
const keys = validatorKeys("payer", 4)
const settings = {
  deployment: { chainId: 1, registry, vault: zeroAddress, genesis: genesis.id },
  blockTime: Duration.seconds(30),
  checkpointInterval: 2,
  validators: Effect.succeed(keys.map(({ publicKey }, index) => ({ publicKey, url: `http://v${index + 1}/SECRET/` })))
}

const offering = (number, hash = 2n) => ({
  checkpoints: [
    new Checkpoint({ ...genesis, parent: genesis.id, number, blockHash: toHex32(hash), totalProverFees: 9n })
  ]
})
const sound = offering(2)
const all = (offer) => [offer, offer, offer, offer]

/** Stands in for four validators, whose offers the test writes. The universe has real ones. */
const scripted = (chain, offers) =>
  HttpClient.make(Effect.fnUntraced(function*(_, { host, pathname }) {
    const index = Number(host[1]) - 1
    const { publicKey } = keys[index]
    const { secretKey } = keys[offers[index].signsAs ?? index]
    if (pathname.endsWith("signature")) yield* Effect.sleep(offers[index].signsAfter ?? 0)
    const head = (yield* chain.head).state.registry.headId
    const offer = { publicKey, head, checkpoints: [], ...head === genesis.id && offers[index] }
    const { checkpoint = sound.checkpoints[0], epoch = 0n } = offers[index].signs ?? {}
    const sign = () => signDigest(secretKey, checkpointDigest({ chainId: 1n, registry, epoch }, checkpoint.id))
    const json = pathname.endsWith("offer")
      ? Schema.encodeSync(Offer)(offer)
      : Schema.encodeSync(Signed)({ checkpoint, signature: sign(), epoch })
    return { status: 200, headers: {}, stream: Stream.make(Buffer.from(JSON.stringify(json))) }
  }))

const start = Effect.fnUntraced(function*(offers, source = layerGatherer(settings), limits = {}) {
  const model = yield* openModelPayer()
  const getters = modelGetters(model.chain)
  const outside = model.services.pipe(
    Context.add(L1Account, model.account),
    Context.add(PostingGetters, getters),
    Context.add(HttpClient.HttpClient, scripted(model.chain, offers))
  )
  const services = yield* Poster.layer({ ...settings, ...limits }).pipe(
    Layer.provide([source, TxManager.layer({})]),
    Layer.provide(RollupView.layer),
    Layer.provideMerge(Alarms.layer),
    Layer.build,
    Effect.provideContext(outside)
  )
  const alarms = Effect.map(Stream.runHead(Context.get(services, Alarms).changes), Option.getOrThrow)
  return {
    ...model,
    alarms,
    expectStall: Effect.fnUntraced(function*(words) {
      yield* pass("4 minutes")
      const { message, severity } = (yield* alarms).find(({ cause }) => cause._tag === "PostingStalled") ?? {}
      assert.match(message, words)
      assert.notInclude(message, "SECRET")
      assert.strictEqual(severity, "blocking")
    }),
    expectRecovery: Effect.gen(function*() {
      yield* pass("2 minutes")
      assert.include(yield* Effect.flatMap(model.account.blockNumber, getters.stateAt), {
        head: sound.checkpoints[0].id,
        paid: 9n
      })
      assert.isEmpty(yield* alarms)
    })
  }
})

const test = (name, body) => virtual(name, () => Effect.gen(body))

for (
  const [what, offers, words] of [
    [
      "have other intervals",
      [sound, sound, offering(3), offering(3)],
      /3 \(v3\) and 4 \(v4\): offering batch 3 .*join\.json/
    ],
    ["have other blocks", [sound, offering(2, 5n), sound, offering(2, 5n)], /2 \(v2\) and 4 \(v4\): .*another batch 2/],
    [
      "stand still without a word",
      [{}, {}, {}, sound],
      /1 \(v1\), 2 \(v2\) and 3 \(v3\): offering nothing\. Validator 4/
    ],
    ["have batches, and offer none", all({ newest: 9 }), /offering nothing, at batch 9/],
    ["state a fault", all({ trouble: "L1 is slow to finalise" }), /L1 is slow to finalise/]
  ]
) {
  test(`the alarm says what validators offer that ${what}`, function*() {
    const { expectRecovery, expectStall } = yield* start(offers)
    yield* expectStall(words)
    offers.fill(sound)
    yield* expectRecovery
  })
}

for (const [when, signsAfter] of [["before", 0], ["after", 3_000]]) {
  test(`names a wrong signer that answers ${when} the quorum, and registers the checkpoint without it`, function*() {
    const { alarms, chain } = yield* start(
      all({ ...sound, signsAfter: 100 }).with(3, { ...sound, signsAs: 0, signsAfter })
    )
    yield* pass("1 minute")
    assert.strictEqual((yield* chain.head).state.registry.headId, sound.checkpoints[0].id)
    assert.deepStrictEqual((yield* alarms).map(({ message }) => message), [
      "the validator 4 (v4) is left out: its signature for batch 2 is wrong"
    ])
  })
}

for (
  const [what, signs, words] of [
    ["has seen a hand-over first", { epoch: 1n }, /sees a later hand-over/],
    ["has replaced the batch", { checkpoint: offering(2, 3n).checkpoints[0] }, /has replaced batch 2/]
  ]
) {
  test(`calls no signature wrong if its validator ${what}`, function*() {
    const offers = all({ ...sound, signs })
    const { alarms, expectRecovery, expectStall } = yield* start(offers)
    yield* pass(20)
    assert.isEmpty(yield* alarms)
    yield* expectStall(words)
    offers.fill(sound)
    yield* expectRecovery
  })
}

for (
  const [what, part, faulty, words] of [
    ["a provider that keeps transactions", "loses", true, /L1 to include the transaction 0x\w+ with nonce 0/],
    ["an empty account", "funds", 0n, /has 0 ETH/],
    ["a provider that is down", "cut", true, /the line is cut/]
  ]
) {
  test(`the alarm names ${what}`, function*() {
    const offers = all({})
    const { expectRecovery, expectStall, line } = yield* start(offers)
    yield* pass(5)
    const usual = yield* Ref.getAndSet(line[part], faulty)
    offers.fill(sound)
    yield* expectStall(words)
    yield* Ref.set(line[part], usual)
    yield* expectRecovery
  })
}

test("an idle chain is only a warning, also with a failing validator, and when it goes on", function*() {
  const offers = [{}, {}, { newest: 1 }, { trouble: "its node is down" }]
  const { alarms, expectRecovery } = yield* start(offers)
  yield* pass("16 minutes")
  assert.sameMembers((yield* alarms).map(({ cause }) => cause._tag), ["ValidatorFailing", "ChainIdle"])
  offers.fill(sound)
  yield* pass(11)
  assert.isEmpty((yield* alarms).filter(({ severity }) => severity === "blocking"))
  yield* expectRecovery
})

for (
  const [what, checkpoints, words] of [
    ["makes blocks without certificates", Stream.never, /from the ledger at sequencer, which has block 4 already/],
    ["fails", Stream.fail(new LedgerUnavailable({ number: 0, reason: "it is down" })), /it is down/]
  ]
) {
  test(`the alarm names a ledger that ${what}`, function*() {
    const ledger = { name: "sequencer", checkpoints: () => checkpoints, blocks: (number) => Stream.make({ number }) }
    const { expectStall } = yield* start(
      [],
      Layer.provide(layerLedgerCheckpoints(2), Layer.succeed(LedgerSource, ledger))
    )
    yield* pass("1 minute")
    yield* expectStall(words)
  })
}

test("fees above the daily limit are paid as earlier payments become a day old, without a further checkpoint", function*() {
  const paymentBudget = budgetInMemory(10n)
  const { account, alarms, chain } = yield* start(all(sound), undefined, { paymentBudget })
  const at = (yield* Clock.currentTimeMillis) - Duration.toMillis("1430 minutes")
  yield* paymentBudget.write([{ account: account.address, nonce: -1, worst: 6n, cost: 6n, at }])
  const state = Effect.flatMap(account.blockNumber, modelGetters(chain).stateAt)
  const unpaid = Effect.map(alarms, (on) => on.flatMap(({ cause }) => cause.unpaid ?? []))
  yield* pass("9 minutes")
  assert.include(yield* state, { head: sound.checkpoints[0].id, paid: 4n })
  assert.deepStrictEqual(yield* unpaid, [5n])
  yield* pass("7 minutes")
  assert.include(yield* state, { paid: 9n })
  assert.isEmpty(yield* unpaid)
})

test("a derived limit follows a higher price at once, and a lower one once the last day's payments have aged", function*() {
  let limit = 4n
  const paymentBudget = { ...budgetInMemory(0n), derivedFrom: () => Effect.sync(() => limit) }
  const { account, chain } = yield* start(all(sound), undefined, { paymentBudget })
  const paid = Effect.map(Effect.flatMap(account.blockNumber, modelGetters(chain).stateAt), ({ paid }) => paid)
  yield* pass("9 minutes")
  assert.strictEqual(yield* paid, 4n)
  limit = 6n
  yield* pass("7 minutes")
  assert.strictEqual(yield* paid, 6n)

  limit = 1n
  const earlier = {
    account: account.address,
    nonce: -1,
    worst: 50n,
    cost: 50n,
    limit: 58n,
    at: yield* Clock.currentTimeMillis
  }
  yield* paymentBudget.write([...yield* paymentBudget.read, earlier])
  yield* pass("7 minutes")
  assert.strictEqual(yield* paid, 8n)
})

const certified = ({ checkpoints: [checkpoint] }) => {
  const digest = checkpointDigest({ chainId: 1n, registry, epoch: 0n }, checkpoint.id)
  const certificate = certifyDigest(digest, new Map(keys.map(({ secretKey }, seat) => [seat, secretKey])))
  return new CertifiedCheckpoint({ checkpoint, certificate })
}

/** A poster for a sequencer whose ledger has one checkpoint at a time. */
const startForLedger = Effect.fnUntraced(function*(first) {
  const newest = yield* SubscriptionRef.make(first)
  const checkpoints = (after) =>
    Stream.filter(SubscriptionRef.changes(newest), (each) => each?.checkpoint.number > after)
  const ledger = Layer.succeed(LedgerSource, { checkpoints, blocks: () => Stream.never })
  const poster = yield* start([], Layer.provide(layerLedgerCheckpoints(2), ledger))
  return { ...poster, serve: (offer) => SubscriptionRef.set(newest, certified(offer)) }
})

test("a pending registration is cancelled when a sequencer's ledger replaces its checkpoint", function*() {
  const { account, chain, expectRecovery, serve } = yield* startForLedger()
  yield* pass(13)
  yield* serve(offering(2, 5n))
  yield* pass(2)
  const usual = yield* Ref.getAndSet(chain.gasPrice, 150n * 10n ** 9n)
  assert.strictEqual(yield* account.nonceAt("pending"), 2)
  yield* serve(sound)
  yield* pass(5)
  yield* Ref.set(chain.gasPrice, usual)
  yield* expectRecovery
})

test("another account's checkpoint is paid only once the sequencer's ledger has it", function*() {
  const { account, chain, expectRecovery, serve } = yield* startForLedger()
  const call = { kind: "checkpoint", ...certified(sound) }
  const fees = { maxFeePerGas: 10n ** 10n, maxPriorityFeePerGas: 1n }
  yield* chain.send(rawOf(new ModelTransaction({ sender: registry, nonce: 0, gas: 10n ** 6n, ...fees, call })))
  yield* pass("1 minute")
  assert.strictEqual(yield* account.nonceAt("pending"), 0)
  yield* serve(sound)
  yield* expectRecovery
})
