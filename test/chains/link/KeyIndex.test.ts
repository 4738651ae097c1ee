import { Schema } from "effect"
import { describe, expect, it } from "vitest"
import { digestOf, findClash, isPortableName, isSha256, KeyIndex } from "../../../src/chains/link/KeyIndex.ts"

const sha256 = "0f".repeat(32)
const file = (name: string, size = 0) => ({ name, size, sha256, isExecutable: false })
const folder = (files) => ({ system: "team", verifyingKeys: `0x${sha256}`, files })
const refusalOf = (...folders) => Schema.decodeUnknownResult(KeyIndex)({ folders }).failure?.message

it("LK-9: a digest is a text's SHA-256, as 64 lower-case digits", () => {
  expect(digestOf("abc")).toBe("ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad")
  const others = [sha256.slice(1), `${sha256}0`, `../${sha256}`, `${sha256}\n`, sha256.toUpperCase(), "g".repeat(64)]
  expect([sha256, ...others].filter(isSha256)).toEqual([sha256])
})

it("LK-9: a name is a visible, relative path of at most 200 plain characters", () => {
  const plain = ["a", "bin/My prover-1.0.mjs", "@scope/[id]/(a)+b=c,~d", "-a", "_a", "a".repeat(200)]
  const paths = ["", "/a", "a/", "a//b", ".", "..", "a/../b", ".a", "a/.b", " a", "a".repeat(201)]
  const characters = [..."\\:*?\"<>|$`;'\n\0\u001bé"].flatMap((each) => [`${each}a`, `a${each}`])
  expect([...plain, ...paths, ...characters].filter(isPortableName)).toEqual(plain)
})

it.each([
  [["a", "ab", "b/a", "b/b", "c/b/a"], undefined],
  [["a", "b", "a"], "a"],
  [["b/a", "B/A"], "B/A"],
  [["A", "a/b"], "A"],
  [["a/B/c", "a/b"], "a/b"]
])("LK-9: among %j, the name that clashes is %s", (names, clash) => {
  expect(findClash(names)).toBe(clash)
})

describe("LK-9: an index", () => {
  it("has at most 16 folders", () => {
    expect(refusalOf(...Array(16).fill(folder([])))).toBeUndefined()
    expect(refusalOf(...Array(17).fill(folder([])))).toContain("at most 16")
  })

  it("has at most 8 GiB in each folder", () => {
    const full = [file("a", 2 ** 32), file("b", 2 ** 32)]
    expect(refusalOf(folder(full), folder(full))).toBeUndefined()
    expect(refusalOf(folder([...full, file("c", 1)]))).toContain("a folder of at most 8 GiB")
  })

  it("is refused with the rule that a name breaks", () => {
    expect(refusalOf(folder([file("../a")]))).toContain("a plain name in the folder")
    expect(refusalOf(folder([file("a"), file("A")]))).toContain("a different name for each file")
  })

  it("is refused without a system, its keys, or a file's size, hash or mode", () => {
    const files = [{ size: 0.5 }, { sha256: "0f" }, { isExecutable: "yes" }].map((it) => [{ ...file("a"), ...it }])
    for (const change of [{ system: "A B" }, { verifyingKeys: "0x01" }, ...files.map((files) => ({ files }))]) {
      expect(refusalOf({ ...folder([]), ...change }), JSON.stringify(change)).toBeDefined()
    }
  })

  it("has at most 10,000 files in each folder", () => {
    const files = Array.from({ length: 10_001 }, (_, i) => file(`${i}`))
    expect(refusalOf(folder(files.slice(1)))).toBeUndefined()
    expect(refusalOf(folder(files))).toContain("at most 10000")
  })
})
