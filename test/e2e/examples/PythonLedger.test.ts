// @module-tag realtime
/** The ledger of the example in Python starts from a `join.json` of this version. */
import { assert, it } from "@effect/vitest"
import { Duration, Effect, Schema } from "effect"
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { runWatched } from "../../../src/platform/process/Watched.ts"
import { RollupConfig } from "../../../src/chains/JoinFile.ts"
import { soon } from "../connect.ts"
import { hasPython } from "../../support/python.ts"

const example = join(packageRoot, "examples/python")

for (const time of ["6 seconds", "1 minute", "500 millis"]) {
  it.live.skipIf(!hasPython)(
    `starts with blocks of ${time}, and tells proxies to pass its lines on`,
    () =>
      Effect.gen(function*() {
        const folder = yield* Effect.acquireRelease(
          Effect.sync(() => mkdtempSync(join(tmpdir(), "lignum-python-"))),
          (folder) => Effect.sync(() => rmSync(folder, { recursive: true }))
        )
        const [url, post] = (yield* freePorts(2)).map((port) => `http://127.0.0.1:${port}`)
        const blockTime = Schema.encodeSync(RollupConfig.fields.blockTime)(Duration.fromInputUnsafe(time))
        copyFileSync(join(example, "rollup.json"), join(folder, "rollup.json"))
        writeFileSync(
          join(folder, "join.json"),
          JSON.stringify({ genesis: toHex32(1n), ledger: { url }, rollup: { blockTime, checkpointInterval: 2 } })
        )

        const ledger = yield* runWatched([
          "python3",
          "-B",
          join(example, "ledger.py"),
          join(folder, "rollup.json"),
          "--post",
          post,
          "--validator",
          "cat"
        ], {})
        let said = ""
        ledger.stderr.on("data", (chunk) => said += chunk)
        const answer = yield* Effect.retry(Effect.tryPromise(() => fetch(`${url}/blocks?from=0`)), {
          schedule: soon,
          while: () => !said.includes("Error")
        })
          .pipe(Effect.mapError(() => new Error(said)))
        assert.strictEqual(answer.headers.get("x-accel-buffering"), "no")
        const lines = answer.body.getReader()
        const { value } = yield* Effect.promise(() => lines.read().finally(() => lines.cancel()))
        assert.strictEqual(JSON.parse(Buffer.from(value).toString()).number, 0)
      }).pipe(Effect.scoped)
  )
}
