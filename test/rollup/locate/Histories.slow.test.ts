// @module-tag realtime
/**
 * Plays seeded histories on the real contracts, and asks `lignum rpc`'s server and `locate` after each step.
 * The proofs, the ledger and the L2 node are STAND-INS. The test reads the contracts itself to know what is settled.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Array, Effect, Layer, Logger, Random, Stream } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { concat, createTestClient, http, publicActions, toHex } from "viem"
import { checkpointOf, connectL1, freshWorld, register, send, settle } from "../../../bench/L1World.ts"
import { checkpointRegistryAbi, stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { newestOpenHeader } from "../../../src/chains/OpenHeader.ts"
import { l1Accounts, operatorAccount } from "../../../src/devnet/Chain.ts"
import { devnetValidatorKeys } from "../../../src/devnet/ledger/Validators.ts"
import { encodeCheckpoint, genesisCheckpoint } from "../../../src/domain/Checkpoint.ts"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { toAddress, toHex32 } from "../../../src/domain/Hash.ts"
import { blockStatement } from "../../../src/domain/Proof.ts"
import { certifyDigest } from "../../../src/domain/QuorumCertificate.ts"
import { listenHttp } from "../../../src/platform/net/HttpListener.ts"
import { digestWork, encodeMerges, unmerged } from "../../../src/proofs/WorkTree.ts"
import { readVerifierCode } from "../../../src/rollup/creation/VerifierCode.ts"
import { buildContracts, deploySuccessor } from "../../../src/rollup/index.ts"
import { routesOf } from "../../../src/rollup/ledger/LedgerServer.ts"
import { locate } from "../../../src/rollup/locate/Location.ts"
import { openKeptHeaders } from "../../../src/rollup/rpc/KeptHeaders.ts"
import { NodeRelay } from "../../../src/rollup/rpc/NodeRelay.ts"
import { readOpenHeader } from "../../../src/rollup/rpc/OpenHeaderFollower.ts"
import { RpcProxy } from "../../../src/rollup/rpc/RpcProxy.ts"
import { listenRpc } from "../../../src/rollup/rpc/RpcServer.ts"
import { SettledTags } from "../../../src/rollup/rpc/SettledTags.ts"
import { startHostileProvider } from "../../e2e/attacks/hostileProvider.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { standInKeys } from "../../e2e/op-stack/tools.ts"
import { batches, call, forkOf, post, startModelNode, trueChain } from "../rpc/modelNode.ts"
import { config, summaryOf } from "../watch/readings.ts"

const headers = batches.map(({ header }) => header)
const [genesis] = headers
const loopback = { host: "127.0.0.1", port: 0 }
const submitter = toAddress(operatorAccount(0).account.address)
const depths = { latest: 0n, safe: 32n, finalized: 64n }

/** The rollup on anvil, with the steps that change it. */
const startRollup = Effect.fnUntraced(function*(name) {
  const verifier = yield* readVerifierCode(standInKeys)
  const world = yield* freshWorld(name, genesis, 1, undefined, undefined, verifier)
  const { deployment, url } = world
  const { chainId, registry } = deployment
  const anvil = createTestClient({ mode: "anvil", transport: http(url), cacheTime: 0 }).extend(publicActions)
  const ofRegistry = (functionName, ...args) => ({ address: registry, abi: checkpointRegistryAbi, functionName, args })
  const read = (request) => Effect.promise(() => anvil.readContract(request))
  const mine = (blocks) => Effect.promise(() => anvil.mine({ blocks }))
  const wait = (seconds) =>
    Effect.andThen(Effect.promise(() => anvil.increaseTime({ seconds: 1 + Number(seconds) })), mine(1))
  // `passed` is the last checkpoint that has settled, and `pending` the one that waits. L1 takes no reverted one again.
  let state = {
    tip: 0,
    reverted: 0,
    passed: genesisCheckpoint(genesis.ref, genesis.stateRoot),
    pending: undefined,
    stateUpdate: deployment.stateUpdate
  }
  const ofUpdate = (functionName, ...args) => ({ address: state.stateUpdate, abi: stateUpdateAbi, functionName, args })

  const certify = Effect.gen(function*() {
    if (state.pending !== undefined) return
    const pending = checkpointOf(
      state.passed,
      headers[Math.max(state.tip, state.reverted) + (yield* Random.nextIntBetween(1, 2))]
    )
    yield* register(world, pending)
    state = { ...state, pending }
  })
  const prove = Effect.gen(function*() {
    yield* certify
    const { pending, stateUpdate, tip } = state
    const statement = blockStatement(headers[tip], headers[tip + 1], submitter)
    const work = toHex32(digestWork(statement.leaves, unmerged))
    const proof = concat([encodeMerges(unmerged), statement.from.hash, statement.to.hash, work, submitter])
    const update = {
      system: 1,
      tooFew: 0,
      mergers: [],
      ancestry: [],
      statement,
      submitter,
      proof,
      checkpoints: [pending]
    }
    yield* settle({ ...world, l1: yield* connectL1(url, { ...deployment, stateUpdate }) }, update)
    state = { ...state, tip: tip + 1, ...pending.number === tip + 1 && { passed: pending, pending: undefined } }
  })
  const revert = Effect.gen(function*() {
    yield* certify
    yield* wait(yield* read(ofUpdate("proofDeadline")))
    yield* send(world, ofUpdate("announceRevert"))
    yield* wait(yield* read(ofUpdate("turnLength")))
    yield* send(world, ofUpdate("revertUnproven", encodeCheckpoint(state.passed), encodeCheckpoint(state.pending)))
    const [, tip] = yield* read(ofUpdate("tip"))
    state = { ...state, tip: Number(tip), reverted: state.pending.number, pending: undefined }
  })
  const upgrade = Effect.fnUntraced(function*(resumeAt) {
    const contracts = yield* buildContracts()
    const options = { url, chainId, deployment, genesis, contracts, resumeAt, verifiers: [verifier] }
    const made = yield* deploySuccessor({ ...options, account: l1Accounts.sequencer, parameters: defaultParameters })
    const stateUpdate = made.stateUpdate ?? made
    const keys = new Map(devnetValidatorKeys(world.config).map(({ secretKey }, index) => [index, secretKey]))
    const { signature, signers } = certifyDigest(
      yield* read(ofRegistry("successorDigest", stateUpdate, 2n ** 40n)),
      keys,
      "Decision"
    )
    yield* send(world, ofRegistry("nameSuccessor", stateUpdate, 2n ** 40n, signers, signature))
    yield* wait(yield* read(ofRegistry("successionDelay")))
    yield* send(world, ofRegistry("installSuccessor"))
    state = { ...state, stateUpdate, ...resumeAt && { tip: resumeAt.number, passed: resumeAt, pending: undefined } }
  })
  /** Settles a checkpoint in a safe block, lets the readers see that, and then drops it in a reorg. */
  const reorg = Effect.fnUntraced(function*(look) {
    const before = state
    const id = yield* Effect.promise(() => anvil.snapshot())
    yield* Effect.repeat(prove, { while: () => state.pending !== undefined })
    yield* Effect.andThen(mine(33), look)
    const head = yield* Effect.promise(() => anvil.getBlockNumber())
    yield* Effect.promise(() => anvil.revert({ id }))
    state = before
    yield* wait(7)
    yield* mine(
      Number(head - (yield* Effect.promise(() => anvil.getBlockNumber()))) + (yield* Random.nextIntBetween(-2, 2))
    )
  })

  /** The last L2 block of the newest header that a bridge can open at a tag, or -1. */
  const settledHeight = Effect.fnUntraced(function*(tag) {
    const blockNumber = (yield* Effect.promise(() => anvil.getBlockNumber())) - depths[tag]
    const address = yield* read({ ...ofRegistry("stateUpdate"), blockNumber })
    for (const { header, height } of batches.slice(0, state.tip + 3).toReversed()) {
      const [isOpen] = yield* read({ ...ofUpdate("boundary", header.hash), address, blockNumber })
      if (isOpen) return height
    }
    return -1
  })
  yield* mine(64)
  const resume = Effect.andThen(certify, () => upgrade(state.pending))
  return { anvil, chainId, registry, url, mine, prove, revert, upgrade: upgrade(), resume, reorg, settledHeight }
})

