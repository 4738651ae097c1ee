/** The view behind the product's pool of providers, of which some invent, change or hide logs. */
import { assert, describe } from "@effect/vitest"
import { Clock, Context, Effect, Layer, Option, Stream, Struct } from "effect"
import { numberToHex } from "viem/utils"
import { unspammableKinds } from "../../../../src/chains/l1/logs/OversizedBlocks.ts"
import { L1, mapRequests } from "../../../../src/chains/l1/L1.ts"
import { connect } from "../../../../src/chains/l1/providers/Connection.ts"
import { blocksOf } from "../../../../src/chains/l1/providers/Replies.ts"
import { afterEvent, beforeDeployment, exactSince } from "../../../../src/chains/l1/RollupState.ts"
import { EventListener, RollupMemory, RollupView } from "../../../../src/chains/l1/RollupView.ts"
import { finalGeneration } from "../../../../src/chains/l1/view/FinalReverts.ts"
import { LedgerSource } from "../../../../src/chains/ledger/LedgerSource.ts"
import { ModelChain, modelContracts } from "../../../../src/laboratory/ModelChain.ts"
import { sendAs } from "../../../../src/laboratory/ModelConsensus.ts"
import * as ModelL1 from "../../../../src/laboratory/ModelL1.ts"
import { Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import { pass, virtual } from "../../../laboratory/simulation/virtual.ts"
import { viewOf } from "../../../laboratory/universe/providers/ChainView.ts"
import { connectedL1 } from "../../../laboratory/universe/providers/ConnectedL1.ts"
import { FaultyProvider } from "../../../laboratory/universe/providers/FaultyProvider.ts"
import { eventKinds } from "../../../laboratory/universe/providers/InventedEvents.ts"
import { account, Knobs, modelPorts } from "../../../prover/roles/model.ts"
import { tooMany } from "../crowds.ts"

/** The view does not read these, and any account can emit the first two. */
const unread = ["Funded", "Reserved", "Released", "Lapsed"]

/** No state of the contracts shows these, and none leads to a transaction that L1 is not asked about first. */
const unconfirmed = [
  "UpdatedInTurn",
  "BondReturned",
  "TurnMissed",
  "RedundancyOpened",
  "RedundancyProven",
  "Flagged",
  "PetitionCarried",
  "TopUpsLimited"
]

/** If only these are false, the vault itself could be at fault. */
const ofBalances = ["Credited", "Claimed"]

const stranger = modelContracts.feeSignal

const binding = (state) => ({
  ...Struct.pick(state, ["tip", "behind", "beyond", "validators", "generation", "reverts", "revertDueAt", "successor"]),
  ...Struct.pick(state, ["predecessors", "switchedOff", "provers", "raise", "counts", "bookings"]),
  updates: state.updates.map(({ event }) => event)
})

const mine = Effect.fnUntraced(function*(blocks) {
  for (let i = 0; i < blocks; i++) yield* Effect.andThen((yield* ModelChain).mine, pass(12))
})

const memoryOf = (file) => ({
  recall: () => Effect.sync(() => Option.fromUndefinedOr(file.text)),
  remember: (_, text) => Effect.sync(() => void (file.text = text))
})

/**
 * Starts a view. Each provider is a list of faults, or a function that changes its answers.
 * A fault lasts until the test empties its list.
 *
 * @param refusalOf returns the error with which all providers refuse a request, if any
 */
const startView = Effect.fnUntraced(function*(providers, file = {}, refusalOf = (_request) => undefined) {
  const chain = yield* ModelChain
  const clock = yield* Clock.Clock
  const journal = {
    get now() {
      return clock.currentTimeMillisUnsafe() / 1_000
    }
  }
  const logRequests = providers.map(() => 0)
  const providerAt = (each, place) => ({
    name: `provider-${place}`,
    request: (request) =>
      Effect.suspend(() => {
        const faults = Array.isArray(each)
          ? each.map((fault) => ({ at: 0, lasts: Infinity, providers: [place], ...fault }))
          : []
        logRequests[place] += Number(request.method === "eth_getLogs")
        if (refusalOf(request) !== undefined) return Effect.fail(refusalOf(request))
        const answer = new FaultyProvider(journal, chain, faults, place).request(request)
        return Array.isArray(each) ? answer : Effect.map(answer, (value) => each(value, request))
      })
  })
  const connection = connect(providers.map(providerAt), {
    chainId: Number(chain.chainId),
    contract: modelContracts.registry
  })
  const model = yield* Effect.provideService(Layer.build(ModelL1.layer(account)), ModelChain, viewOf(chain))
  const alarms = Context.get(yield* Layer.build(Layer.fresh(Alarms.layer)), Alarms)
  const l1 = mapRequests(
    connectedL1(Context.get(model, L1), connection),
    (_, request) => Effect.provideService(request, Alarms, alarms)
  )
  const heard = []
  const outside = Context.make(L1, l1).pipe(
    Context.add(Alarms, alarms),
    Context.add(RollupMemory, memoryOf(file)),
    Context.add(EventListener, (event) => void heard.push(event))
  )
  const view = Context.get(
    yield* Effect.provideContext(Layer.build(Layer.fresh(RollupView.layer)), outside),
    RollupView
  )
  const published = []
  yield* Effect.forkScoped(Stream.runForEach(view.changes, (rollup) => Effect.sync(() => published.push(rollup))))
  const named = Effect.map(
    Stream.runHead(alarms.changes),
    (all) => Option.getOrThrow(all).map(({ cause }) => cause.provider ?? cause._tag)
  )

  /** Each published change, and each event that was heard, is true. Returns how many blocks the last view is behind. */
  const assertTrue = Effect.map(chain.blocks, (blocks) => {
    const states = []
    for (const { events } of blocks)
      states.push(events.reduce((state, event) => afterEvent(state, event, account), states.at(-1) ?? beforeDeployment))
    // Each comparison makes these two anew, with the vault's balances.
    const folded = Object.keys(Struct.omit(beforeDeployment, ["books", "own"]))
    const changed = published.filter((each, i) => folded.some((key) => each[key] !== published[i - 1]?.[key]))
    for (const rollup of [...changed, ...published.slice(-1)]) {
      assert.deepStrictEqual(binding(rollup), binding(states[rollup.block.number]))
      if (rollup.differences.length > 0) continue
      // After skipped logs, the totals are lower bounds.
      const exact = ({ books, own }) => [books.credited - books.claimed, books.debts, own.credited - own.claimed]
      assert.deepStrictEqual(exact(rollup), exact(states[rollup.block.number]))
      if (rollup.restatedAt === undefined) assert.deepInclude(rollup.books, states[rollup.block.number].books)
    }
    const contentOf = ({ certificate, validators }) => certificate ?? validators
    const emitted = new Set(blocks.flatMap(({ events }) => events.map(contentOf)))
    assert.isEmpty(heard.filter((event) => !emitted.has(contentOf(event))))
    return blocks.length - 1 - (published.at(-1)?.block.number ?? 0)
  })
  return { assertTrue, connection, l1, logRequests, named, published, view }
})

const test = (name, story) =>
  virtual(name, () =>
    Effect.gen(function*() {
      const { settleForeign, standing } = yield* Knobs
      yield* Effect.all([standing(1n, 1), pass(30), settleForeign(2)])
      yield* story()
    }).pipe(Effect.provide(modelPorts)))

describe("a provider that invents", () => {
  for (const event of eventKinds.filter((kind) => ![...unconfirmed, ...unread].includes(kind))) {
    test(`${event} is named and rested, unless it is the only one`, function*() {
      const faults = []
      const [first, last, only] = yield* Effect.forEach(
        [[faults, []], [[], [], faults], [faults]],
        (each) => startView(each)
      )
      yield* mine(2)
      faults.push({ how: "inventsLogs", event })
      yield* mine(16)
      assert.deepStrictEqual([yield* first.assertTrue, yield* first.named], [0, ["provider-0"]])
      assert.deepStrictEqual([yield* last.assertTrue, last.published.at(-1).corrections], [0, 0])
      assert.sameMembers(
        yield* only.named,
        ofBalances.includes(event) ? ["provider-0"] : ["L1Unreadable", "provider-0"]
      )

      const [asked] = first.logRequests
      faults.length = 0
      yield* mine(12)
      assert.strictEqual(first.logRequests[0], asked)
      assert.deepStrictEqual(
        [yield* only.assertTrue, yield* only.named, only.published.at(-1).differences],
        [0, [], []]
      )
    })
  }

  test("a log is named by another provider's receipt, and is not believed", function*() {
    const { published, named } = yield* startView([[], [{ how: "inventsLogs", event: "PetitionCarried" }]])
    yield* mine(30)
    assert.isFalse(published.some(({ isPetitioned }) => isPetitioned))
    assert.deepStrictEqual(yield* named, ["provider-1"])
  })

  test("the last event before a stop does not make the next start skip the events in between", function*() {
    const file = {}
    yield* Effect.scoped(Effect.andThen(startView([[]], file), mine(140)))
    // The stored state rests on a block that has no event, as if the provider had invented one there.
    const stored = JSON.parse(file.text)
    const { events, hash, number } = (yield* (yield* ModelChain).blocks)[stored.upTo]
    assert.isEmpty(events)
    file.text = JSON.stringify({ ...stored, anchor: { number, hash } })
    yield* Effect.andThen((yield* Knobs).settleForeign(4), mine(140))
    const { assertTrue, published } = yield* startView([[]], file)
    yield* mine(3)
    assert.deepStrictEqual([yield* assertTrue, published.at(-1).snapshotAt], [0, undefined])
  })
})

const changing = (change) => (value, { method }) => method === "eth_getLogs" ? value.map(change) : value
const changingEvent = (tag, change) =>
  changing((log) =>
    log.event._tag === tag && log.event.at.block > 1 ? { ...log, event: { ...log.event, ...change(log.event) } } : log
  )

describe("the first of two providers is rested if it changes", () => {
  const changes = {
    "a certificate": changingEvent("CheckpointRegistered", ({ certificate }) => ({
      certificate: { ...certificate, signers: 1n }
    })),
    "a prover's address": changingEvent("ProverRegistered", () => ({ prover: stranger })),
    "the hash of a log's block": changingEvent("CheckpointRegistered", ({ at }) => ({
      at: { ...at, blockHash: at.transaction }
    }))
  }
  for (const [what, change] of Object.entries(changes)) {
    test(what, function*() {
      const { assertTrue, named, published } = yield* startView([change, []])
      yield* mine(16)
      assert.deepStrictEqual([yield* assertTrue, yield* named, published.at(-1).disbelieved], [0, ["provider-0"], 0])
    })
  }
})

describe("the only provider is found out within 32 blocks if it hides", () => {
  const changes = {
    "a switch-off": (state) => ({
      state: { ...state, systems: new Map([...state.systems].slice(1)) },
      effects: [{ _tag: "VerifierSwitchedOff", system: 1 }]
    }),
    "that one prover has replaced another": (state) => ({
      state: { ...state, provers: { ...state.provers, order: [{ prover: stranger, since: 0n }] } },
      effects: [
        { _tag: "ProverLeft", prover: account, moved: account, unlocksAt: 0n },
        { _tag: "ProverRegistered", prover: stranger, position: 0 }
      ]
    })
  }
  for (const [what, change] of Object.entries(changes)) {
    test(what, function*() {
      const faults = []
      const { named } = yield* startView([faults])
      yield* mine(2)
      faults.push(
        ...["VerifierSwitchedOff", "ProverLeft", "ProverRegistered"].map((event) => ({ how: "hidesLogs", event }))
      )
      yield* Effect.andThen((yield* ModelChain).amend(change), mine(36))
      assert.include(yield* named, "provider-0")
    })
  }
})

const losing = (field) => (state) => ({
  state: { ...state, vault: { ...state.vault, [field]: state.vault[field] - 1n } },
  effects: []
})

test("if the vault itself has lost a wei, the view goes on with that difference, however many providers it has", function*() {
  const { assertTrue, published } = yield* startView(Array.from({ length: 12 }, () => []))
  yield* Effect.all([mine(1), (yield* ModelChain).amend(losing("balance")), mine(150)])
  assert.deepStrictEqual([yield* assertTrue, published.at(-1).differences.map(({ _tag }) => _tag)], [0, ["Shortfall"]])
})

test("a balance that falls without an event is a difference, although deposits are not read", function*() {
  const { published } = yield* startView([[]])
  yield* Effect.all([mine(1), (yield* ModelChain).amend(losing("unallocated")), mine(20)])
  const [{ byEvents, onL1, which }] = published.at(-1).differences
  assert.deepStrictEqual([which, byEvents - onL1], ["unallocated", 1n])
})

test("a deposit that a reorganisation takes back is no difference", function*() {
  const { named, published } = yield* startView([[]])
  const chain = yield* ModelChain
  const before = (yield* chain.head).state.vault.protocolReserve
  yield* Effect.all([sendAs(stranger, { kind: "endow", amount: 5n }), (yield* Knobs).settleForeign(4), pass(13)])
  assert.isTrue(published.at(-1).books.protocolReserve >= before + 5n)
  const { funded } = published.at(-1).books
  yield* Effect.andThen(chain.reorg(4, ({ transaction }) => transaction.call.kind !== "endow"), mine(8))
  assert.strictEqual(published.at(-1).books.funded, funded - 5n)
  assert.deepStrictEqual([published.flatMap(({ differences }) => differences), yield* named], [[], []])
  assert.strictEqual(published.at(-1).block.number, (yield* chain.head).number)
})

describe("a block whose logs no provider returns", () => {
  /** Refuses the logs of the listed blocks. */
  const crowd = (blocks, { alsoScarce = false } = {}) => (request) => {
    if (request.method !== "eth_getLogs") return undefined
    const { from, to } = blocksOf(request)
    const { kinds } = request.params[0]
    const isScarce = kinds?.every((kind) => unspammableKinds.includes(kind))
    return blocks.some((block) => block >= from && block <= to) && (alsoScarce || !isScarce) ? tooMany : undefined
  }
  const next = Effect.fnUntraced(function*(count) {
    const { number } = yield* (yield* ModelChain).head
    return Array.from({ length: count }, (_, i) => number + 1 + i)
  })
  const registering = (state) => ({
    state: {
      ...state,
      provers: { ...state.provers, order: [...state.provers.order, { prover: stranger, since: 0n }] }
    },
    effects: [{ _tag: "ProverRegistered", prover: stranger, position: 1 }]
  })
  const busy = Effect.gen(function*() {
    const { revert, settleForeign } = yield* Knobs
    yield* Effect.all([settleForeign(4), (yield* ModelChain).amend(registering), revert])
  })

  test("hides no update, prover or revert, blames no provider, and the totals say that they are not exact", function*() {
    const blocks = []
    const { assertTrue, l1, named, published } = yield* startView([[], []], {}, crowd(blocks))
    yield* mine(2)
    blocks.push(...yield* next(4))
    yield* Effect.andThen(busy, mine(4))
    const seen = published.at(-1)
    assert.deepStrictEqual([yield* assertTrue, yield* named, seen.provers.length, seen.generation], [0, [], 2, 1])
    assert.isAtLeast(exactSince(seen), blocks[0])
    const finalized = Effect.succeed(seen.reverts[0].event.at.block)
    assert.strictEqual(yield* finalGeneration({ finalized, generationAt: undefined }, seen), 1)
    assert.strictEqual(yield* finalGeneration({ finalized, generationAt: l1.generationAt }, seen), 1)
    yield* mine(140)
    assert.deepStrictEqual([yield* assertTrue, yield* named, published.at(-1).corrections], [0, [], 0])
    assert.strictEqual(exactSince(published.at(-1)), exactSince(seen))
  })

  test("may come 200 times in a row, and the view stays at the newest block", function*() {
    const blocks = []
    const { assertTrue, logRequests, named } = yield* startView([[]], {}, crowd(blocks))
    yield* mine(2)
    blocks.push(...yield* next(200))
    yield* Effect.all([mine(100), busy, mine(80)])
    assert.deepStrictEqual([yield* assertTrue, yield* named], [0, []])
    assert.isBelow(logRequests[0], 3 * 200)
  })

  test("is passed after a restart, when no provider has its state any more, and by a new program", function*() {
    const file = {}
    yield* Effect.scoped(Effect.andThen(startView([[]], file), mine(140)))
    const blocks = yield* next(4)
    yield* Effect.andThen(busy, mine(140))
    for (const stored of [file, {}]) {
      const { assertTrue, named, published } = yield* startView([[{ how: "prunedState" }]], stored, crowd(blocks))
      yield* mine(3)
      assert.deepStrictEqual([yield* assertTrue, yield* named, published.at(-1).snapshotAt], [0, [], undefined])
    }
  })

  test("leaves no trace if a reorganisation replaces it", function*() {
    const blocks = []
    const { published } = yield* startView([[]], {}, crowd(blocks))
    yield* mine(2)
    blocks.push(...yield* next(1))
    yield* mine(2)
    assert.isDefined(exactSince(published.at(-1)))
    const { number } = yield* (yield* ModelChain).head
    yield* (yield* ModelChain).reorg(number + 1 - blocks.pop(), () => true)
    yield* mine(4)
    const seen = published.at(-1)
    assert.deepStrictEqual([seen.block.number, exactSince(seen)], [(yield* (yield* ModelChain).head).number, undefined])
  })

  test("stops the view with an alarm if its scarce logs are refused too, until a provider gives them", function*() {
    const blocks = []
    const { assertTrue, named, published } = yield* startView([[]], {}, crowd(blocks, { alsoScarce: true }))
    yield* mine(2)
    blocks.push(...yield* next(4))
    yield* Effect.andThen(busy, mine(12))
    assert.deepStrictEqual([yield* named, published.at(-1).generation], [["L1Unavailable"], 0])
    blocks.length = 0
    yield* mine(3)
    assert.deepStrictEqual([yield* assertTrue, yield* named, exactSince(published.at(-1))], [0, [], undefined])
  })
})

test("the only provider hides its logs for three hours: the view stores nothing false, and then goes on", function*() {
  const faults = []
  const file = {}
  // With a ledger, the view would go on sooner, from a snapshot.
  const start = Effect.updateContext(startView([faults], file), Context.omit(LedgerSource))
  const { assertTrue, named } = yield* start
  yield* mine(2)
  faults.push({ how: "hidesLogs" })
  yield* Effect.all([mine(10), (yield* Knobs).settleForeign(8), mine(20)])
  assert.includeMembers(yield* named, ["L1Unreadable", "provider-0"])
  yield* mine(870)
  const restarted = yield* startView([[]], { ...file })
  faults.length = 0
  yield* mine(6)
  assert.deepStrictEqual([yield* assertTrue, yield* named], [0, []])
  assert.deepStrictEqual([yield* restarted.assertTrue, restarted.published.at(-1).corrections], [0, 0])
})

describe("a stored view that lacks a checkpoint is replaced, and no provider is blamed", () => {
  const spoil = (text, change) => {
    const { state, ...mark } = JSON.parse(text)
    return JSON.stringify({ ...mark, ...change, state: { ...state, beyond: state.beyond.slice(0, -1) } })
  }

  test("at once, if an earlier version stored it", function*() {
    const file = {}
    yield* Effect.scoped(Effect.andThen(startView([[]], file), mine(170)))
    const spoilt = { text: spoil(file.text, { isConfirmed: undefined }) }
    const { assertTrue, named } = yield* startView([[], []], spoilt)
    yield* mine(2)
    assert.deepStrictEqual([yield* assertTrue, yield* named], [0, []])
    assert.isTrue(JSON.parse(spoilt.text).isConfirmed)
  })

  test("after ten minutes, if this version did", function*() {
    const file = {}
    yield* Effect.scoped(Effect.andThen(startView([[]], file), mine(170)))
    const { assertTrue, named, published } = yield* startView([[]], { text: spoil(file.text, {}) })
    yield* mine(45)
    assert.isEmpty(published)
    yield* mine(12)
    assert.deepStrictEqual([yield* assertTrue, yield* named], [0, []])
  })
})

describe("CP-4: a revert is not final", () => {
  const finalizedAt = (number) => ({ method: "eth_getBlockByNumber", params: [numberToHex(number), false] })

  test("because one provider calls its block finalized", function*() {
    const chain = yield* ModelChain
    const stated = [0, 0, 0]
    const providers = stated.map((_, place) => {
      const honest = new FaultyProvider({ now: 0 }, chain, [], place)
      return {
        name: honest.name,
        request: (asked) => honest.request(asked.params?.[0] === "finalized" ? finalizedAt(stated[place]) : asked)
      }
    })
    const { all } = connect(providers, { chainId: Number(chain.chainId) })
    const finalized = Effect.map(
      all({ method: "eth_getBlockByNumber", params: ["finalized", false] }),
      ({ number }) => Number(number)
    )
    const { l1, view } = yield* startView([[]])
    yield* Effect.andThen((yield* Knobs).revert, mine(3))
    const rollup = yield* view.present
    const final = finalGeneration({ finalized, generationAt: l1.generationAt }, rollup)
    stated.splice(0, 3, rollup.block.number, 2, 3)
    assert.strictEqual(yield* final, 0)
    stated.fill(rollup.block.number - 1, 1)
    assert.strictEqual(yield* final, 1)
  })

  test("because its log names an older block", function*() {
    const { l1, view } = yield* startView([[]])
    yield* Effect.andThen((yield* Knobs).revert, mine(3))
    const { reverts: [revert], ...rollup } = yield* view.present
    const moved = {
      ...rollup,
      reverts: [{ ...revert, event: { ...revert.event, at: { ...revert.event.at, block: 2 } } }]
    }
    const final = (block) => finalGeneration({ finalized: Effect.succeed(block), generationAt: l1.generationAt }, moved)
    assert.deepStrictEqual([yield* final(revert.event.at.block - 1), yield* final(revert.event.at.block)], [0, 1])
  })
})
