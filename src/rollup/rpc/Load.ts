/**
 * Counts the requests under way, and the memory that they and their answers hold, so that the limits hold together.
 *
 * A request that finds no room is refused, because it has not reached the node yet. An answer that finds no room waits,
 * because its call cannot be taken back. One answer at a time is held beside the budget, so that waiting answers
 * cannot block each other. If that one's client reads slowly, the waiting answers are refused after a timeout.
 */
import type { IncomingMessage, ServerResponse } from "node:http"

export const mebibyte = 2 ** 20

/** The maximum number of requests under way. */
export const maxConcurrency = 1_024

/** The memory that all requests under way share, and the memory that all held answers share. */
export const requestBudgetBytes = 64 * mebibyte
export const answerBudgetBytes = 32 * mebibyte

/** The further memory that only small answers may use, so that slow readers of large answers do not delay them. */
export const smallAnswerReserveBytes = 8 * mebibyte
const smallAnswerBytes = mebibyte

/** How long an answer waits in a queue that does not move. geth drops an answer that it cannot write in 30 seconds. */
export const maxWaitMillis = 10_000

/** The bytes of each request and answer that no budget counts, so that large calls cannot lock small ones out. */
const freeBytes = 2 ** 14

/** Returns by how much a budget's use grows when a holder of `held` bytes takes `more`. */
const countedBytes = (held: number, more: number): number =>
  Math.max(held + more - freeBytes, 0) - Math.max(held - freeBytes, 0)

/** An answer that is paused until the budget has room. */
interface Wait {
  readonly resume: () => void
  readonly timeout: NodeJS.Timeout
}

/** The totals of one server. Only its exchanges change them. */
export class Load {
  requests = 0
  requestBytes = 0
  answerBytes = 0
  /** The exchange whose answer is held beside the budget. */
  overBudget: Exchange | undefined
  /** The exchanges whose answers wait for room, oldest first. */
  readonly waiting = new Map<Exchange, Wait>()
}

/** One request with its response, and its share of the load. */
export class Exchange {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  readonly #load: Load
  #requestBytes = 0
  #answerBytes = 0
  #isClosed = false
  #isProcessed = false
  #cancel: (() => void) | undefined
  readonly #buffers: Array<ArrayBuffer> = []

  constructor(load: Load, response: ServerResponse) {
    this.request = response.req
    this.response = response
    this.#load = load
    load.requests++
  }

  /** The bytes of all held answers of this exchange, which include those of its lookups. */
  get answerBytes(): number {
    return this.#answerBytes
  }

  /** Whether an answer of this exchange uses the budget. */
  get holdsLargeAnswer(): boolean {
    return this.#answerBytes > freeBytes
  }

  /** Counts more memory for the request. Returns false, and counts nothing, if the budget has no room. */
  reserveRequestBytes(bytes: number): boolean {
    const counted = countedBytes(this.#requestBytes, bytes)
    if (this.#load.requestBytes + counted > requestBudgetBytes) return false
    this.#load.requestBytes += counted
    this.#requestBytes += bytes
    return true
  }

  /** Counts a received chunk of an answer. Returns false if the answer must pause until a callback is called. */
  holdAnswerBytes(bytes: number, resume: () => void, onTimeout: () => void): boolean {
    this.#load.answerBytes += countedBytes(this.#answerBytes, bytes)
    this.#answerBytes += bytes
    if (!this.holdsLargeAnswer || this.#takeRoom()) return true
    this.#stopWaiting()
    this.#load.waiting.set(this, { resume, timeout: setTimeout(onTimeout, maxWaitMillis) })
    return false
  }

  /** Returns an empty buffer that can grow, and whose memory is freed when this exchange ends. */
  allocate(maxByteLength: number): ArrayBuffer {
    const buffer = new ArrayBuffer(0, { maxByteLength })
    this.#buffers.push(buffer)
    return buffer
  }

  /** Sets the function that cancels the current step if the client hangs up. Calls it at once if the client is gone. */
  cancelOnClose(cancel: () => void): void {
    this.#cancel = cancel
    if (this.#isClosed) cancel()
  }

  /** Records that the response is sent, or that the client has hung up. */
  onClosed(): void {
    this.#isClosed = true
    this.#cancel?.()
    if (this.#isProcessed) this.#release()
  }

  /** Records that the proxy no longer holds the request, which it may do for longer than the client stays. */
  onProcessed(): void {
    this.#isProcessed = true
    if (this.#isClosed) this.#release()
  }

  /** Returns whether this exchange's answer may grow. Makes it the one beside the budget, if there is none. */
  #takeRoom(): boolean {
    const load = this.#load
    const exempt = load.overBudget === undefined ? 0 : countedBytes(0, load.overBudget.#answerBytes)
    const reserve = this.#answerBytes < smallAnswerBytes ? smallAnswerReserveBytes : 0
    if (load.answerBytes - exempt <= answerBudgetBytes + reserve) return true
    // A pipelined response has no socket until the earlier ones are sent, so it must not make them wait.
    if (this.response.socket !== null) load.overBudget ??= this
    return load.overBudget === this
  }

  #stopWaiting(): void {
    clearTimeout(this.#load.waiting.get(this)?.timeout)
    this.#load.waiting.delete(this)
  }

  /** Returns this exchange's share, and resumes the waiting answers that then have room. */
  #release(): void {
    const load = this.#load
    for (const buffer of this.#buffers) buffer.resize(0)
    load.requests--
    load.requestBytes -= countedBytes(0, this.#requestBytes)
    load.answerBytes -= countedBytes(0, this.#answerBytes)
    this.#stopWaiting()
    if (load.overBudget === this) {
      load.overBudget = undefined
      for (const { timeout } of load.waiting.values()) timeout.refresh()
    }
    for (const [exchange, { resume }] of load.waiting) {
      if (!exchange.#takeRoom()) continue
      exchange.#stopWaiting()
      resume()
    }
  }
}
