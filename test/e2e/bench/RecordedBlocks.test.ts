import { afterAll, expect, it } from "vitest"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { keccak256, toHex, toRlp } from "viem"
import { readRecordedBlocks } from "../../../bench/ethereum/RecordedBlocks.ts"

const root = mkdtempSync(join(tmpdir(), "lignum-recorded-"))
afterAll(() => rmSync(root, { recursive: true }))

const node = Buffer.alloc(40, 7)
const headerOf = (number) => {
  const fields = {
    0: number === 1 ? "0x00" : keccak256(toRlp(headerOf(number - 1))),
    3: keccak256(node),
    8: toHex(number, { size: 1 }),
    10: "0x5208"
  }
  return Array.from({ length: 15 }, (_, i) => fields[i] ?? toHex(0, { size: 32 }))
}
const bytes = (data) => Buffer.concat([Buffer.of(251, data.length % 256, data.length >> 8), data])
const section = (...parts) => {
  const length = Buffer.alloc(8)
  const content = Buffer.concat(parts)
  length.writeUInt32LE(content.length)
  return Buffer.concat([length, content, Buffer.alloc(-content.length & 7)])
}
const fileOf = (number) =>
  Buffer.concat([
    section(bytes(toRlp([headerOf(number), [], [], []], "bytes"))),
    section(Buffer.of(1), bytes(node), Buffer.of(0, 0, 1), bytes(toRlp(headerOf(number - 1), "bytes")))
  ])

const read = (files, notes = []) => {
  const folder = mkdtempSync(join(root, "inputs-"))
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content)
  return readRecordedBlocks(folder, (line) => notes.push(line))
}

it("takes the longest run of blocks whatever their names, and notes each other file", () => {
  const notes = []
  const blocks = read({ a: fileOf(6), b: fileOf(2), c: fileOf(5), d: "some text that is no block", e: "" }, notes)
  expect(blocks.map(({ gasUsed, number, parent }) => [parent.number, number, gasUsed])).toEqual([
    [4, 5, 21_000n],
    [5, 6, 21_000n]
  ])
  expect(fileOf(5)[blocks[0].rootNodeAt]).toBe(7)
  expect(notes).toEqual([
    "passing over d: it is no recorded block",
    "passing over e: it is no recorded block",
    expect.stringMatching(/b: block 2 does not continue blocks 5 to 6/)
  ])
})

it("names a truncated file, and a folder that is missing or has no blocks", () => {
  expect(() => read({ a: fileOf(2), cut: fileOf(3).subarray(0, -9) })).toThrow(/cut, which is damaged: it is cut short/)
  expect(() => read({})).toThrow(/has no recorded block/)
  expect(() => read({ text: "some text that is no block" })).toThrow(/has no recorded block/)
  expect(() => readRecordedBlocks(join(root, "missing"), () => {})).toThrow(/cannot read the folder .*missing/)
})
