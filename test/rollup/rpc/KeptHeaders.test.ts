import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { expect, it } from "@effect/vitest"
import { Effect, Layer, Logger } from "effect"
import { existsSync, rmSync } from "node:fs"
import { Header } from "../../../src/domain/Block.ts"
import { genesisBatch } from "../../../src/domain/source/Batch.ts"
import { openKeptHeaders } from "../../../src/rollup/rpc/KeptHeaders.ts"
import { useFolder } from "../../support/files.ts"

const { at, write } = useFolder()

const hash = `0x${"1".repeat(64)}`
const genesis = genesisBatch({ height: 0, hash, stateRoot: hash, timestamp: 0n }, 1n).header
const [first, second, third] = [1, 2, 3].map((number) => new Header({ ...genesis, number }))
const hashesOf = (headers) => headers.map((header) => header.hash)

/** The body gets the lines of the log. */
const test = (name, body) =>
  it.effect(name, () => {
    const lines = []
    const logger = Logger.layer([Logger.make(({ message }) => lines.push(`${message}`))])
    return Effect.provide(Effect.gen(() => body(lines)), Layer.merge(logger, NodeFileSystem.layer))
  })

test("the last headers of both tags survive a restart, and a reading without headers removes none", function*() {
  const path = at("state/headers.json")
  const kept = yield* openKeptHeaders(path)
  yield* Effect.all([kept.keep("safe", [first]), kept.keep("finalized", [first])], { concurrency: 2 })
  yield* kept.keep("safe", [third, second])
  yield* kept.keep("finalized", [])
  for (const { all } of [kept, yield* openKeptHeaders(path)]) {
    expect(hashesOf(all())).toEqual(hashesOf([first, third, second]))
  }
})

test("a missing or damaged file counts as empty", function*(lines) {
  const paths = [at("missing"), write("cut", `{"finalized":[`), write("foreign", { finalized: [{}], safe: [] })]
  for (const path of paths) expect((yield* openKeptHeaders(path)).all()).toEqual([])
  expect(lines).toEqual([])
})

test("unchanged headers are not written again", function*() {
  const path = at("headers.json")
  const kept = yield* openKeptHeaders(path)
  yield* kept.keep("safe", [first])
  rmSync(path)
  yield* kept.keep("safe", [first])
  expect(existsSync(path)).toBe(false)
})

test("a failed write is logged once for each outage, and is repeated at the next call", function*(lines) {
  const path = at("state/headers.json")
  const kept = yield* openKeptHeaders(path)
  for (const [outage, header] of [first, second].entries()) {
    rmSync(at("state"), { recursive: true, force: true })
    write("state", "a file in the folder's place")
    for (const _ of ["first", "again"]) yield* kept.keep("safe", [header])
    expect([lines.length, hashesOf(kept.all())]).toEqual([outage + 1, [header.hash]])
    rmSync(at("state"))
    yield* kept.keep("safe", [])
    expect(hashesOf((yield* openKeptHeaders(path)).all())).toEqual([header.hash])
  }
  expect(lines[0]).toContain(`cannot write ${path}: `)
  expect(lines[0]).toContain("the tags will need a validator. Make that folder writable, or set XDG_STATE_HOME")
})
