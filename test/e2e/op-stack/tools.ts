/** What the tests of `examples/op-stack` share. */
import { Effect, Redacted } from "effect"
import assert from "node:assert/strict"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { createWalletClient, fromRlp, http, keccak256, pad, parseAbi, publicActions, toHex, toRlp } from "viem"
import { proposerAbi } from "../../../examples/op-stack/abi.ts"
import { encodeHeader } from "../../../examples/op-stack/encoding.ts"
import games from "../../../examples/op-stack/games.json" with { type: "json" }
import { l1Account } from "../../../src/devnet/Chain.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { until } from "../../support/until.ts"

export const example = join(packageRoot, "examples/op-stack")
export const standInKeys = join(packageRoot, "examples/cometbft/keys")
export const eip2935 = "0x0000F90827F1C53a10cb7A02335B175320002935"
export const { gameType } = games

export const keyOf = ({ privateKey }) => Redacted.value(privateKey)
export const wait = (promise) => Effect.promise(() => promise)
export const readJson = (path) => JSON.parse(readFileSync(path, "utf8"))
export const write = (path, content) => {
  writeFileSync(path, typeof content === "string" ? content : JSON.stringify(content), { mode: 0o600 })
}

/** A client with one of anvil's accounts. Its short forms return effects. */
export const connect = (url, index, chain = { id: 31337 }) => {
  const { account } = l1Account(index)
  const transport = http(url, { timeout: 120_000 })
  const client = createWalletClient({ account, chain, transport, cacheTime: 0 }).extend(publicActions)
  const mined = Effect.fnUntraced(function*(sending) {
    const hash = yield* wait(Promise.resolve(sending))
    const receipt = yield* until(`${hash} is mined`, () => client.getTransactionReceipt({ hash }), { every: 500 })
    assert.strictEqual(receipt.status, "success")
    return receipt
  })
  return client.extend(() => ({
    mined,
    rpc: (method, ...params) => Effect.promise(() => client.request({ method, params })),
    read: (to, functionName, ...args) => Effect.promise(() => client.readContract({ ...to, functionName, args })),
    send: (to, functionName, ...args) => mined(client.writeContract({ ...to, functionName, args })),
    create: ({ abi, bytecode }, ...args) =>
      Effect.map(mined(client.deployContract({ abi, bytecode, args })), (it) => ({ abi, address: it.contractAddress })),
    refuses: Effect.fnUntraced(function*(error, { abi, address }, functionName, ...args) {
      const call = client.simulateContract({ abi: [...abi, ...proposerAbi], address, functionName, args })
      const answer = yield* wait(call.then(() => "no error", (it) => it.cause?.data?.errorName ?? it.message))
      assert.strictEqual(answer, error)
    })
  }))
}

export const headerAt = (client, number) =>
  Effect.map(client.rpc("eth_getBlockByNumber", toHex(number), false), encodeHeader)

export const withField = (header, index, value) => toRlp(fromRlp(header).with(index, value))

/** Reads what `deploy.ts` prints. */
export const deployedBy = ({ stdout }) => ({
  proposer: { abi: proposerAbi, address: /The proposer (\w+)/.exec(stdout)[1] },
  implementation: /setImplementation\(\d+, (\w+)\)/.exec(stdout)[1]
})

/** Takes the right arguments of `propose`, and falsifies each in turn. */
export const refusesFalseGames = Effect.fnUntraced(function*(l1, proposer, factory, [batch, l2Header, l1Number]) {
  const [root, height] = yield* l1.read(proposer, "outputOf", batch, l2Header, l1Number)
  const refuses = (error, ...args) => l1.refuses(error, proposer, "propose", ...args)
  const other = keccak256(root)
  yield* refuses("ST9_NotProven", { ...batch, stateRoot: other }, l2Header, l1Number)
  // The state root, the height, and the root of the withdrawals.
  for (const [index, value] of [[3, other], [8, "0xffffff"], [16, other]]) {
    const changed = withField(l2Header, index, value)
    yield* refuses("OtherL2Block", batch, changed, l1Number)
    yield* refuses("ST9_NotProven", { ...batch, transactionsRoot: keccak256(changed) }, changed, l1Number)
  }
  const inbox = keccak256(yield* headerAt(l1, l1Number - 1n))
  yield* refuses("ST9_NotProven", { ...batch, inbox }, l2Header, l1Number - 1n)
  yield* refuses("OtherL1Block", batch, l2Header, l1Number - 1n)
  yield* refuses("UnknownL1Block", batch, l2Header, 2n ** 64n)

  const directly = { address: factory.address, abi: parseAbi(["function create(uint32, bytes32, bytes)"]) }
  yield* l1.refuses("NotProposed", directly, "create", gameType, other, pad(toHex(height)))
  yield* l1.refuses("NotProposed", directly, "create", gameType, root, pad(toHex(height + 1n)))
})
