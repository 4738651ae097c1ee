/**
 * The least that a validator must do with a witness: receive, hash, compress and store it. This program does that
 * COUNT times, and prints its milliseconds of CPU. It has its own process, so that the mock's work does not count.
 *
 *     node plainCopy.ts URL COUNT
 */
import { createHash } from "node:crypto"
import { once } from "node:events"
import { createWriteStream } from "node:fs"
import { type IncomingMessage, request } from "node:http"
import { pipeline } from "node:stream/promises"
import { createGzip } from "node:zlib"
import { cpuTime } from "../Report.ts"

const [url = "", count] = process.argv.slice(2)
const question = JSON.stringify({ method: "debug_executionWitness", params: [] })
const before = cpuTime()
for (let i = 0; i < Number(count); i++) {
  const [answer] = await once(request(url, { method: "POST" }).end(question), "response") as [IncomingMessage]
  const hash = createHash("sha256")
  answer.on("data", (chunk: Buffer) => hash.update(chunk))
  await pipeline(answer, createGzip({ level: 1, chunkSize: 2 ** 20 }), createWriteStream("plain.gz", { flush: true }))
  hash.digest()
}
process.stdout.write(String(cpuTime() - before))
