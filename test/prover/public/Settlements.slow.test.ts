// @module-tag realtime
/**
 * The stream of settlements, from real nodes on real contracts. The verifier is a STAND-IN, and the test plays the
 * provers.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Redacted, Scope, Stream, Struct } from "effect"
import { mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { DatabaseSync } from "node:sqlite"
import { privateKeyToAddress } from "viem/accounts"
import { L1PollInterval } from "../../../src/chains/l1/view/Follower.ts"
import { l1Accounts } from "../../../src/devnet/Chain.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { CursorRefused, followSettlements, HistoryGone, runHost, Settlements } from "../../../src/prover/index.ts"
import { prunedAnswers, startPrunedProvider } from "../../chains/l1/prunedProvider.ts"
import { RpcRefusal, startHostileProvider } from "../../e2e/attacks/hostileProvider.ts"
import { blocksIn, textOf } from "../../e2e/documents/pages.ts"
import { guideShell, temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { hashAndProver, systemOf } from "../../laboratory/testKit.ts"
import { playedRollup } from "../../rollup/watch/playedRollup.ts"
import { freshDatabase, Postgres } from "../../support/postgres.ts"
import { until } from "../../support/until.ts"
import { loopback, quietly } from "../cluster/hosts.ts"
import { start } from "./silentNode.ts"

const wait = (action) => Effect.promise(action)
const key = l1Accounts.proverKey
const account = privateKeyToAddress(Redacted.value(key))
/** The stand-in verifier answers 1 to every call. */
const proofSystem = systemOf(hashAndProver, { id: "groth16" })

const startRollup = Effect.gen(function*() {
  const rollup = yield* playedRollup
  const folder = yield* temporaryFolder
  const stated = JSON.parse(readFileSync(rollup.file, "utf8"))
  stated.proofSystems.groth16.verifyingKeys = toHex32(1n)
  writeFileSync(join(folder, "join.json"), JSON.stringify(stated))
  const config = (url, data = "data") => {
    const l1 = { url, key, pollInterval: "200 millis" }
    return { join: join(folder, "join.json"), data: join(folder, data), l1, proving: { keys: [] }, api: { port: 0 } }
  }
  const settle = wait(async () => {
    await rollup.checkpoint(2)
    await rollup.settle([rollup.provers[5], account])
  })
  return { ...rollup, config, folder, settle, mine: (blocks) => wait(() => rollup.chain.mine({ blocks, interval: 0 })) }
})

const follow = Effect.fnUntraced(function*(stream) {
  const seen = []
  yield* Effect.forkScoped(
    Stream.runForEach(
      Stream.filter(stream, ({ _tag }) => _tag !== "Start"),
      (event) => Effect.sync(() => seen.push(event))
    )
  )
  return seen
})

const textsOf = (events) => events.map(({ _tag, lastBlock = "", status }) => `${status} ${_tag} ${lastBlock}`.trim())