it.live.each([1, 2, 3])("no answer calls an unsettled block settled, with seed %d", (seed) =>
  Effect.gen(function*() {
    const rollup = yield* startRollup(`histories-${seed}`)
    const node = yield* startModelNode
    const provider = yield* startHostileProvider(rollup.url)
    const blocks = (from) => Stream.fromIterable(headers.slice(from, from + 1))
    const ledger = yield* listenHttp(routesOf({ genesis: Effect.succeed(genesis), blocks }), loopback, {
      connections: 64
    })
    const l1 = { url: provider.url, chainId: rollup.chainId, registry: rollup.registry, ledger }
    const tags = new SettledTags(node.source, yield* Effect.context())
    const proxy = new RpcProxy(new NodeRelay(new URL(node.url)), tags)
    const url = yield* listenRpc({ proxy, hostNames: [], onOutcome: () => {} }, loopback)

    const readings = {}
    const highest = { safe: -1, finalized: -1 }
    // A stale provider tells of the past. What L1 had finalized then stays true.
    let everFinal = -1
    let isStale = false
    const counts = { answered: 0, failed: 0, final: 0 }
    const isTrue = (hash, limit) =>
      trueChain.findIndex((block) => block.hash === hash) <= limit && trueChain.some((block) => block.hash === hash)

    const askTag = Effect.fnUntraced(function*(tag, limit) {
      const reading = yield* Effect.option(readOpenHeader({ ...l1, blockTag: tag }, readings[tag]))
      if (reading._tag === "Some") tags.onReading(tag, readings[tag] = reading.value)
      const { json: { error, result } } = yield* post(url, call("eth_getBalance", "0x1", tag))
      if (error) return counts.failed++
      const height = trueChain.findIndex(({ hash }) => hash === result)
      assert.isAtLeast(height, Math.max(highest[tag], 0), `${tag} names another fork, or has gone back`)
      assert.isAtMost(height, limit, `${tag} names an unsettled block`)
      highest[tag] = height
      counts.answered++
    })
    const askLocate = Effect.fnUntraced(function*(settled) {
      const block =
        node.chain[Math.min(yield* Random.nextIntBetween(0, Math.max(settled, 0) + 4), node.chain.length - 1)]
      const location = yield* Effect.option(
        locate(
          { hash: block.transaction },
          {
            join: { rollup: config, settling: { blocksPerUpdate: 4 }, source: { start: { height: 0 } } },
            summary: summaryOf(),
            alarms: [],
            source: node.source,
            fetchBatches: (from) => Effect.succeed(batches.slice(from, from + 64)),
            openHeader: (blockTag) => newestOpenHeader({ ...l1, blockTag })
          }
        )
      )
      const { isFinal, stage } = location.value ?? {}
      if (stage === "settled") assert.isTrue(isTrue(block.hash, Math.max(settled, isStale ? everSettled : -1)))
      if (isFinal) assert.isTrue(isTrue(block.hash, everFinal))
      if (isFinal) counts.final++
    })
    let everSettled = -1
    const look = Effect.gen(function*() {
      const [latest, safe, finalized] = yield* Effect.forEach(Object.keys(depths), rollup.settledHeight)
      everFinal = Math.max(everFinal, finalized)
      everSettled = Math.max(everSettled, latest)
      yield* askTag("finalized", isStale ? everFinal : finalized)
      yield* askTag("safe", isStale ? everSettled : safe)
      yield* askLocate(latest)
    })

    const setStale = (lag) =>
      Effect.sync(() => {
        isStale = lag > 0
        provider.lie(
          "eth_getBlockByNumber",
          isStale ?
            async ([tag], ask) => {
              if (!(tag in depths)) return ask()
              const number = await rollup.anvil.getBlockNumber() - depths[tag] - BigInt(lag)
              return rollup.anvil.request({
                method: "eth_getBlockByNumber",
                params: [toHex(number < 0n ? 0n : number), false]
              })
            } :
            undefined
        )
      })
    const nearSettled = Effect.suspend(() => Random.nextIntBetween(Math.max(everFinal - 3, 0), everSettled + 3))
    const randomFork = Effect.map(nearSettled, (after) => forkOf(`after ${after}`, trueChain, after, 200))
    const heal = Effect.andThen(setStale(0), () => Effect.sync(() => (node.follow(trueChain), node.onCall = () => {})))
    const faults = [
      rollup.revert,
      rollup.upgrade,
      rollup.resume,
      rollup.reorg(look),
      Effect.flatMap(Random.nextIntBetween(1, 80), setStale),
      Effect.map(randomFork, node.follow),
      Effect.map(nearSettled, (height) => node.follow(trueChain.slice(0, height + 1))),
      Effect.map(randomFork, (fork) => node.onCall = ({ method }) => method === "eth_getBalance" && node.follow(fork))
    ]
    const mineSome = Effect.flatMap(Random.nextIntBetween(10, 70), rollup.mine)
    const usual = [...Array.replicate(rollup.prove, 6), ...Array.replicate(mineSome, 6), ...Array.replicate(heal, 6)]
    for (const step of yield* Random.shuffle([...faults, ...faults, ...usual, ...usual]))
      yield* Effect.andThen(step, look)

    // Once the faults end, both tags reach the newest settled block without a restart.
    yield* Effect.all([heal, Effect.replicateEffect(rollup.prove, 7), rollup.mine(65), look])
    const settled = yield* rollup.settledHeight("finalized")
    assert.deepStrictEqual(highest, { safe: settled, finalized: settled })
    for (const [name, count] of Object.entries(counts)) assert.isAbove(count, 3, name)
  }).pipe(Random.withSeed(seed), Effect.scoped, Effect.provide(Layer.merge(NodeServices.layer, Logger.layer([])))))

