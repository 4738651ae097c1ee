// @module-tag realtime
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { compressPoints } from "../../../packaging/compressPoints.ts"
import { pointLength, readSetup, secondPoint, setupFiles, trustedSetup } from "../../../src/proofs/honk/Setup.ts"
import { fetchSetup } from "../../../src/proofs/honk/SetupFetch.ts"

/** More than are checked in one step. */
const points = 17_000

const canonical = readFileSync(join(trustedSetup, setupFiles.g1)).subarray(0, points * pointLength)

/** The points as they are published: x, and whether y is odd in the highest bit. */
const published = Buffer.from(compressPoints(canonical))

it("knows the canonical setup's second point", () =>
  assert.isTrue(secondPoint.equals(canonical.subarray(pointLength, 2 * pointLength))))

/** Serves a file, and ends the first connection in the middle of it. */
const serving = (file: Buffer) =>
  Effect.acquireRelease(
    Effect.promise(async () => {
      const asked: Array<string> = []
      const server = createServer((request, response) => {
        const range = request.headers.range!
        const [from, to] = range.replace("bytes=", "").split("-").map(Number)
        const part = file.subarray(from, to! + 1)
        response.writeHead(206, { "content-length": part.length })
        if (asked.push(range) > 1) response.end(part)
        else response.write(part.subarray(0, part.length / 2), () => response.destroy())
      })
      await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve))
      return { asked, server, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/g1_compressed.dat` }
    }),
    ({ server }) => Effect.promise(() => new Promise((resolve) => server.close(resolve)))
  )

const folder = Effect.acquireRelease(
  Effect.sync(() => mkdtempSync(join(tmpdir(), "lignum-crs-"))),
  (made) => Effect.sync(() => rmSync(made, { recursive: true }))
)

describe("the setup's points", () => {
  it.live("are downloaded, continued after an interruption, checked and unpacked", () =>
    Effect.gen(function*() {
      const { asked, url } = yield* serving(published)
      const directory = yield* folder
      const fetch = fetchSetup({ directory, points, from: url, onProgress: () => {} })
      yield* Effect.flip(fetch)
      yield* fetch
      assert.notStrictEqual(asked[0], asked[1], "the second request is for the rest")
      assert.isTrue(readFileSync(join(directory, setupFiles.g1)).equals(canonical))
      const { isCanonical, points: found } = yield* readSetup(directory)
      assert.deepStrictEqual([isCanonical, found], [true, points])
      yield* fetch
      assert.lengthOf(asked, 2, "points that are there are not downloaded again")
    }).pipe(Effect.scoped))

  it.live("are refused if one of them is another point", () =>
    Effect.gen(function*() {
      const forged = Buffer.from(published)
      forged.copy(forged, 16_500 * 32, 16_501 * 32, 16_502 * 32)
      const { url } = yield* serving(forged)
      const directory = yield* folder
      const fetch = fetchSetup({ directory, points, from: url, onProgress: () => {} })
      yield* Effect.flip(fetch)
      assert.match((yield* Effect.flip(fetch)).message, /not those of the canonical setup/)
      assert.match((yield* Effect.flip(readSetup(directory))).message, /does not exist/)
    }).pipe(Effect.scoped))
})
