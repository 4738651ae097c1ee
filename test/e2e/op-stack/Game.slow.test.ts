// @module-tag realtime
/** The example's contracts and scripts on lignum's real contracts. Proofs, portal and servers are STAND-INS. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { once } from "node:events"
import { createServer } from "node:http"
import { join } from "node:path"
import { json } from "node:stream/consumers"
import { concat, fromRlp, getAddress, keccak256, pad, parseAbi, toHex, toRlp, zeroHash } from "viem"
import { checkpointOf, freshWorld, register, settle } from "../../../bench/L1World.ts"
import { proposerAbi } from "../../../examples/op-stack/abi.ts"
import { compileContract } from "../../../src/chains/l1/contracts/ContractBuild.ts"
import { l1Account, operatorAccount } from "../../../src/devnet/Chain.ts"
import { Header } from "../../../src/domain/Block.ts"
import { genesisCheckpoint } from "../../../src/domain/Checkpoint.ts"
import { toAddress, toHex32 } from "../../../src/domain/Hash.ts"
import { blockStatement } from "../../../src/domain/Proof.ts"
import { genesisBatch } from "../../../src/domain/source/Batch.ts"
import { digestWork, encodeMerges, unmerged } from "../../../src/proofs/WorkTree.ts"
import { readVerifierCode } from "../../../src/rollup/creation/VerifierCode.ts"
import { until } from "../../support/until.ts"
import { guideShell, temporaryFolder } from "../examples/guideShell.ts"
import recorded from "./recorded.json" with { type: "json" }
import {
  connect,
  deployedBy,
  eip2935,
  example,
  gameType,
  headerAt,
  keyOf,
  readJson,
  refusesFalseGames,
  standInKeys,
  wait,
  withField,
  write
} from "./tools.ts"

const portalAbi = parseAbi([
  "function setImplementation(uint32, address, bytes)",
  "function setRespectedGameType(uint32)",
  "function newestGame() view returns (address)"
])
const gameAbi = parseAbi([
  "function initialize()",
  "function gameData() view returns (uint32, bytes32, bytes)",
  "function gameCreator() view returns (address)",
  "function l1Head() view returns (bytes32)",
  "function l2SequenceNumber() view returns (uint256)",
  "function status() view returns (uint8)",
  "function createdAt() view returns (uint64)",
  "function resolvedAt() view returns (uint64)",
  "function wasRespectedGameTypeWhenCreated() view returns (bool)"
])

const live = (name, test) =>
  it.live(name, () => Effect.gen(test).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

const startRollup = Effect.gen(function*() {
  const genesis = genesisBatch({ height: 0, hash: zeroHash, stateRoot: zeroHash, timestamp: 0n }, 1n).header
  const world = yield* freshWorld("op-stack", genesis, 1, undefined, undefined, yield* readVerifierCode(standInKeys))
  const l1 = connect(world.url, 8)
  const bytecode = yield* compileContract(join(import.meta.dirname, "StandInPortal.sol"))
  const portal = yield* l1.create({ abi: portalAbi, bytecode })
  const inbox = keccak256(yield* headerAt(l1, 2))
  const template = yield* headerAt(l1, 1)
  const submitter = toAddress(operatorAccount(0).account.address)
  const headers = [genesis]
  let checkpoint = genesisCheckpoint(genesis.ref, genesis.stateRoot)

  /** Adds a batch that ends with an L2 header. Returns the arguments of `propose`. */
  const append = (l2Header, changes) => {
    const roots = { stateRoot: fromRlp(l2Header)[3], transactionsRoot: keccak256(l2Header), inbox, ...changes }
    headers.push(new Header({ ...genesis, ...roots, parentHash: headers.at(-1).hash, number: headers.length }))
    return [headers.at(-1), l2Header, 2n]
  }
  const certify = ([batch]) => register(world, checkpoint = checkpointOf(checkpoint, batch))
  const prove = ([batch]) => {
    const statement = blockStatement(headers[batch.number - 1], batch, submitter)
    const work = toHex32(digestWork(statement.leaves, unmerged))
    const proof = concat([encodeMerges(unmerged), batch.parentHash, batch.hash, work, submitter])
    const rest = { system: 1, tooFew: 0, mergers: [], ancestry: [] }
    return settle(world, { ...rest, statement, submitter, proof, checkpoints: [checkpoint] })
  }
  const settled = Effect.fnUntraced(function*(l2Header, changes) {
    const args = append(l2Header, changes)
    yield* certify(args)
    yield* prove(args)
    return args
  })
  const l2HeaderAt = (height) => withField(template, 8, height)
  return { append, certify, headers, l1, l2HeaderAt, portal, prove, settled, world }
})

