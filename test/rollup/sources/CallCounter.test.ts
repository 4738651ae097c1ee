/** The script's own text, in a STAND-IN for geth's tracer. `test/e2e/evm/Surcharges.long.test.ts` runs it in geth. */
import { runInNewContext } from "node:vm"
import { bytesToHex, hexToBytes } from "viem"
import { expect, it } from "vitest"
import {
  addressOf,
  bulkMark,
  callCounter,
  callCounterIn,
  maxCallInput,
  precompiles
} from "../../../src/rollup/sources/CallCounter.ts"

const { KZG_POINT_EVALUATION: kzg, SHA256: sha256 } = precompiles
const contract = 0xc0ffee

const newTracer = () => runInNewContext(`(${callCounter})`, { toHex: bytesToHex })

const play = (tracer, { calls = [], error, gas = 0, input = 0, to, type = "STATICCALL" }) => {
  tracer.enter({ getInput: () => new Uint8Array(input), getType: () => type, getTo: () => hexToBytes(addressOf(to)) })
  for (const call of calls) play(tracer, call)
  tracer.exit({ getGasUsed: () => gas, getError: () => error })
}

it.each([
  ["each of 100 calls", Array.from({ length: 100 }, () => ({ to: kzg, gas: 50_000 })), {
    KZG_POINT_EVALUATION: 5_010_000
  }],
  ["each precompile apart", [{ to: sha256, gas: 60 }, { to: kzg, gas: 50_000 }], {
    SHA256: 160,
    KZG_POINT_EVALUATION: 50_100
  }],
  ["only the used gas of a failed call", [{ to: kzg, gas: 70_000, error: "invalid proof" }], {
    KZG_POINT_EVALUATION: 70_000
  }],
  ["a nested call, without its caller's gas", [{ to: contract, gas: 9_000, calls: [{ to: sha256, gas: 60 }] }], {
    SHA256: 160
  }],
  ["nothing for the heir of a destroyed contract", [{ to: sha256, type: "SELFDESTRUCT" }], {}]
])("counts %s", (_, calls, counts) => {
  const tracer = newTracer()
  for (const call of calls) play(tracer, call)
  expect(tracer.result()).toEqual(counts)
})

it("refuses to count a transaction that a stale backend has run in another block", () => {
  const tracer = runInNewContext(`(${callCounterIn("0xaa")})`, { toHex: bytesToHex })
  expect(tracer.result({ blockHash: hexToBytes("0xaa") })).toEqual({})
  expect(() => tracer.result({ blockHash: hexToBytes("0xbb") })).toThrow("another block")
})

it("gives up one byte beyond the limit of input, also in a client that goes on", () => {
  const tracer = newTracer()
  play(tracer, { to: contract, input: maxCallInput })
  expect(tracer.result()).toEqual({})
  expect(() => play(tracer, { to: contract, input: 1 })).toThrow(bulkMark)
  expect(tracer.result()).toEqual({ [bulkMark]: 1 })
})
