/** The L2 node and the readings of L1 are STAND-INS. `Histories.slow.test.ts` has JSON-RPC and the contracts. */
import { assert, it } from "@effect/vitest"
import { Effect, Struct } from "effect"
import { HeaderUnavailable } from "../../../src/chains/OpenHeader.ts"
import { locate } from "../../../src/rollup/locate/Location.ts"
import { parseSubject } from "../../../src/rollup/locate/Subject.ts"
import { behind } from "../../../src/rollup/sources/Source.ts"
import { batches, forkOf, trueChain } from "../rpc/modelNode.ts"
import { config, summaryOf } from "../watch/readings.ts"

const hash = `0x${"ab".repeat(32)}`

it.each([
  ...["217", " #217\r\n", "0xd9"].map((text) => [text, { height: 217 }]),
  ["1,217", { height: 1_217 }],
  ...["block/217", "blocks/217/txs", "block/217?tab=logs"].map((
    path
  ) => [`https://a.example/${path}`, { height: 217 }]),
  ...["?tab=logs", "#eventlog", "/logs"].map((end) => [`https://explorer.example/tx/${hash}${end}`, { hash }]),
  ["https://explorer.example/address/217", undefined],
  ...[hash, hash.slice(2).toUpperCase(), `https://explorer.example/tx/${hash}`].map((text) => [text, { hash }]),
  ...["", "soon", "-1", "1.5", "1,21", hash.slice(0, -1), `${hash}0`].map((text) => [text, undefined])
])("reads %j", (text, subject) => assert.deepStrictEqual(parseSubject(text), subject))

/** Returns an EVM node in memory. Like geth, it still finds the blocks of dropped forks by their hashes. */
const makeNode = () => {
  const chains = [trueChain.slice(0, 200)]
  const find = (field, value) => chains.values().flatMap((chain) => chain).find((block) => block[field] === value)
  const answer = (reply) => (argument) => Effect.andThen(Effect.sync(() => node.onCall()), () => reply(argument))
  const node = {
    onCall: () => {},
    follow: (chain) => chains.unshift(chain),
    source: {
      block: answer((height) => chains[0][height] ? Effect.succeed(chains[0][height]) : Effect.fail(behind(""))),
      findBlock: answer((hash) => Effect.succeed(find("hash", hash)?.height)),
      findTransaction: answer((hash) => Effect.succeed(find("transaction", hash)))
    }
  }
  return node
}

/** Batches of three blocks. L1 has finalized batch 2, settled batch 4, and a checkpoint of batch 8. Batch 10 is the newest. */
const locateIn = (subject, { claimed = batches, open = { latest: 4, finalized: 2 }, ...changes }) =>
  locate(subject, {
    join: { rollup: config, settling: { blocksPerUpdate: 4 }, source: { start: { height: 0 } } },
    summary: summaryOf(),
    alarms: [],
    fetchBatches: (from) => Number.isInteger(from) ? Effect.succeed(claimed.slice(from, 11)) : Effect.die("no number"),
    openHeader: (tag) =>
      open[tag] === "down"
        ? Effect.fail(new HeaderUnavailable({ reason: "down" }))
        : Effect.succeed(batches[open[tag]]?.header),
    ...changes
  })

const ask = (subject, changes) =>
  locateIn(subject, changes).pipe(
    Effect.match({
      onSuccess: ({ isFinal, stage }) => `${stage} ${isFinal}`,
      onFailure: ({ isNotFound, message }) => `${isNotFound ? "not found: " : ""}${message}`
    })
  )

const forkReport = { alarms: [{ code: "SourceForked", message: "" }] }
const inflated = { claimed: batches.map((batch) => ({ ...batch, height: 10 * batch.height })) }

it.effect.each([
  [0, {}, "start true"],
  [6, {}, "settled true"],
  [7, {}, "settled false"],
  [12, {}, "settled false"],
  [13, {}, "checkpointed false"],
  [25, {}, "batched false"],
  [31, {}, "unbatched false"],
  [6, forkReport, "settled null"],
  [6, { open: { latest: 4, finalized: "down" } }, "settled null"],
  [6, { open: { latest: 4 } }, "settled false"],
  [12, { open: { latest: 2, finalized: 2 } }, "checkpointed false"],
  [6, { open: { finalized: 2 } }, "checkpointed false"],
  [6, inflated, "settled true"]
])(
  "block %j is the same by its number, its hash and its transaction",
  ([height, changes, expected]) =>
    Effect.gen(function*() {
      const { source } = makeNode()
      const subjects = [{ height }, { hash: trueChain[height].hash }, { hash: trueChain[height].transaction }]
      for (const subject of subjects) assert.strictEqual(yield* ask(subject, { source, ...changes }), expected)
    })
)

