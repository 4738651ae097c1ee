/**
 * Receives one answer of the L2 node: either streamed to the client, or held until it has been checked.
 *
 * These are handlers of undici and no streams, because a stream for each call would cost a third of the throughput.
 */
import type { OutgoingHttpHeaders, ServerResponse } from "node:http"
import type { Dispatcher } from "undici"
import { tooLarge } from "../../platform/net/AnswerLimit.ts"
import { type Exchange, mebibyte } from "./Load.ts"
import { countChunk } from "../../platform/process/Memory.ts"

/**
 * The response headers that reach the client. `location` is left out, because a client that followed a redirect would
 * get the node's own tags.
 */
const passedHeaders = /^(content-(type|length|encoding)|vary|www-authenticate|retry-after|access-control-.*)$/

/** The most bytes that are held for one request. */
export const maxHeldBytes = 64 * mebibyte

export class AnswerTooLarge extends Error {}

/** An answer has waited for room until the timeout, or until the node dropped it. */
export class NoRoomForAnswer extends Error {}

export abstract class NodeAnswer implements Dispatcher.DispatchHandler {
  status = 0
  /** The headers that the client may see. */
  readonly headers: OutgoingHttpHeaders = {}
  readonly #end = Promise.withResolvers<void>()
  #controller: Dispatcher.DispatchController | undefined
  #outcome: "complete" | Error | undefined

  /** Resolves after the body's last byte. Rejects if the request fails, breaks off or is cancelled. */
  get ended(): Promise<void> {
    return this.#end.promise
  }

  /** Keeps undici's controller, and aborts the request if it was cancelled before it began. */
  onRequestStart(controller: Dispatcher.DispatchController): void {
    this.#controller = controller
    if (this.#outcome instanceof Error) controller.abort(this.#outcome)
  }

  /** Stores the status and the headers that the client may see. Ignores 1xx responses. */
  onResponseStart(_: unknown, status: number, headers: Record<string, string | Array<string> | undefined>): void {
    if (status < 200) return
    this.status = status
    for (const name in headers) if (passedHeaders.test(name)) this.headers[name] = headers[name]
  }

  abstract onResponseData(controller: Dispatcher.DispatchController, chunk: Buffer): void

  onResponseEnd(): void {
    this.#outcome = "complete"
    this.#end.resolve()
  }

  onResponseError(_: unknown, error: Error): void {
    this.#outcome = error
    this.#end.reject(error)
  }

  /** Ends the request to the node, unless it has ended. */
  cancel(reason?: Error): void {
    if (this.#outcome !== undefined) return
    const error = reason ?? new Error("the answer is no longer needed")
    this.onResponseError(undefined, error)
    this.#controller?.abort(error)
  }
}

/** Sends an answer to the client as it arrives, at the client's pace. */
export class StreamedAnswer extends NodeAnswer {
  readonly #response: ServerResponse

  constructor(response: ServerResponse) {
    super()
    this.#response = response
  }

  override onResponseData(controller: Dispatcher.DispatchController, chunk: Buffer): void {
    countChunk(chunk)
    if (this.#begin().write(chunk)) return
    controller.pause()
    this.#response.once("drain", () => controller.resume())
  }

  override onResponseEnd(): void {
    super.onResponseEnd()
    this.#begin().end()
  }

  /** Sends the status and the headers, unless they are sent, and returns the response. */
  #begin(): ServerResponse {
    return this.#response.headersSent ? this.#response : this.#response.writeHead(this.status, this.headers)
  }
}

/**
 * The size from which a client's answer is held in a resizable buffer. That buffer grows without a copy, and its memory
 * is freed as soon as the answer is sent. V8 would let the chunks of several answers pile up.
 */
const resizableFromBytes = mebibyte

/** Collects an answer, and pauses the node's response while the budget of answers has no room. */
export class HeldAnswer extends NodeAnswer {
  /** Undefined for lignum's own checks, which never wait for clients. */
  readonly #exchange: Exchange | undefined
  readonly #chunks: Array<Buffer> = []
  #resizable: ArrayBuffer | undefined
  #size = 0
  #hasWaited = false

  constructor(exchange?: Exchange) {
    super()
    this.#exchange = exchange
  }

  override onResponseData(controller: Dispatcher.DispatchController, chunk: Buffer): void {
    countChunk(chunk)
    const heldBytes = (this.#exchange?.answerBytes ?? this.#size) + chunk.length
    if (heldBytes > maxHeldBytes) return this.cancel(new AnswerTooLarge(tooLarge(maxHeldBytes)))
    this.#size += chunk.length
    this.#chunks.push(chunk)
    if (this.#exchange === undefined) return
    if (this.#size >= resizableFromBytes) this.#moveChunks(this.#resizable ??= this.#exchange.allocate(maxHeldBytes))
    const onTimeout = (): void => this.cancel(new NoRoomForAnswer())
    if (this.#exchange.holdAnswerBytes(chunk.length, () => controller.resume(), onTimeout)) return
    this.#hasWaited = true
    controller.pause()
  }

  /** Blames the lack of room, and not the node, if an answer breaks off after a pause. */
  override onResponseError(_: unknown, error: Error): void {
    super.onResponseError(_, this.#hasWaited && !(error instanceof AnswerTooLarge) ? new NoRoomForAnswer() : error)
  }

  /** The received bytes. They are valid only until the exchange ends. */
  get body(): Buffer {
    if (this.#resizable !== undefined) return Buffer.from(this.#resizable, 0, this.#size)
    if (this.#chunks.length !== 1) this.#chunks.push(Buffer.concat(this.#chunks.splice(0)))
    return this.#chunks[0]!
  }

  /** Appends the collected chunks to a resizable buffer. */
  #moveChunks(target: ArrayBuffer): void {
    let end = target.byteLength
    target.resize(this.#size)
    for (const chunk of this.#chunks.splice(0)) {
      new Uint8Array(target).set(chunk, end)
      end += chunk.length
    }
  }
}
