/** The execution node is a STAND-IN with the formats of op-geth, and of reth 2.5 (`crates/rpc/rpc/src/debug.rs`). */
import { Effect, Schema, Stream } from "effect"
import { tmpdir } from "node:os"
import { concat, keccak256, pad, size, toRlp } from "viem"
import { expect, it } from "vitest"
import { encodeFields, frames } from "../../../examples/op-stack/encoding.ts"
import { Witnesses } from "../../../examples/op-stack/witness.ts"
import { down } from "../../../src/rollup/sources/Source.ts"

const fields = { parentHash: pad("0x"), number: "0x1" }
const header = encodeFields(fields)
const code = "0x6001"
const node = "0xc180"
const codeKey = concat(["0x63", keccak256(code)])
const deposit = concat(["0x7e", toRlp([pad("0x", { size: 132 })])])
const signed = "0x02c0"
const batch = [2, 3].map((height) => ({ height, hash: pad(`0x0${height}`), parentHash: pad(`0x0${height - 1}`) }))
const refuse = (reason) => Effect.fail(down(reason))

const clients = {
  "op-geth": {
    debug_executionWitness: () => ({
      state: { [keccak256(node)]: node },
      codes: [code],
      headers: [{ ...fields, hash: keccak256(header) }]
    }),
    debug_dbGet: (key) => key === codeKey ? code : refuse("not found")
  },
  "op-reth": {
    debug_executionWitness: () => ({ state: [node], codes: [code], keys: [], headers: [header] }),
    debug_dbGet: (key) => size(key) !== 33 ? refuse("Key must be 33 bytes, got 32") : key === codeKey ? code : null
  }
}

it.each(Object.keys(clients))("reads witnesses and missing parts in the formats of %s", async (client) => {
  const methods = {
    ...clients[client],
    debug_getRawBlock: () => toRlp([[], [deposit, signed]]),
    debug_getRawHeader: (hash) => hash === keccak256(header) ? header : refuse("header not found")
  }
  const call = (schema, method, params) => {
    const result = methods[method](...params)
    return Effect.isEffect(result) ? result : Schema.decodeUnknownEffect(schema)(result)
  }
  const witnesses = new Witnesses(call, { header: async () => ({ rlp: header }), headersAfter: async () => [] })
  const chunks = await Effect.runPromise(Stream.runCollect(witnesses.of(batch, pad("0x"), tmpdir())))
  const block = [[signed], []]
  expect(Buffer.concat(chunks)).toEqual(
    frames(["0xc0", [deposit, signed], header, [block, block], [], code, node, header])
  )
  expect(await Promise.all([code, header, "0x01"].map((part) => witnesses.part(keccak256(part))))).toEqual([
    code,
    header,
    null
  ])
})
