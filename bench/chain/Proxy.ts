/**
 * Stands in front of a real server, and changes its answers on demand. That is how a run gets a node
 * that tells another state, and a validator that signs wrongly.
 */
import { createServer, request, type Server } from "node:http"
import { pipeline } from "node:stream"
import { text } from "node:stream/consumers"

export class Proxy {
  change: ((answer: string) => string) | undefined
  readonly #server: Server

  /** @param changed the paths whose answers `change` gets */
  constructor(port: number, target: number, changed: RegExp) {
    this.#server = createServer((incoming, outgoing) => {
      const { headers, method, url: path = "" } = incoming
      const hangUp = (): unknown => outgoing.destroy()
      const forward = request({ host: "127.0.0.1", port: target, method, path, headers }, (answer) => {
        if (outgoing.destroyed) return void answer.destroy()
        const { change } = this
        outgoing.statusCode = answer.statusCode!
        if (change !== undefined && changed.test(path)) text(answer).then((body) => outgoing.end(change(body)), hangUp)
        else pipeline(answer, outgoing, () => {})
      })
      incoming.pipe(forward.on("error", hangUp))
    }).listen(port, "127.0.0.1")
  }

  close(): void {
    this.#server.close().closeAllConnections()
  }
}
