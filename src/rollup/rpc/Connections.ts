/**
 * Tracks which connections have a response under way, so that neither a crowd nor a stop cuts a call.
 */
import type { ServerResponse } from "node:http"
import type { Socket } from "node:net"

export class Connections {
  readonly #max: number
  /** The unsent responses of each connection, with their callbacks. A client that pipelines has several. */
  readonly #responses = new Map<Socket, Map<ServerResponse, (() => void) | undefined>>()
  /** The connections without a response under way. The first one has been idle for longest. */
  readonly #idle = new Set<Socket>()
  #drained: PromiseWithResolvers<void> | undefined

  constructor(max: number) {
    this.#max = max
  }

  /** Admits a connection. If there are too many, closes the one that has been idle for longest. */
  onConnection(socket: Socket): void {
    this.#responses.set(socket, new Map())
    this.#idle.add(socket)
    socket.once("close", () => this.#forget(socket))
    if (this.#responses.size <= this.#max) return
    const [oldest] = this.#idle
    this.#forget(oldest!.destroy())
  }

  /**
   * Counts a response as under way. Calls `onClosed` once, when the response is sent or its connection has closed. The
   * response's own event is not enough, because a pipelined response that waits for its turn emits none.
   */
  track(response: ServerResponse, onClosed?: () => void): void {
    const { socket } = response.req
    const responses = this.#responses.get(socket)
    if (responses === undefined) return onClosed?.()
    responses.set(response, onClosed)
    this.#idle.delete(socket)
    response.on("close", () => {
      if (!responses.delete(response)) return
      onClosed?.()
      if (responses.size > 0) return
      this.#idle.add(socket)
      if (this.#drained !== undefined) socket.destroySoon()
    })
  }

  /** Closes the idle connections now, and each other one after its responses. Resolves when none is left. */
  drain(): Promise<void> {
    this.#drained = Promise.withResolvers()
    for (const [socket, responses] of this.#responses) {
      const last = responses.keys().toArray().at(-1)
      if (last === undefined) socket.destroy()
      // The header `connection: close` keeps the client from sending a further call.
      else last.shouldKeepAlive = false
    }
    if (this.#responses.size === 0) this.#drained.resolve()
    return this.#drained.promise
  }

  /** Removes a closed connection, and reports its responses as closed. */
  #forget(socket: Socket): void {
    const responses = this.#responses.get(socket)
    this.#responses.delete(socket)
    this.#idle.delete(socket)
    responses?.forEach((onClosed) => onClosed?.())
    responses?.clear()
    if (this.#responses.size === 0) this.#drained?.resolve()
  }
}
