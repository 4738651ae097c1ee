/** Servers on loopback that stand in for a rollup's. */
import { Effect } from "effect"
import { once } from "node:events"
import { createServer } from "node:http"

/** Answers each path of `answers` with its JSON. A test may change them. */
export const serve = Effect.fnUntraced(function*(answers: Record<string, unknown> = {}) {
  const requests: Array<string> = []
  const server = createServer(({ url }, response) => {
    requests.push(url)
    response.writeHead(answers[url] === undefined ? 404 : 200).end(JSON.stringify(answers[url] ?? {}))
  })
  let connections = 0
  server.on("connection", () => connections++)
  const close = Effect.sync(() => void server.close().closeAllConnections())
  yield* Effect.acquireRelease(Effect.promise(() => once(server.listen(0, "127.0.0.1"), "listening")), () => close)
  const { port } = server.address()
  return { answers, close, connections: () => connections, port, requests, url: `http://127.0.0.1:${port}` }
})
