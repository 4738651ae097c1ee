import { cpSync, linkSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { expect, it } from "vitest"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { useFolder } from "../../support/files.ts"

const { at } = useFolder()

it("the bridge's sequencer never replaces a stored block, even after a crash has left its draft", async () => {
  cpSync(join(packageRoot, "examples/ether-bridge/engine.ts"), at("engine.ts"))
  // A stand-in, because the real file imports the installed package.
  writeFileSync(
    at("bridge.ts"),
    `export const inData = (...path) => ["${at("data")}", ...path].join("/")\nexport const readData = undefined`
  )
  symlinkSync(join(packageRoot, "node_modules"), at("node_modules"))
  mkdirSync(at("data/blocks"), { recursive: true })
  const { storeBlock } = await import(at("engine.ts"))
  storeBlock("blocks", 1n, "first")
  linkSync(at("data/blocks/1.json"), at("data/blocks/draft"))
  expect(() => storeBlock("blocks", 1n, "other")).toThrow("behind block 1")
  storeBlock("blocks", 2n, "second")
  expect([1, 2].map((number) => JSON.parse(readFileSync(at(`data/blocks/${number}.json`), "utf8")))).toEqual([
    "first",
    "second"
  ])
})
