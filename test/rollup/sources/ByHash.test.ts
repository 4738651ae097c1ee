/** The node is a STAND-IN for a load balancer, whose backends take a block's hash as the real clients do. */
import { assert, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { keccak256, toRlp } from "viem"
import { evmSource } from "../../../src/rollup/sources/Evm.ts"
import { down } from "../../../src/rollup/sources/Source.ts"

const blockOf = (parent, mark) => ({
  height: 7,
  hash: keccak256(toRlp([keccak256(parent), mark])),
  parentHash: keccak256(parent),
  raw: toRlp([[keccak256(parent), mark], []]),
  witness: { headers: [parent], state: [mark] }
})
const final = blockOf("0xc0", "0x01")
const sibling = blockOf("0xc0", "0x02")
const cousin = blockOf("0xc1", "0x03")

const witness = "debug_executionWitness"
const raw = "debug_getRawBlock"
const takingHashes = {
  "geth 1.17.2": [witness, raw],
  "geth 1.17.1": [`${witness}ByHash`, raw],
  "reth": [`${witness}ByBlockHash`, raw],
  "a client without hashes": []
}

/** The file's entry, or the error. Each of the two requests reaches a backend with the given block. */
const fetch = (client, backends) => {
  const call = (_, method, [which]) => {
    const field = method === raw ? "raw" : "witness"
    const block = backends[field] ?? final
    const refuse = (reason) => Effect.fail(down(`${method} failed: ${reason}`))
    if (which === "0x7") return Effect.succeed(block[field])
    if (takingHashes[client].includes(method))
      return which === block.hash ? Effect.succeed(block[field]) : refuse("block not found")
    return refuse(
      [witness, raw].includes(method) ? "invalid argument 0" : `the method ${method} does not exist/is not available`
    )
  }
  return Effect.match(Stream.runCollect(evmSource(call, {}).witness([final])), {
    onSuccess: (chunks) => JSON.parse(Buffer.concat(chunks))[0],
    onFailure: ({ reason }) => reason
  })
}

it.effect.each(Object.keys(takingHashes))(
  "%s gives the same file",
  (client) =>
    Effect.map(fetch(client, {}), (entry) => {
      assert.deepStrictEqual(entry, { block: final.raw, witness: { ...final.witness, codes: [], keys: [] } })
    })
)

it.effect.each(Object.keys(takingHashes).slice(0, -1))(
  "a stale backend of %s is an error for either request",
  (client) =>
    Effect.gen(function*() {
      for (const field of ["raw", "witness"])
        assert.include(yield* fetch(client, { [field]: sibling }), "block not found")
    })
)

it.effect.each([{ raw: sibling }, { raw: { raw: "0xdead" } }, { witness: cousin }])(
  "an answer by height is compared with the hashes (%#)",
  (backends) =>
    Effect.map(fetch("a client without hashes", backends), (error) => assert.include(error, "another block 7"))
)