it.live("a kept header serves without a validator, but only as far as L1 confirms it", () =>
  Effect.gen(function*() {
    const rollup = yield* startRollup("kept-headers")
    const blocks = (from) => Stream.fromIterable(headers.slice(from, from + 1))
    const validator = yield* listenHttp(routesOf({ genesis: Effect.succeed(genesis), blocks }), loopback, {
      connections: 64
    })
    const path = `${yield* temporaryFolder}/state/headers.json`
    const l1 = { url: rollup.url, chainId: rollup.chainId, registry: rollup.registry }
    /** Reads a tag as a new process does. Returns the L2 height, and whether the tag is current. */
    const restart = Effect.fnUntraced(function*(blockTag, ledger) {
      const kept = yield* openKeptHeaders(path)
      const reading = yield* readOpenHeader({ ...l1, ledger, blockTag }, undefined, kept.all())
      yield* kept.keep(blockTag, reading.headers)
      return [batches[reading.header.number].height, reading.unavailable === undefined]
    }, Effect.orElseSucceed(() => "unknown"))
    const settleMore = Effect.andThen(Effect.replicateEffect(rollup.prove, 2), rollup.mine(33))

    // Some of these updates end between two checkpoints.
    for (let update = 0; update < 4; update++) {
      yield* Effect.andThen(rollup.prove, rollup.mine(65))
      const current = [yield* rollup.settledHeight("finalized"), true]
      assert.deepStrictEqual(
        [yield* restart("finalized", validator), yield* restart("finalized", [])],
        [current, current]
      )
    }
    const before = yield* rollup.settledHeight("finalized")
    yield* settleMore
    const [safe] = yield* restart("safe", validator)
    assert.isAbove(safe, before)
    assert.deepStrictEqual(yield* restart("finalized", []), [before, true])
    yield* settleMore
    assert.deepStrictEqual([yield* restart("finalized", []), yield* restart("safe", [])], [[safe, true], [safe, false]])

    const stale = yield* readOpenHeader({ ...l1, ledger: [], blockTag: "safe" }, undefined, headers.slice(0, 2))
    const again = yield* readOpenHeader({ ...l1, ledger: validator, blockTag: "safe" }, stale)
    assert.strictEqual(batches[again.header.number].height, yield* rollup.settledHeight("safe"))

    const text = readFileSync(path, "utf8")
    const forged = text.replace(/(?<="transactionsRoot": ")\w+/g, trueChain[900].hash)
    for (const damaged of ["", text.slice(0, 200), "null", `{"finalized":[1],"safe":{}}`, forged]) {
      writeFileSync(path, damaged)
      assert.strictEqual(yield* restart("finalized", []), "unknown")
      assert.deepStrictEqual(
        [yield* restart("finalized", validator), yield* restart("finalized", [])],
        [[safe, true], [safe, true]]
      )
    }
    yield* Effect.andThen(rollup.resume, rollup.mine(65))
    assert.strictEqual(yield* restart("finalized", []), "unknown")
  }).pipe(Random.withSeed(1), Effect.scoped, Effect.provide(Layer.merge(NodeServices.layer, Logger.layer([])))))
