import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { L1Client } from "../../../src/chains/l1/L1Client.ts"
import { readOpenHeader } from "../../../src/rollup/rpc/OpenHeaderFollower.ts"

const url = "http://l1.example"
const options = { url, chainId: 77, registry: `0x${"1".repeat(40)}`, ledger: [], blockTag: "safe" }

const blockOf = (fork, number) => ({ number, hash: `block ${number} of ${fork}`, timestamp: 12n * number })
const previous = { l1Block: blockOf("the chain", 100n), header: "the previous header" }
const incomplete = { ...previous, unavailable: "no validator has answered" }

/** Reads from a STAND-IN for an L1 whose tagged block is older than the rollup, and so opens no header. */
const read = Effect.fnUntraced(function*(known, fork, tagged) {
  const requests = []
  const getBlock = async ({ blockNumber, blockTag }) => {
    requests.push(blockTag ?? blockNumber)
    if (fork === "no block" && blockNumber !== undefined) throw new Error("no such block")
    return blockOf(fork, blockNumber ?? tagged)
  }
  const getCode = async ({ blockNumber }) => blockNumber ? void requests.push(`state at ${blockNumber}`) : "0x01"
  const client = { chainId: 77, urls: [url], follower: { getBlock }, reader: { getCode } }
  return { reading: yield* Effect.provideService(readOpenHeader(options, known), L1Client, client), requests }
})

it.effect.each([
  ["the tag has not moved", 100n, ["safe"]],
  ["a stale provider names an older block", 99n, ["safe", 100n]]
])("the previous reading stays if %s", ([, tagged, expected]) =>
  Effect.gen(function*() {
    const { reading, requests } = yield* read(previous, "the chain", tagged)
    expect(reading).toBe(previous)
    expect(requests).toEqual(expected)
  }))

it.effect.each([
  ["there is no reading yet", undefined, "the chain", 100n, ["safe", "state at 100"]],
  ["the tag has moved by one block", previous, "the chain", 101n, ["safe", "state at 101"]],
  ["the previous reading lacked a header", incomplete, "the chain", 100n, ["safe", "state at 100"]],
  ["a reorg has replaced the block", previous, "a fork", 100n, ["safe", "state at 100"]],
  ["a reorg has moved the tag back", previous, "a fork", 99n, ["safe", 100n, "state at 99"]]
])("the header is read at the tag's block if %s", ([, known, fork, tagged, requests]) =>
  Effect.gen(function*() {
    const reading = { l1Block: blockOf(fork, tagged), header: undefined }
    expect(yield* read(known, fork, tagged)).toEqual({ reading, requests })
  }))

it.effect("a reading fails if the provider names an older block and lacks the previous one", () =>
  Effect.gen(function*() {
    expect((yield* Effect.flip(read(previous, "no block", 99n)))._tag).toBe("HeaderUnavailable")
  }))

it.effect("a reading that lacked a header is made again at its own block, if a stale provider names an older one", () =>
  Effect.gen(function*() {
    const reading = { l1Block: previous.l1Block, header: undefined }
    expect(yield* read(incomplete, "the chain", 99n)).toEqual({ reading, requests: ["safe", 100n, "state at 100"] })
  }))