layer(Layer.merge(NodeServices.layer, quietly), { excludeTestServices: true })("the stream of settlements", (it) => {
  it.effect(
    "lets the manual's bot report each settlement once, through a reorganisation, its restart and a failover",
    () =>
      Effect.gen(function*() {
        const { chain, config, folder, l1, mine, settle, vault } = yield* startRollup
        const database = yield* freshDatabase
        const first = yield* start(
          { ...config(l1), cluster: { database, name: "first", listen: loopback } },
          proofSystem
        )
        mkdirSync(join(folder, "devnet/prover-1"), { recursive: true })
        writeFileSync(join(folder, "devnet/prover-1/database.url"), Redacted.value(database), { mode: 0o600 })
        const [{ text }] = blocksIn(textOf("docs/start/settlements.md"))
        const talkative = text.replace(
          ", report)",
          ", (event) => Effect.andThen(report(event), Console.log(event.status)))"
        )
        writeFileSync(join(folder, "bot.mts"), talkative.replace(`"effect"`, `"${import.meta.resolve("effect")}"`))
        const bot = yield* guideShell("", folder)
        const reports = (text) => until(`the bot reports "${text}"`, bot.said, { holds: (said) => said.includes(text) })

        const reader = yield* Scope.fork(yield* Effect.scope)
        const seen = yield* Scope.provide(follow(first.get(Settlements).events()), reader)
        yield* Effect.scoped(Effect.gen(function*() {
          yield* bot.start("node bot.mts")
          yield* settle
          yield* until("the first update is new", () => seen.length === 2)
          yield* reports("new")
          const { transactions: [sent] } = yield* wait(() => chain.getBlock({ includeTransactions: true }))
          yield* wait(() => chain.request({ method: "anvil_reorg", params: [1, []] }))
          yield* mine(1)
          yield* until("it is withdrawn", () => seen.length === 4)
          yield* wait(() =>
            chain.request({
              method: "eth_sendTransaction",
              params: [{ from: sent.from, to: sent.to, data: sent.input }]
            })
          )
          yield* until("the bot has it as new again", bot.said, { holds: (said) => /withdrawn[^]*new/.test(said) })
        }))
        // The bot has stopped before anything was final.
        yield* until("the other reader has it as final", Effect.map(mine(1), () => seen.length), {
          holds: (length) => length === 8
        })
        const again = ["new Settlement 2", "new Credit"]
        assert.deepStrictEqual(textsOf(seen), [
          ...again,
          "withdrawn Credit",
          "withdrawn Settlement 2",
          ...again,
          "final Settlement 2",
          "final Credit"
        ])
        yield* Scope.close(reader, Exit.void)
        yield* settle
        yield* mine(70)
        yield* settle
        yield* bot.start("node bot.mts")
        yield* reports("blocks 3 to 4")
        yield* Effect.forkScoped(
          runHost({ database, name: "second", roles: ["control"], l1: { key } }, { proofSystem })
        )
        yield* first.stop
        yield* settle
        yield* mine(70)
        yield* until("the bot has all", () => bot.said().split("earned").length === 5)

        const books = new DatabaseSync(join(folder, "bot.sqlite")).prepare(
          "SELECT text FROM reports WHERE text NOT NULL"
        ).all().map(({ text }) => text)
        assert.deepStrictEqual(
          books.filter((line) => line.startsWith("blocks")),
          [1, 3, 5, 7].map((n) => `blocks ${n} to ${n + 1} are settled`)
        )
        const credits = yield* wait(() =>
          chain.getContractEvents({ ...vault, eventName: "Credited", args: { account }, fromBlock: 0n })
        )
        const earned = books.flatMap((line) => /^earned (\d+)/.exec(line)?.[1] ?? []).reduce(
          (sum, amount) => sum + BigInt(amount),
          0n
        )
        assert.strictEqual(earned, credits.reduce((sum, { args }) => sum + args.amount, 0n))
      }).pipe(Effect.scoped, Effect.provide(Postgres.layer)),
    { tags: ["postgres"] }
  )

  it.effect("neither withdraws nor skips what a provider leaves out, and passes a block with too many credits", () =>
    Effect.gen(function*() {
      const { chain, config, l1, mine, settle } = yield* startRollup
      const provider = yield* startHostileProvider(l1)
      const node = yield* start(config(provider.url), proofSystem)
      const seen = yield* follow(node.get(Settlements).events())
      yield* settle
      yield* until("the update is new", () => seen.length === 2)
      let emptied = 0
      // Only the stream asks for six kinds of logs.
      const isOfStream = ({ topics }) => topics?.[0]?.length === 6
      provider.lie("eth_getLogs", ([filter], ask) => isOfStream(filter) ? (emptied++, []) : ask())
      yield* settle
      yield* mine(70)
      yield* until("the node has asked three times", () => emptied >= 3)
      assert.lengthOf(seen, 2)
      provider.lie("eth_getLogs", (_, ask) => ask())
      yield* until("both are final", () => seen.length === 8)
      assert.deepStrictEqual(textsOf(seen).filter((line) => line.includes("Settlement")), [
        "new Settlement 2",
        "final Settlement 2",
        "new Settlement 4",
        "final Settlement 4"
      ])

      const crowded = Number(yield* wait(() => chain.getBlockNumber({ cacheTime: 0 }))) + 3
      provider.lie("eth_getLogs", ([filter], ask) => {
        const isTooFull = isOfStream(filter) && Number(filter.fromBlock) <= crowded && crowded <= Number(filter.toBlock)
        return isTooFull ? Promise.reject(new RpcRefusal("query returned more than 10000 results", -32_005)) : ask()
      })
      yield* settle
      yield* mine(70)
      yield* until("the crowded block is final", () => seen.length === 12)
      const passed = seen.slice(8).filter(({ status }) => status === "final")
      assert.deepStrictEqual(passed.map((event) => [event.l1Block, event.lastBlock ?? event.isComplete]), [
        [crowded, 6],
        [crowded, false]
      ])
    }).pipe(Effect.scoped))

  it.effect("needs only join.json and a provider without old logs, and continues from a node's cursor", () =>
    Effect.gen(function*() {
      const { chain, config, folder, l1, mine, settle } = yield* startRollup
      yield* settle
      yield* mine(200)
      const { url } = yield* startPrunedProvider(
        l1,
        "an error",
        Number(yield* wait(() => chain.getBlockNumber({ cacheTime: 0 }))) - 100
      )
      const without = (options) =>
        Layer.build(followSettlements({ join: join(folder, "join.json"), l1: url, ...options }))
      const eventsWith = (options) =>
        Effect.map(without(options), (services) => Context.get(services, Settlements).events)
      const node = yield* start(config(l1), proofSystem)
      const [first] = yield* Stream.runCollect(Stream.take(node.get(Settlements).events(), 1))
      const [ofNode, ofL1, ofNobody] = yield* Effect.forEach([
        node.get(Settlements).events(first.cursor),
        (yield* eventsWith({ account }))(first.cursor),
        (yield* eventsWith({}))()
      ], follow)
      yield* settle
      yield* mine(70)
      yield* until("all have it as final", () => ofNode.length === 4 && ofL1.length === 4 && ofNobody.length === 2)
      // A reader that first sees them when they are final gives each one's two events together.
      const finalIn = (events) => events.filter(({ status }) => status === "final").map(Struct.omit(["cursor"]))
      assert.deepStrictEqual(finalIn(ofL1), finalIn(ofNode))
      assert.isTrue(ofL1[3].isProven)
      assert.deepStrictEqual(textsOf(ofNobody), ["new Settlement 4", "final Settlement 4"])
      assert.match((yield* Effect.flip(without({ account: "me" }))).message, /`account` must be an L1 address/)
      const elsewhere = join(folder, "elsewhere.json")
      writeFileSync(
        elsewhere,
        JSON.stringify({ ...JSON.parse(readFileSync(join(folder, "join.json"), "utf8")), chainId: 1 })
      )
      assert.match(
        (yield* Effect.flip(without({ join: elsewhere }))).message,
        /serves chain 31337, but the rollup is on chain 1:/
      )
    }).pipe(Effect.scoped, Effect.provideService(L1PollInterval, "200 millis")))

  for (const answer of prunedAnswers) {
    it.effect(`fails with HistoryGone if the provider answers for the cursor's logs with ${answer}`, () =>
      Effect.gen(function*() {
        const { config, l1, mine, settle } = yield* startRollup
        const node = yield* start(config(l1), proofSystem)
        yield* settle
        const seen = yield* follow(node.get(Settlements).events())
        yield* until("the update is new", () => seen.length === 2)
        yield* mine(200)
        yield* until("the update is final", () => seen.length === 4)
        yield* settle
        yield* mine(80)
        yield* until("the second update is final", () => seen.length === 8)
        yield* settle
        yield* mine(140)
        yield* until("the third update is final", () => seen.length === 12)
        yield* node.stop
        const provider = yield* startPrunedProvider(l1, answer, seen[4].l1Block + 1)
        const { events } = (yield* start(config(provider.url), proofSystem)).get(Settlements)
        assert.instanceOf(yield* Effect.flip(Stream.runDrain(events(seen[3].cursor))), HistoryGone)
        const ofLongerChain = JSON.stringify({ ...JSON.parse(seen[7].cursor), from: 100_000 })
        assert.instanceOf(yield* Effect.flip(Stream.runDrain(events(ofLongerChain))), CursorRefused)
        const rest = yield* Stream.runCollect(Stream.take(events(seen[10].cursor), 1))
        assert.deepStrictEqual(textsOf(rest), textsOf(seen.slice(11)))
      }).pipe(Effect.scoped))
  }
})