it.effect("without a node nothing is final, and a node without hashes still has its block compared", () =>
  Effect.gen(function*() {
    assert.strictEqual(yield* ask({ height: 6 }, {}), "settled null")
    assert.strictEqual(yield* ask({ height: 13 }, {}), "checkpointed false")
    assert.include(yield* ask({ height: 6 }, forkReport), "has forked")
    assert.include(yield* ask({ hash }, {}), "Add --source")

    const node = makeNode()
    const source = Struct.omit(node.source, ["findBlock", "findTransaction"])
    assert.strictEqual(yield* ask({ height: 6 }, { source }), "settled true")
    assert.include(yield* ask({ hash }, { source }), "only an EVM node")
    assert.include(yield* ask({ height: 50 }, { source, ...inflated }), "another fork")
    assert.notMatch(yield* ask({ height: 50 }, { source: node.source, ...inflated }), /^settled/)
    node.follow(forkOf("early", trueChain, 2, 100))
    assert.match(yield* ask({ height: 31 }, { source }), /lacks block .* settled with batch 4.*on another fork/)
  }))

it.effect("no block of another fork is settled, whenever the node changes forks", () =>
  Effect.gen(function*() {
    const node = makeNode()
    const { source } = node
    const late = forkOf("late", trueChain, 13, 100)
    node.follow(late)
    assert.strictEqual(yield* ask({ hash: late[6].hash }, { source }), "settled true")
    assert.match(yield* ask({ hash: trueChain[14].transaction }, { source }), /^not found: .*dropped/)
    assert.match(yield* ask({ hash }, { source }), /^not found: /)
    assert.include(yield* ask({ height: 14 }, { source }), "another fork than the validators' batch 5")

    const early = forkOf("early", trueChain, 2, 100)
    for (const chains of [[trueChain, early], [early, trueChain]]) {
      for (const open of [{ latest: 4, finalized: 2 }, { latest: 4 }]) {
        for (let changeAt = 0; changeAt < 12; changeAt++) {
          for (const chain of chains.toReversed()) node.follow(chain)
          let calls = 0
          node.onCall = () => calls++ === changeAt && node.follow(chains[1])
          assert.notMatch(yield* ask({ hash: early[4].transaction }, { source, open }), /^settled/)
        }
      }
    }
  }))

const alarms = [
  "TurnsNear",
  "PayerRunningOut",
  "SettlementOverdue",
  "TurnsNear",
  "BacklogGrowing",
  "CheckpointsStalled",
  "VerifiersOff"
]
  .map((code) => ({ code, message: `the text of ${code}` }))

it.effect("an answer has the hash, the settled height, and only the alarms that concern its block", () =>
  Effect.gen(function*() {
    const { source } = makeNode()
    const answer = (subject, changes) =>
      Effect.map(
        locateIn(subject, { alarms, ...changes }),
        Struct.pick(["blockHash", "settledHeight", "alarms", "text"])
      )
    assert.deepStrictEqual(yield* answer({ hash: trueChain[6].transaction }, { source }), {
      blockHash: trueChain[6].hash,
      settledHeight: 12,
      alarms: [],
      text: ["Block 6 is settled on L1, in batch 2.", "It is final: L1 has finalized the update that settled it."]
    })
    assert.deepStrictEqual((yield* answer({ height: 0 }, { source })).text, [
      "Block 0 is not after the rollup's start, whose state L1 took without a proof.",
      "It is final."
    ])
    assert.deepStrictEqual((yield* answer({ height: 6 }, { source, ...forkReport })).alarms, ["SourceForked"])
    assert.include((yield* answer({ height: 6 }, {})).text[0], "a block with the number 6")

    const { text, ...waiting } = yield* answer({ height: 13 }, { open: {} })
    const delays = ["TurnsNear", "SettlementOverdue", "BacklogGrowing", "CheckpointsStalled", "VerifiersOff"]
    assert.deepStrictEqual(waiting, { blockHash: null, settledHeight: null, alarms: delays })
    assert.include(text, "Settlement is overdue: the text of SettlementOverdue.")
  }))

it.effect("an answer has its block's estimates, and the rollup's actual and planned wait", () =>
  Effect.gen(function*() {
    const { settling, ...others } = summaryOf()
    const progress = { quietFor: 1_000, wait: 7_000, plannedWait: 90_000 }
    const summary = { ...others, progress, settling: { ...settling, usualDelay: 20_000 } }
    // Batch 9 gets its checkpoint with batch 12, which is two batches of 3 seconds ahead.
    assert.deepStrictEqual(Struct.omit(yield* locateIn({ height: 26 }, { summary }), ["text"]), {
      block: 26,
      blockHash: null,
      stage: "batched",
      batch: 9,
      batchedHeight: 30,
      settledHeight: 12,
      checkpointIn: 5_000,
      settledIn: 25_000,
      lateFor: null,
      isFinal: false,
      alarms: [],
      wait: 7_000,
      plannedWait: 90_000
    })
  }))