const withGame = Effect.gen(function*() {
  const rollup = yield* startRollup
  const { l1, portal, world } = rollup
  const code = { abi: proposerAbi, bytecode: yield* compileContract(join(example, "contracts/Proposer.sol")) }
  const proposer = yield* l1.create(code, world.deployment.stateUpdate, portal.address, gameType)
  const implementation = { abi: gameAbi, address: yield* l1.read(proposer, "game") }
  yield* l1.send(portal, "setImplementation", gameType, implementation.address, "0x")
  yield* l1.send(portal, "setRespectedGameType", gameType)
  const refuses = (error, args) => l1.refuses(error, proposer, "propose", ...args)
  return { ...rollup, implementation, proposer, refuses }
})

live("only a settled batch gets a game, once, and that game is won", function*() {
  const { append, certify, implementation, l1, l2HeaderAt, portal, proposer, prove, refuses, settled } = yield* withGame
  const older = yield* settled(l2HeaderAt("0x7f"))
  const args = append(l2HeaderAt("0x80"))
  yield* certify(args)
  yield* refuses("ST9_NotProven", args)
  yield* prove(args)
  yield* refusesFalseGames(l1, proposer, portal, args)

  yield* l1.send(portal, "setImplementation", gameType, implementation.address, "0x01")
  yield* refuses("UnexpectedGameArgs", args)
  yield* l1.send(portal, "setImplementation", gameType, implementation.address, "0x")
  yield* l1.send(portal, "setRespectedGameType", 0)
  yield* refuses("TypeNotRespected", args)
  yield* l1.send(portal, "setRespectedGameType", gameType)

  const { blockHash } = yield* l1.send(proposer, "propose", ...args)
  const { parentHash, timestamp } = yield* wait(l1.getBlock({ blockHash }))
  const game = { abi: gameAbi, address: yield* l1.read(portal, "newestGame") }
  const [root] = yield* l1.read(proposer, "outputOf", ...args)
  const expected = {
    gameData: [gameType, root, pad("0x80")],
    gameCreator: getAddress(proposer.address),
    l1Head: parentHash,
    l2SequenceNumber: 128n,
    status: 2,
    createdAt: timestamp,
    resolvedAt: timestamp,
    wasRespectedGameTypeWhenCreated: true
  }
  for (const [name, value] of Object.entries(expected)) assert.deepStrictEqual(yield* l1.read(game, name), value, name)
  assert.strictEqual(yield* l1.read(implementation, "status"), 0)
  for (const each of [game, implementation]) yield* l1.refuses("NotProposed", each, "initialize")
  for (const each of [args, older]) yield* refuses("NotNewer", each)
})

live("a settled batch gives its block's output root, unless its L1 head or its block is unfit", function*() {
  const { l1, l2HeaderAt, proposer, refuses, settled } = yield* withGame
  const real = recorded.at(-1)
  const ofOpGeth = yield* settled(real.l2Headers.at(-1))
  assert.deepStrictEqual(yield* l1.read(proposer, "outputOf", ...ofOpGeth), [real.outputRoot, BigInt(real.height)])

  const other = keccak256("0x")
  for (const [height, extraBytes] of [["0x01", 0], ["0x80", 55], ["0x0100000000", 56]]) {
    const l2Header = withField(withField(l2HeaderAt(height), 12, toHex(new Uint8Array(extraBytes))), 16, other)
    const args = yield* settled(l2Header)
    const root = keccak256(concat([zeroHash, args[0].stateRoot, other, keccak256(l2Header)]))
    assert.deepStrictEqual(yield* l1.read(proposer, "outputOf", ...args), [root, BigInt(height)])
  }
  const l2Header = l2HeaderAt("0x05")
  yield* refuses("OtherL1Block", yield* settled(l2Header, { inbox: other }))
  yield* refuses("UnknownL1Block", (yield* settled(l2Header, { inbox: zeroHash })).with(2, 1_000_000n))
  yield* refuses("OtherL2Block", yield* settled(l2Header, { stateRoot: other }))
  yield* refuses("BeforeIsthmus", yield* settled(toRlp(fromRlp(l2Header).slice(0, 20))))
})

