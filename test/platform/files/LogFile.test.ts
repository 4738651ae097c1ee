import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { appendToLog } from "../../../src/platform/files/LogFile.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"

it.live("a log keeps its newest lines within its limit, and survives the loss of its folder", () =>
  Effect.gen(function*() {
    const folder = `${yield* temporaryFolder}/logs`
    const log = `${folder}/post.log`
    const texts = () => [`${log}.1`, log].map((file) => readFileSync(file, "utf8"))
    for (const line of ["one\n", "two\n", "three\n"]) appendToLog(log, line, 10)
    expect(texts()).toEqual(["one\ntwo\n", "three\n"])

    writeFileSync(log, `${"old\n".repeat(100)}newest\n`)
    appendToLog(log, "next\n", 7)
    expect(texts()).toEqual(["newest\n", "next\n"])

    rmSync(folder, { recursive: true })
    appendToLog(log, "again\n")
    expect(readFileSync(log, "utf8")).toBe("again\n")
    rmSync(log)
    mkdirSync(log)
    expect(() => appendToLog(log, "lost\n")).not.toThrow()
  }))