const summaryWith = (progress, settling) => {
  const summary = summaryOf()
  const usual = { quietFor: 1_000, wait: 7_000, plannedWait: 90_000, oldest: null, heights: { head: 32 } }
  return {
    ...summary,
    progress: { ...usual, ...progress },
    settling: { ...summary.settling, usualDelay: 20_000, ...settling }
  }
}

it.effect("an answer is from its summary's moment, and its times count from now on", () =>
  Effect.gen(function*() {
    const summary = summaryWith({}, { settledHeight: 12 })
    const { source } = makeNode()
    const afterUpdate = yield* locateIn({ height: 13 }, { source, summary, open: { latest: 8, finalized: 2 } })
    assert.deepInclude(afterUpdate, { stage: "checkpointed", settledHeight: 12 })
    assert.deepInclude(yield* locateIn({ height: 26 }, { summary, summaryAge: 4_000 }), { settledIn: 21_000 })
    const late = { summary: summaryWith({ dueIn: -20_000 }), summaryAge: 4_000 }
    assert.deepInclude(yield* locateIn({ height: 26 }, late), { checkpointIn: null, settledIn: null, lateFor: 24_000 })
  }))

it.effect("a block gets no time if it does not exist, or if no checkpoints come", () =>
  Effect.gen(function*() {
    const summary = summaryWith()
    const timeless = { checkpointIn: null, settledIn: null }
    assert.isAbove((yield* locateIn({ height: 32 }, { summary })).settledIn, 0)
    assert.deepInclude(yield* locateIn({ height: 33 }, { summary }), {
      ...timeless,
      text: ["The L2 has no block 33 yet. Its newest block is 32, as a validator reports."]
    })
    const source = { ...makeNode().source, head: Effect.succeed({ height: 199 }) }
    assert.isAbove((yield* locateIn({ height: 199 }, { source, summary })).settledIn, 0)
    assert.deepInclude(yield* locateIn({ height: 999_999 }, { source, summary }), timeless)
    assert.deepInclude(yield* locateIn({ height: 199 }, { source, summary, ...forkReport }), timeless)
    assert.deepInclude(yield* locateIn({ height: 32 }, { summary: summaryWith({ heights: { head: null } }) }), timeless)
    assert.deepInclude(yield* locateIn({ height: 32 }, { summary, alarms: [{ code: "FinalityStalled" }] }), timeless)
  }))

it.effect("a validator's false height does not settle a block while L1 has only the start", () =>
  Effect.gen(function*() {
    const claimed = batches.map((batch) => ({ ...batch, height: batch.height + 1_000 }))
    assert.notMatch(yield* ask({ height: 5 }, { claimed, open: { latest: 0 } }), /^settled/)
  }))

it.effect("a validator that no longer gives an unsettled batch contradicts nothing", () =>
  Effect.gen(function*() {
    let requests = 0
    const fetchBatches = (from) => Effect.sync(() => from === 5 && requests++ > 0 ? [] : batches.slice(from, 11))
    assert.strictEqual(yield* ask({ height: 13 }, { source: makeNode().source, fetchBatches }), "checkpointed false")
    assert.strictEqual(requests, 2)
  }))

it.effect("a fault of the node fails with `CannotLocate`", () =>
  Effect.gen(function*() {
    const source = { ...makeNode().source, findBlock: () => Effect.fail(behind("it is syncing")) }
    const { _tag, message } = yield* Effect.flip(locateIn({ height: 6 }, { source }))
    assert.deepStrictEqual([_tag, message], ["CannotLocate", behind("it is syncing").message])
  }))

it.effect("refuses what it cannot compare, and says why", () =>
  Effect.gen(function*() {
    const node = makeNode()
    const { source } = node
    const otherBatches = batches.map((batch) => ({ ...batch, header: { ...batch.header, hash } }))
    for (const claimed of [otherBatches, batches.slice(0, 4)])
      assert.include(yield* ask({ height: 6 }, { claimed }), "no validator has batch 4 as L1 has settled it")
    assert.strictEqual(
      yield* ask({ height: 6 }, { open: { latest: "down" } }),
      new HeaderUnavailable({ reason: "down" }).message
    )
    assert.include(yield* ask({ hash }, { source: Struct.omit(source, ["findTransaction"]) }), "only an EVM node")
    assert.match(yield* ask({ hash }, { source }), /^not found: the L2 node knows no block .* once it has a receipt$/)
    assert.match(yield* ask({ height: 6 }, { alarms: [...alarms, ...forkReport.alarms] }), /has forked.*Add --source/)

    // A node that lags behind the batch's end contradicts nothing. Neither does a validator's claim about a settled batch.
    node.follow(trueChain.slice(0, 14))
    assert.strictEqual(yield* ask({ height: 13 }, { source }), "checkpointed false")
    const falseEnds = batches.map((batch) => ({ ...batch, header: { ...batch.header, transactionsRoot: hash } }))
    assert.strictEqual(yield* ask({ height: 6 }, { source, claimed: falseEnds }), "settled true")
  }))
