/** A real geth as the source, and a server before it that changes its answers. */
import { Effect, Stream } from "effect"
import { once } from "node:events"
import { rmSync } from "node:fs"
import { createServer } from "node:http"
import { fromRlp, keccak256, slice, toRlp } from "viem"
import { Programs } from "../../../bench/chain/Programs.ts"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { openSource } from "../../../src/rollup/sources/openSource.ts"
import { until } from "../../support/until.ts"
import { Geth } from "../sp1/Geth.ts"
import { buildGeth } from "./builds.ts"
import { number } from "./signing.ts"

export const startChain = Effect.fnUntraced(function*(options) {
  const programs = new Programs()
  yield* Effect.addFinalizer(() =>
    Effect.promise(() => programs.kill().then(() => rmSync(programs.folder, { recursive: true })))
  )
  const geth = new Geth(programs, ...yield* freePorts(1))
  yield* Effect.promise(() => geth.start({ ...options, program: buildGeth() }))
  return geth
})

export const sourceAt = (url) => openSource({ kind: "evm", finality: "latest" }, url)

/** Makes a block that creates a million ether, and returns its height. */
export const mint = Effect.fnUntraced(function*({ client }) {
  const withdrawal = { index: "0x0", validatorIndex: "0x0", address: client.account.address, amount: "0x38d7ea4c68000" }
  yield* Effect.promise(() => client.request({ method: "dev_addWithdrawal", params: [withdrawal] }))
  const holds = ({ withdrawals }) => withdrawals.length > 0
  return Number((yield* until("a block has the withdrawal", () => client.getBlock(), { holds })).number)
})

/** Serves geth's answers, with each witness changed in place by `change`. Returns its URL. */
export const changingWitnesses = Effect.fnUntraced(function*({ client, url }, change) {
  const heightOf = async (blockHash) => Number((await client.getBlock({ blockHash })).number)
  const relay = async (request) => {
    const body = Buffer.concat(await request.toArray())
    const answer = await (await fetch(url, { method: "POST", headers: { "content-type": "application/json" }, body }))
      .json()
    const { method, params } = JSON.parse(body)
    if (method === "debug_executionWitness") await change(answer.result, await heightOf(params[0]))
    return JSON.stringify(answer)
  }
  const server = createServer((request, response) =>
    relay(request).then((text) => response.end(text), () => response.destroy())
  )
  yield* Effect.addFinalizer(() => Effect.sync(() => server.close().closeAllConnections()))
  yield* Effect.promise(() => once(server.listen(0, "127.0.0.1"), "listening"))
  return `http://127.0.0.1:${server.address().port}`
})

/**
 * The source, with each block changed. `change` gets and returns the block's header, transactions, ommers and
 * withdrawals.
 */
export const changingBlocks = (source, change) => {
  const falsify = (bytes) => {
    const [{ block, witness }] = JSON.parse(Buffer.concat(bytes))
    return Buffer.from(JSON.stringify([{ block: toRlp(change(fromRlp(block))), witness }]))
  }
  return {
    ...source,
    witness: (blocks) => Stream.fromEffect(Effect.map(Stream.runCollect(source.witness(blocks)), falsify))
  }
}

export const inHeader = (change) => ([header, ...body]) => [change(header), ...body]

/** Gives a block one other transaction, with the right root and blob gas. */
export const withOnly = (bytes) => ([header, , ...rest]) => {
  const blobs = bytes.startsWith("0x03") ? fromRlp(slice(bytes, 1))[10].length : 0
  const root = keccak256(toRlp(["0x2080", bytes]))
  return [header.with(4, root).with(17, number(blobs * 2 ** 17)), [
    slice(bytes, 0, 1) < "0x80" ? bytes : fromRlp(bytes)
  ], ...rest]
}

/** Leaves out a random trie node or code, and the same one whenever a validator asks again. */
export const omitOne = (witness, height) => {
  const { chance, integer } = seededRandom("omit", height)
  const list = chance(1, 3) ? witness.codes : witness.state
  list.splice(integer(list.length), 1)
}

/** Leaves only the parent's header. */
export const omitAll = (witness, height) =>
  Object.assign(witness, {
    state: [],
    codes: [],
    headers: witness.headers.filter(({ number }) => Number(number) === height - 1)
  })
