// @module-tag realtime
/** The newest header that a bridge can open, on real contracts. Proofs and ledgers are STAND-INS. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Logger, Stream } from "effect"
import { concat, createTestClient, http, zeroHash } from "viem"
import { checkpointOf, freshWorld, register, settle } from "../../bench/L1World.ts"
import { operatorAccount } from "../../src/devnet/Chain.ts"
import { Header } from "../../src/domain/Block.ts"
import { genesisCheckpoint } from "../../src/domain/Checkpoint.ts"
import { toAddress, toHex32 } from "../../src/domain/Hash.ts"
import { blockStatement } from "../../src/domain/Proof.ts"
import { genesisBatch } from "../../src/domain/source/Batch.ts"
import { listenHttp } from "../../src/platform/net/HttpListener.ts"
import { digestWork, encodeMerges, unmerged } from "../../src/proofs/WorkTree.ts"
import { readVerifierCode } from "../../src/rollup/creation/VerifierCode.ts"
import { HeaderUnavailable, newestOpenHeader } from "../../src/rollup/index.ts"
import { routesOf } from "../../src/rollup/ledger/LedgerServer.ts"
import { makeVisitorRoutes } from "../../src/rollup/locate/VisitorRoutes.ts"
import { watchRoutes } from "../../src/rollup/watch/WatchRoutes.ts"
import { RpcRefusal, startHostileProvider } from "../e2e/attacks/hostileProvider.ts"
import { standInKeys } from "../e2e/op-stack/tools.ts"

const listen = (routes) => listenHttp(routes, { host: "127.0.0.1", port: 0 }, { connections: 64 })
const serve = (headers) =>
  listen(routesOf({ genesis: Effect.succeed(headers[0]), blocks: (from) => Stream.fromIterable(headers.slice(from)) }))

const chainOf = (genesis, changes = {}) =>
  [1, 2, 3, 4].reduce(
    (all, number) => [...all, new Header({ ...genesis, ...changes, number, parentHash: all.at(-1).hash })],
    [genesis]
  )

it.live("ST-9: it is the newest one with a checkpoint as of the block tag, whatever a server says, and a failure is no answer", () =>
  Effect.gen(function*() {
    const genesis = genesisBatch({ height: 0, hash: zeroHash, stateRoot: zeroHash, timestamp: 0n }, 1n).header
    const world = yield* freshWorld(
      "open-header",
      genesis,
      1,
      undefined,
      undefined,
      yield* readVerifierCode(standInKeys)
    )
    const { chainId, registry, stateUpdate, vault } = world.deployment
    const headers = chainOf(genesis)
    const honest = yield* serve(headers)
    const liar = yield* serve(chainOf(genesis, { timestamp: 1n }))
    const provider = yield* startHostileProvider(world.url)
    const rollup = { url: provider.url, chainId, registry, ledger: [liar, honest] }
    const numbers = (changes = {}) =>
      Effect.forEach(
        ["latest", "finalized"],
        (blockTag) => Effect.map(newestOpenHeader({ ...rollup, blockTag, ...changes }), (header) => header?.number)
      )
    const finalize = Effect.promise(() =>
      createTestClient({ mode: "anvil", transport: http(world.url) }).mine({ blocks: 64 })
    )
    const submitter = toAddress(operatorAccount(0).account.address)
    let checkpoint = genesisCheckpoint(genesis.ref, genesis.stateRoot)
    const certify = (number) => register(world, checkpoint = checkpointOf(checkpoint, headers[number]))
    const prove = (number) => {
      const statement = blockStatement(headers[number - 1], headers[number], submitter)
      const proof = concat([
        encodeMerges(unmerged),
        statement.from.hash,
        statement.to.hash,
        toHex32(digestWork(statement.leaves, unmerged)),
        submitter
      ])
      return settle(world, {
        system: 1,
        tooFew: 0,
        mergers: [],
        ancestry: [],
        statement,
        submitter,
        proof,
        checkpoints: [checkpoint]
      })
    }

    const anvil = createTestClient({ mode: "anvil", transport: http(world.url) })
    // The manual asks for 64 states, and the finalized block is older.
    const pruning = yield* startHostileProvider(world.url)
    for (const method of ["eth_call", "eth_getCode"]) {
      pruning.lie(method, async ([, block], ask) => {
        const isPruned = Number(block) <= Number(await anvil.request({ method: "eth_blockNumber" })) - 64
        return isPruned ? Promise.reject(new RpcRefusal("missing trie node")) : ask()
      })
    }

    assert.deepStrictEqual(yield* numbers(), [0, undefined])
    yield* Effect.all([certify(1), prove(1), finalize])
    yield* Effect.andThen(certify(4), () => Effect.forEach([2, 3], prove))
    assert.deepStrictEqual(yield* numbers(), [1, 1])
    yield* prove(4)
    assert.deepStrictEqual([yield* numbers(), yield* numbers({ stateUpdate })], [[4, 1], [4, 1]])
    assert.deepStrictEqual(yield* numbers({ url: pruning.url }), [4, 1])
    yield* Effect.promise(() => anvil.mine({ blocks: 50 }))
    assert.deepStrictEqual(
      [yield* numbers({ url: pruning.url }), yield* numbers({ url: pruning.url, stateUpdate })],
      [[4, 1], [4, 1]]
    )

    const options = { program: "watch", url: provider.url, join: { chainId, registry, ledger: { url: honest } } }
    const visitorRoutes = yield* makeVisitorRoutes(options, Effect.succeed({ rollup: null }), 600_000)
    const watch = yield* listen(watchRoutes(options, Effect.never, Effect.never, visitorRoutes))
    const get = (query) =>
      Effect.promise(() =>
        fetch(`${watch}/open-header${query}`).then(async (got) => ({ status: got.status, ...await got.json() }))
      )
    assert.include(yield* get(""), { blockTag: "finalized", hash: headers[1].hash })
    assert.deepNestedInclude(yield* get("?blockTag=latest"), { hash: headers[4].hash, "header.number": 4 })
    assert.include(yield* get("?blockTag=pending"), { status: 400 })
    const calls = provider.asked.get("eth_call")
    yield* Effect.replicateEffect(get("?blockTag=latest"), 20)
    assert.strictEqual(provider.asked.get("eth_call"), calls)

    for (const changes of [
      { ledger: liar },
      { registry: submitter },
      { stateUpdate: vault },
      { chainId: 1 },
      { registry: "0x12" }
    ]) {
      assert.instanceOf(yield* Effect.flip(numbers(changes)), HeaderUnavailable)
    }
    provider.lie("eth_call", () => Promise.reject(new Error("overloaded")))
    assert.instanceOf(yield* Effect.flip(numbers()), HeaderUnavailable)
    assert.include(yield* get("?blockTag=safe"), { status: 503 })
  }).pipe(Effect.scoped, Effect.provide(Layer.merge(NodeServices.layer, Logger.layer([])))))
