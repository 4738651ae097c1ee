import { assert, it } from "@effect/vitest"
import { Array, Effect, Stream } from "effect"
import { hash } from "node:crypto"
import { tmpdir } from "node:os"
import { ExternalSort } from "../../../src/platform/files/ExternalSort.ts"

/** JavaScript compares UTF-16, in which the emoji comes before the tilde. In UTF-8, it comes after it. */
const unusual = ["", "\uff5e", "😀", "\ud800", "\"\\\n", "long".repeat(500)]
const texts = Array.makeBy(300, (i) => unusual[i % 50] ?? hash("sha256", String(i)).slice(0, 1 + i % 7))

for (const [run, page] of [[1, 1], [1_000, 1], [1_000, 200], [1_000, 5_000], [1e6, 200]]) {
  it.live(`sorts as an array does, in runs of ${run} bytes and pages of ${page}`, () =>
    Effect.gen(function*() {
      for (const input of [[], texts]) {
        const sort = yield* ExternalSort.in(tmpdir(), { run, page })
        for (const some of [[], ...Array.chunksOf(input, 7), []]) yield* sort.add(some)
        const pages = yield* Stream.runCollect(sort.sorted)
        assert.deepStrictEqual(pages.flat(), input.toSorted())
        assert.isTrue(pages.every(({ length }) => length > 0))
      }
    }))
}
