// @module-tag realtime
/** A server answers without end. Each client must hang up long before that fills its memory. */
import { once } from "node:events"
import { createServer } from "node:http"
import { Readable } from "node:stream"
import { pipeline } from "node:stream/promises"
import { expect, it, onTestFinished } from "vitest"
import { fetchNearby } from "../../../src/platform/net/OwnMachine.ts"
import { lignumHere } from "../../cli/lignum.ts"

const serve = async (mebibytes, status = 200) => {
  const seen = { sent: 0 }
  function* body() {
    for (let i = 0; i < mebibytes; i++, seen.sent++) yield Buffer.alloc(2 ** 20, "a")
  }
  const server = createServer((_, response) => {
    pipeline(
      Readable.from(body(), { objectMode: false }),
      response.writeHead(status, { "content-type": "text/event-stream" })
    ).catch(() => {})
  })
  await once(server.listen(0, "127.0.0.1"), "listening")
  onTestFinished(() => server.close().closeAllConnections())
  return { seen, url: `http://127.0.0.1:${server.address().port}` }
}

it.each([
  ["check source --source", 64],
  ["status --check --url", 128]
])("`lignum %s` refuses an answer of more than %d MiB", async (words, limit) => {
  const { seen, url } = await serve(1_000)
  const { code, stderr, stdout } = await lignumHere([...words.split(" "), url])
  expect(code).toBe(2)
  expect(stdout + stderr).toContain(`the answer exceeds the limit of ${limit} MiB`)
  expect(seen.sent).toBeLessThan(300)
})

it("a stream of events may be longer, unless it is an error", async () => {
  const read = async (status) => {
    const response = await fetchNearby(new URL((await serve(130, status)).url), {
      headers: { accept: "text/event-stream" }
    })
    return response.body.pipeTo(new WritableStream())
  }
  await read(200)
  await expect(read(500)).rejects.toThrow("exceeds the limit")
})