live("headers lead back to an L1 head that L1 has forgotten", function*() {
  const { l1, l2HeaderAt, proposer, refuses, settled } = yield* withGame
  const args = yield* settled(l2HeaderAt("0x01"))
  const children = yield* Effect.forEach([4, 3], (number) => headerAt(l1, number))
  yield* l1.rpc("anvil_mine", 256)
  yield* l1.read(proposer, "outputOf", ...args)
  yield* l1.send(proposer, "recordL1Block", 4n, [])
  // This code always reverts, as EIP-2935's does after 8,191 blocks.
  yield* l1.rpc("anvil_setCode", eip2935, "0x5f5ffd")
  yield* refuses("UnknownL1Block", args)
  yield* l1.refuses("UnknownL1Block", proposer, "recordL1Block", 3n, [children[1]])
  yield* l1.refuses("OtherL1Block", proposer, "recordL1Block", 4n, [children[0], withField(children[1], 0, zeroHash)])
  yield* l1.send(proposer, "recordL1Block", 4n, children)
  yield* l1.send(proposer, "propose", ...args)
})

const serve = Effect.fnUntraced(function*(answer) {
  const server = createServer(async (request, response) => response.end(JSON.stringify(await answer(request))))
  yield* Effect.addFinalizer(() => Effect.sync(() => server.close()))
  yield* wait(once(server.listen(0, "127.0.0.1"), "listening"))
  return `http://127.0.0.1:${server.address().port}`
})

live("the loop waits for owner and guardian, and finds the open batch beside a lying validator", function*() {
  const { append, certify, headers, l1, l2HeaderAt, portal, prove, settled, world } = yield* startRollup
  const batches = [yield* settled(l2HeaderAt("0x0a")), append(l2HeaderAt("0x14")), append(l2HeaderAt("0x1e"))]
  yield* certify(batches[2])
  yield* prove(batches[1])
  const page = (from = 0) => Schema.encodeSync(Schema.toCodecJson(Header))(headers[from])
  const validators = [{ url: yield* serve(() => page(0)) }, { url: yield* serve(({ url }) => page(url.split("=")[1])) }]
  const l2 = yield* serve(async (request) => {
    const { params } = await json(request)
    return { result: batches.find(([batch]) => batch.transactionsRoot === params[0])[1] }
  })

  const folder = yield* temporaryFolder
  const own = { l1: world.url, l2, portal: portal.address, every: "1s" }
  write(join(folder, "games.json"), { ...readJson(join(example, "games.json")), ...own })
  write(join(folder, "games.key"), keyOf(l1Account(9)))
  write(join(folder, "join.json"), { registry: world.deployment.registry, source: { inbox: true }, validators })
  const { run, said, start } = yield* guideShell("", folder)
  const says = (text) =>
    until(`the loop says "${text}"`, said, { holds: (all) => all.includes(text), within: "1 minute" })
  const { implementation, proposer } = deployedBy(yield* run(`node "${example}/deploy.ts"`))
  yield* l1.refuses("ST9_NotProven", proposer, "propose", ...batches[1])

  yield* start(`node "${example}/propose.ts"`)
  yield* says("has not called setImplementation")
  yield* l1.send(portal, "setImplementation", gameType, implementation, "0x")
  yield* says("TypeNotRespected")
  yield* l1.send(portal, "setRespectedGameType", gameType)
  yield* says("batch 1 has a game, up to block 10")
  yield* prove(batches[2])
  yield* says("batch 3 has a game, up to block 30")
  assert.strictEqual(yield* l1.read(proposer, "newestHeight"), 30n)
  assert.notInclude(said(), "NotNewer")
})
