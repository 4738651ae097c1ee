/**
 * Receives one answer of the L2 node, and holds it until the proxy has decided where it goes.
 *
 * This is a handler of undici and no stream, because a stream for each call would cost a third of the throughput.
 */
import type { OutgoingHttpHeaders, ServerResponse } from "node:http"
import type { Dispatcher } from "undici"
import { tooLarge } from "../../platform/net/AnswerLimit.ts"

/**
 * The response headers that reach the client. `location` is left out, because a client that followed a redirect would
 * get the node's own tags.
 */
const passedHeaders = /^(content-(type|length|encoding)|vary|www-authenticate|retry-after|access-control-.*)$/

/** The maximum bytes that are held without a receiver. Beyond it, the node's response is paused. */
const maxHeldBytes = 2 ** 16

interface Receiver {
  /** Returns false if the node must wait. */
  readonly write: (chunk: Buffer) => boolean
  readonly end: () => void
  readonly fail: (error: Error) => void
}

/** Holds back an answer's last byte, and sends it only if a check passes. Otherwise the client's connection breaks. */
const checkingReceiver = (response: ServerResponse, check: () => Promise<boolean>): Receiver => {
  let lastByte = Buffer.alloc(0)
  return {
    write: (chunk) => {
      const bytes = Buffer.concat([lastByte, chunk])
      lastByte = bytes.subarray(-1)
      return response.write(bytes.subarray(0, -1))
    },
    end: async () => {
      const hasPassed = await check().catch(() => false)
      if (hasPassed) response.end(lastByte)
      else response.destroy()
    },
    fail: () => response.destroy()
  }
}

export class NodeAnswer implements Dispatcher.DispatchHandler {
  status = 0
  /** The headers that the client may see. */
  readonly headers: OutgoingHttpHeaders = {}
  readonly #start = Promise.withResolvers<NodeAnswer>()
  #controller: Dispatcher.DispatchController | undefined
  #receiver: Receiver | undefined
  #held: Array<Buffer> = []
  #heldBytes = 0
  #end: "complete" | Error | undefined

  /** Resolves once the status and the headers have arrived. */
  get started(): Promise<NodeAnswer> {
    return this.#start.promise
  }

  /** Whether the whole body has arrived. */
  get isComplete(): boolean {
    return this.#end === "complete"
  }

  /** Keeps undici's controller, and aborts the request if it was cancelled before it began. */
  onRequestStart(controller: Dispatcher.DispatchController): void {
    this.#controller = controller
    if (this.#end instanceof Error) controller.abort(this.#end)
  }

  /** Stores the status and the headers that the client may see, and resolves `started`. Ignores 1xx responses. */
  onResponseStart(_: unknown, status: number, headers: Record<string, string | Array<string> | undefined>): void {
    if (status < 200) return
    this.status = status
    for (const name in headers) if (passedHeaders.test(name)) this.headers[name] = headers[name]
    this.#start.resolve(this)
  }

  /**
   * Passes a chunk to the receiver, or buffers it until there is one. Pauses the node's response if there is no room.
   */
  onResponseData(controller: Dispatcher.DispatchController, chunk: Buffer): void {
    if (this.#receiver === undefined) {
      this.#held.push(chunk)
      this.#heldBytes += chunk.length
    }
    const hasRoom = this.#receiver?.write(chunk) ?? this.#heldBytes <= maxHeldBytes
    if (!hasRoom) controller.pause()
  }

  onResponseEnd(): void {
    this.#end = "complete"
    this.#receiver?.end()
  }

  onResponseError(_: unknown, error: Error): void {
    this.#end = error
    this.#start.reject(error)
    this.#receiver?.fail(error)
  }

  /** Ends the request to the node, unless it has ended. */
  cancel(): void {
    if (this.#end !== undefined) return
    this.#end = new Error("the answer is no longer needed")
    this.#controller?.abort(this.#end)
  }

  /** Sends the answer at the client's pace. If the node breaks off, the client's connection breaks too. */
  streamTo(response: ServerResponse): void {
    response.writeHead(this.status, this.headers)
    if (this.#end === "complete") return void response.end(Buffer.concat(this.#held))
    response.on("drain", () => this.#controller?.resume())
    this.#deliverTo({
      write: (chunk) => response.write(chunk),
      end: () => response.end(),
      fail: () => response.destroy()
    })
  }

  /** Like `streamTo`, but the client gets a whole answer only if a check passes after the node has finished. */
  streamChecked(response: ServerResponse, check: () => Promise<boolean>): void {
    response.writeHead(this.status, this.headers)
    response.on("drain", () => this.#controller?.resume())
    this.#deliverTo(checkingReceiver(response, check))
  }

  /** Resolves to the whole body. Rejects if it exceeds the limit, or breaks off. */
  read(maxBytes: number): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const chunks: Array<Buffer> = []
      let size = 0
      const write = (chunk: Buffer): boolean => {
        chunks.push(chunk)
        size += chunk.length
        if (size <= maxBytes) return true
        reject(new Error(tooLarge(maxBytes)))
        this.cancel()
        return false
      }
      this.#deliverTo({ write, end: () => resolve(Buffer.concat(chunks)), fail: reject })
    })
  }

  /** Sends the buffered chunks and all later ones to a receiver, followed by the answer's end or error. */
  #deliverTo(receiver: Receiver): void {
    this.#receiver = receiver
    for (const chunk of this.#held.splice(0)) receiver.write(chunk)
    if (this.#end === undefined) this.#controller?.resume()
    else if (this.#end === "complete") receiver.end()
    else receiver.fail(this.#end)
  }
}
