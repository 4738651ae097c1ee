/**
 * Keeps a node's state and its newest changes, as the bytes that the event stream sends. All readers share them, so
 * that many slow readers take no more memory than one. Each continues after the last event that it has received.
 */
import { Clock, Effect, Option, Schema, type Scope, Stream, SubscriptionRef } from "effect"
import { superviseLoops } from "../../platform/process/Loops.ts"
import { afterChange } from "./afterChange.ts"
import { NodeState, StateChange } from "./NodeState.ts"

/** The maximum number and total size of the buffered events. A reader that missed more gets the whole state again. */
const kept = { events: 1_024, bytes: 4_000_000 }

const encodeState = Schema.encodeSync(Schema.toCodecJson(NodeState))
const encodeChange = Schema.encodeSync(Schema.toCodecJson(StateChange))

interface LoggedEvent {
  readonly number: number
  readonly bytes: Uint8Array
}

export interface EventLog {
  /** The newest state, or none until the node has answered. */
  readonly state: Effect.Effect<Option.Option<NodeState>>
  /** The newest state as JSON. */
  readonly stateJson: Effect.Effect<Option.Option<Uint8Array>>
  /** The format `text/event-stream`: the events after `lastId`, or the whole state, and then every change. */
  readonly follow: (lastId: string | undefined) => Stream.Stream<Uint8Array>
}

const encoder = new TextEncoder()
const encode = (text: string): Uint8Array => encoder.encode(text)

/** Follows the changes of a node until the scope closes. */
export const makeEventLog = Effect.fnUntraced(function*<R>(
  changes: Stream.Stream<StateChange, never, R>
): Effect.fn.Return<EventLog, never, R | Scope.Scope> {
  const run = (yield* Clock.currentTimeMillis).toString(36)
  const headOf = (number: number, event: string) => `id: ${run}-${number}\nevent: ${event}\ndata: `
  /** The number of the newest event, and 0 before the first. */
  const newest = yield* SubscriptionRef.make(0)
  let state: NodeState | undefined
  let json: Uint8Array | undefined
  let events: ReadonlyArray<LoggedEvent> = []
  let length = 0

  const record = Stream.runForEach(changes, (change) => {
    const number = SubscriptionRef.getUnsafe(newest) + 1
    const { data } = encodeChange(change) as { readonly data: unknown }
    const bytes = encode(`${headOf(number, change.event)}${JSON.stringify(data)}\n\n`)
    state = afterChange(state, change)
    json = undefined
    events = [...events, { number, bytes }]
    length += bytes.length
    while (events.length > kept.events || length > kept.bytes) {
      length -= events[0]!.bytes.length
      events = events.slice(1)
    }
    return SubscriptionRef.set(newest, number)
  })
  yield* superviseLoops({ "recorder of the node's state": record })

  const stateJson = () => json ??= state === undefined ? undefined : encode(JSON.stringify(encodeState(state)))

  return {
    state: Effect.sync(() => Option.fromUndefinedOr(state)),
    stateJson: Effect.sync(() => Option.fromUndefinedOr(stateJson())),
    follow: (lastId) =>
      Stream.suspend(() => {
        const [ofRun, number] = lastId?.split("-") ?? []
        let last = ofRun === run ? Number(number) : Number.NaN
        /** Finds each event when the reader can take it, so that a slow one skips to the newest state. */
        const missed = function*(): Generator<Uint8Array> {
          for (let number = 0; (number = SubscriptionRef.getUnsafe(newest)) !== last;) {
            const next = events.find((event) => event.number === last + 1)
            last = next?.number ?? number
            yield* next === undefined ? [encode(headOf(number, "state")), stateJson()!, encode("\n\n")] : [next.bytes]
          }
        }
        return SubscriptionRef.changes(newest).pipe(
          Stream.filter((number) => number > 0),
          Stream.buffer({ capacity: 1, strategy: "sliding" }),
          // The server would copy larger chunks for each reader.
          Stream.flatMap(() => Stream.fromIterable(missed(), { chunkSize: 1 }))
        )
      })
  }
})
