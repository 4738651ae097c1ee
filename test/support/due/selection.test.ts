import { execFileSync } from "node:child_process"
import { existsSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { describe, expect, it, onTestFinished } from "vitest"
import committed from "../../../.ci/record.json" with { type: "json" }
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { readCommit } from "./commit.ts"
import { costIn, recordAfter, select, shardsOf, usualBudget } from "./selection.ts"
import { alsoTested, readTree, testFilesIn } from "./testFiles.ts"

const chosen = ({ added, changed, required, shard }) => [...required, ...shard, ...added, ...changed]
const commit = (number, ...rerun) => ({ hash: number.toString(16), rerun })

describe("the selection", () => {
  const tests = [..."abcdefgh"].map((name) => ({ name, hash: "now", isRequired: name === "h" }))
  const recordOf = (more = {}) => ({
    files: { ...Object.fromEntries(tests.map(({ hash, name }) => [name, { cpu: 20, hash }])), ...more }
  })
  const stale = { cpu: 20, hash: "earlier" }

  it("takes required files and the commit's shard, and then new and changed files within the budget", () => {
    expect(select(tests, recordOf({ a: stale, b: stale, g: undefined }), commit(2), 100))
      .toEqual({ required: ["h"], shard: ["c", "f"], added: ["g"], changed: ["a"], postponed: ["b"], manual: [] })
  })

  it("makes as few shards as fit", () => {
    expect([200, 125, 100, 1].map((budget) => shardsOf(tests, recordOf(), budget).length)).toEqual([1, 2, 3, 7])
  })

  it("takes the tests of changed circuits and contracts before others", () => {
    const withContract = tests.map((test) => test.name === "f" ? { ...test, onChain: "now" } : test)
    const record = recordOf({ b: stale, f: { ...stale, onChain: "earlier" } })
    expect(select(withContract, record, commit(0), 100).changed).toEqual(["f"])
  })

  it("takes a long file only once it has passed", () => {
    const name = "a.long.test.ts"
    const long = [{ name, hash: "now" }]
    const after = (result) => select(long, recordAfter(long, recordOf(), new Map([[name, result]])), commit(0))
    for (const result of ["failed", "skipped"]) expect(after(result).manual).toEqual([name])
    expect(chosen(after({ cpu: 5 }))).toEqual([name])
  })

  it("repeats failed files and those of a trailer at any cost, beside the whole shard", () => {
    const after = recordAfter(tests, recordOf(), new Map([["b", "failed"]]))
    expect(select(tests, after, commit(0, "c"), 100)).toMatchObject({ required: [..."bch"], shard: [..."adg"] })
  })
})

describe.skipIf(!existsSync(join(packageRoot, ".git")))("in this repository", () => {
  let read
  let found
  const tree = () => read ??= readTree(packageRoot)
  const tests = () => found ??= testFilesIn(tree())
  /** The committed times, as if every file had just passed. */
  const current = (more = {}) => {
    const entryOf = ({ hash, name, onChain }) => [name, { cpu: committed.files[name]?.cpu, hash, onChain, ...more }]
    return { files: Object.fromEntries(tests().map(entryOf)) }
  }
  const everyRun = (files, record) => shardsOf(files, record).map((_, number) => select(files, record, commit(number)))
  const afterChanging = (path, edit = (text) => `${text} `) => {
    expect(tree().has(path)).toBe(true)
    return everyRun(testFilesIn(new Map(tree()).set(path, edit(tree().get(path)))), current())
  }
  const upgradeLibp2p = (lock) => lock.replace(/"node_modules\/libp2p": \{\s+"version": "/, "$&9")

  it.each([
    ["circuits/block.circom", "test/proofs/circuits/Proof.heavy.test.ts"],
    ["contracts/src/StateUpdate.sol", "test/e2e/differential/Snapshot.heavy.test.ts"],
    ["src/prover/store/Purchases.ts", "test/prover/store/Purchases.slow.test.ts"],
    ["src/platform/sql/JsonRows.ts", "test/prover/jobs/PostgresJobs."],
    ["src/chains/l1/viem/Sending.ts", "test/prover/settlement/Settler.slow.test.ts"],
    ["package-lock.json", "test/prover/gossip/Gossip.heavy.test.ts", upgradeLibp2p]
  ])("a change of %s selects its tests beside any shard, and no distant ones", (path, test, edit) => {
    for (const selection of afterChanging(path, edit)) {
      expect(chosen(selection).filter((name) => name.startsWith(test))).not.toEqual([])
      expect([...selection.changed, ...selection.postponed]).not.toContain("test/support/due/runFiles.slow.test.ts")
      expect(selection.required).toContain("test/e2e/promises/PreviousRelease.heavy.test.ts")
    }
  })

  it("a change in the Rust programs names their tests as due, and starts none of their builds", () => {
    const [selection] = afterChanging("examples/sp1/prover/src/main.rs")
    expect(selection.manual).toEqual(expect.arrayContaining(["test/e2e/sp1/Orders.long.test.ts", "test/e2e/evm/Program.long.test.ts"]))
    expect(chosen(selection).filter((name) => selection.manual.includes(name))).toEqual([])
  })

  it.each([
    ["fresh", () => current()],
    ["committed", () => committed],
    ["wholly stale", () => current({ hash: "earlier", onChain: "earlier" })],
    ["lost", () => ({ files: {} })]
  ])("with a %s record, each eligible file is in one shard, which runs whole within the budget", (_, recordOf) => {
    const record = recordOf()
    const shards = shardsOf(tests(), record)
    const eligible = tests().filter(({ isManual, isRequired, name }) => {
      return !isManual && !isRequired && (!name.includes(".long.") || record.files[name]?.cpu !== undefined)
    })
    expect(shards.flat().toSorted()).toEqual(eligible.map(({ name }) => name))
    for (const [number, files] of everyRun(tests(), record).map(chosen).entries()) {
      expect(files).toEqual(expect.arrayContaining(shards[number]))
      expect(files.reduce((sum, name) => sum + costIn(record, name), 0)).toBeLessThanOrEqual(usualBudget)
    }
  })

  it("a trailer counts although a further commit follows it", () => {
    const cwd = mkdtempSync(join(tmpdir(), "lignum-commits-"))
    onTestFinished(() => rmSync(cwd, { recursive: true }))
    const env = { PATH: process.env["PATH"], EMAIL: "test@example.com" }
    const git = (...words) => execFileSync("git", ["-c", "user.name=test", ...words, "--quiet"], { cwd, env })
    git("init")
    git("commit", "--allow-empty", "-m", "Fix it\n\nRerun: a.slow, b.heavy\nrerun: c.long")
    git("commit", "--allow-empty", "-m", "Explain it")
    expect(readCommit(cwd).rerun).toEqual(["a.slow", "b.heavy", "c.long"])
  })

  it("each row of the table of tested folders names files that exist", () => {
    const paths = [...tree().keys()]
    for (const [tests, ...starts] of alsoTested) {
      expect(paths.some((path) => tests.test(path)), String(tests)).toBe(true)
      for (const start of starts) expect(paths.some((path) => path.startsWith(start)), start).toBe(true)
    }
  })
})
