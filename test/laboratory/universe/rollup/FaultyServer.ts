/** Spoils the ledger's answers of a validator, and never twice in the same way. */
import { Effect, Random, Stream } from "effect"
import { HttpServerResponse } from "effect/http"

const ledgerPaths = ["/genesis", "/blocks", "/checkpoints", "/witness", "/witness-file", "/witness-parts", "/batches"]

const encode = (text: string) => new TextEncoder().encode(text)
const heartbeats = Stream.map(Stream.tick("5 seconds"), () => encode("\n"))

/** Changes the lines of a streamed answer, and keeps its connection alive. Other answers stay as they are. */
const withLines = (response, change) => {
  if (response.body._tag !== "Stream") return response
  const lines = Stream.filter(Stream.splitLines(Stream.decodeText(response.body.stream)), Boolean)
  const bytes = Stream.map(change(lines), (line) => encode(`${line}\n`))
  return HttpServerResponse.stream(Stream.merge(bytes, heartbeats, { haltStrategy: "left" }))
}

export const spoilAnswer = Effect.fnUntraced(function*(how: string | undefined, path: string, response) {
  if (!ledgerPaths.includes(path)) return response
  const hash = `0x${(yield* Random.nextIntBetween(1, 2 ** 40)).toString(16).padStart(64, "0")}`
  switch (how) {
    case "refuses":
      return HttpServerResponse.jsonUnsafe({ reason: hash }, { status: 503 })
    case "hangs":
      return yield* Effect.never
    case "slow":
      return yield* Effect.delay(Effect.succeed(response), "4500 millis")
    case "garbage":
      return HttpServerResponse.jsonUnsafe({ hash })
    case "wrongWitness": {
      if (path !== "/witness" || response.status !== 200) return response
      const witness = JSON.parse(Buffer.from(response.body.body).toString())
      return HttpServerResponse.jsonUnsafe({ ...witness, file: { size: 1, sha256: hash } })
    }
    case "wrongHeaders": {
      const spoil = (line) => JSON.stringify({ ...JSON.parse(line), stateRoot: hash })
      return path === "/blocks" ? withLines(response, Stream.map(spoil)) : response
    }
    case "silentStreams":
      return withLines(response, () => Stream.never)
    case "trickles":
      return withLines(response, (lines) => Stream.tap(Stream.rechunk(lines, 1), () => Effect.sleep("9 seconds")))
    default:
      return response
  }
})
