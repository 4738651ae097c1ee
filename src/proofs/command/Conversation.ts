/**
 * Tracks the open requests of one process of protocol 2, and their deadlines. It is pure: the caller passes the time.
 */
import { Duration, Option, Result, Schema } from "effect"
import { excerpt } from "../../platform/errors/Excerpt.ts"
import type { Timeouts } from "./CommandManifest.ts"
import {
  type Answer,
  CommandLine,
  type Progress,
  type PurchaseLine,
  type Ready,
  type Request
} from "./ProtocolLines.ts"
import { manifestRemark, type RequestLimit } from "./RequestLimit.ts"

/** The callbacks for one request's messages. */
export interface Listener {
  readonly onAnswer: (answer: Answer) => void
  readonly onProgress: (progress: Progress) => void
  readonly onPurchase: (line: PurchaseLine) => void
}

interface OpenRequest {
  readonly kind: Request["request"]
  readonly listener: Listener
  readonly limit: RequestLimit
  /** When it became the oldest open request, or last made progress. */
  turnSince: number
  /** The highest progress that it has reported. */
  furthest: number
  cancelledAt: number | undefined
}

/** The time at which the process counts as hung, and why. */
export interface Deadline {
  readonly at: number
  readonly reason: string
}

const decodeLine = Schema.decodeUnknownOption(CommandLine)

/** Returns the deadline of a limit that counts from `since`, with the failure message for missing it. */
const deadlineOf = (since: number, { remark, within }: RequestLimit, fault: string): Deadline => {
  return { at: since + Duration.toMillis(within), reason: `${fault} ${Duration.format(within)}${remark}` }
}

export class Conversation {
  readonly #timeouts: Timeouts
  readonly #keys: string
  readonly #startedAt: number
  /** By id, oldest first. */
  readonly #open = new Map<number, OpenRequest>()
  #heardAt: number
  #asked = 0
  #ready: Ready | undefined

  constructor({ keys, timeouts }: { readonly keys: string; readonly timeouts: Timeouts }, now: number) {
    this.#keys = keys
    this.#timeouts = timeouts
    this.#startedAt = now
    this.#heardAt = now
  }

  /** Whether the process has answered `start` with `ready`. */
  get isReady(): boolean {
    return this.#ready !== undefined
  }

  /** Its answer to `start`. */
  get ready(): Ready | undefined {
    return this.#ready
  }

  /** Whether no request waits for an answer. */
  get isIdle(): boolean {
    return this.#open.size === 0
  }

  /** Number of requests so far. */
  get asked(): number {
    return this.#asked
  }

  /** Notes a new request, and returns its id. */
  open(kind: Request["request"], limit: RequestLimit, listener: Listener, now: number): number {
    if (this.isIdle) this.#heardAt = now
    this.#open.set(++this.#asked, { kind, limit, listener, turnSince: now, furthest: 0, cancelledAt: undefined })
    return this.#asked
  }

  /** Notes a cancel. Returns whether the request is still open. */
  cancel(id: number, now: number): boolean {
    const request = this.#open.get(id)
    if (request !== undefined) request.cancelledAt = now
    return request !== undefined
  }

  /** Handles one output line of the process. Fails with the reason if the line breaks the protocol. */
  hear(line: string, now: number): Result.Result<void, string> {
    const message = Option.getOrUndefined(decodeLine(line))
    if (message === undefined) {
      return Result.fail(
        `it wrote a line that is no message of docs/rollup/prover-protocol.md (logs belong on standard error): ${
          excerpt(line)
        }`
      )
    }
    if ("ready" in message) {
      this.#ready ??= message
      return Result.void
    }
    if (message.id < 1 || message.id > this.#asked)
      return Result.fail(`it answered request ${message.id}, which was never made`)
    const request = this.#open.get(message.id)
    // An answer and a cancel may cross, so a closed request may get another line.
    if (request === undefined) return Result.void
    this.#heardAt = now
    if ("progress" in message) {
      if (message.progress > request.furthest && request.cancelledAt === undefined) request.turnSince = now
      request.furthest = Math.max(request.furthest, message.progress)
      request.listener.onProgress(message)
    } else if ("buy" in message || "bought" in message) {
      request.listener.onPurchase(message)
    } else {
      this.#close(message.id, now)
      request.listener.onAnswer(message)
    }
    return Result.void
  }

  /** Removes an answered request. If it was the oldest, the next request's timeout starts now. */
  #close(id: number, now: number): void {
    const [oldest, next] = this.#open
    if (oldest?.[0] === id && next !== undefined) next[1].turnSince = now
    this.#open.delete(id)
  }

  /**
   * The next deadline, if the process owes anything. It may work on one request after another, so only the
   * time of the oldest request runs.
   */
  get deadline(): Deadline | undefined {
    if (!this.isReady) return this.#after(this.#startedAt, "start", "it was not ready within")[0]
    const [oldest] = this.#open.values()
    if (oldest === undefined) return undefined
    const { cancelledAt, kind, limit, turnSince } = oldest
    return [
      deadlineOf(turnSince, limit, `it did not answer \`${kind}\` within`),
      ...this.#after(this.#heardAt, "silence", "it was silent for"),
      ...cancelledAt === undefined
        ? []
        : this.#after(Math.max(cancelledAt, turnSince), "cancel", "it ignored a cancel for")
    ].reduce((first, next) => next.at < first.at ? next : first)
  }

  /** Returns the deadline of a manifest timeout that counts from `since`, as a list that is empty if it is not set. */
  #after(since: number, limit: keyof Timeouts, fault: string): ReadonlyArray<Deadline> {
    const within = this.#timeouts[limit]
    return within === undefined ? [] : [deadlineOf(since, { within, remark: manifestRemark(this.#keys, limit) }, fault)]
  }
}
