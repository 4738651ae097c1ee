/**
 * Serves the parts that provers miss in a witness, from the L2 node.
 *
 * Anyone may ask. So the node gets one lookup at a time, at a limited rate, and never executes a block for it. The
 * callers take turns, so a caller with a thousand open requests delays another by one request.
 *
 * Behind a proxy, all callers have one address. So the addresses take turns, and within each, the callers that its
 * `X-Forwarded-For` lists. That needs no trust: a caller who forges the header only divides its own address's turns.
 */
import { Effect, type Layer, Option, PartitionedSemaphore, Schema } from "effect"
import { HttpRouter, HttpServerRequest } from "effect/http"
import type { Bytes32, HexBytes } from "../../domain/Hash.ts"
import { hashesPerRequest, PartHashes, type Parts } from "../../domain/WitnessParts.ts"
import { answer, refuse } from "../../platform/net/JsonAnswers.ts"
import type { Source, SourceFault } from "../sources/Source.ts"

/** The pause before each lookup, which allows at most 500 parts a second. */
const pause = "2 millis"

/** The number of hexadecimal digits after which an answer ends. It stays in memory until its caller has read it. */
const fullAnswer = 128 * 1_024

export interface Caller {
  readonly address: string
  /** The address that a proxy has added last. A caller may have written the earlier ones. */
  readonly forwardedFor?: string | undefined
}

type FindParts = (caller: Caller, hashes: ReadonlyArray<Bytes32>) => Effect.Effect<Parts, SourceFault>

/** Returns a function that runs one piece of work at a time, round robin among the callers. */
const takingTurns = (): <A, E>(caller: Caller, work: Effect.Effect<A, E>) => Effect.Effect<A, E> => {
  const turns = PartitionedSemaphore.makeUnsafe<string>({ permits: 1 })
  const byAddress = new Map<string, { readonly turns: typeof turns; open: number }>()
  return ({ address, forwardedFor = "" }, work) =>
    Effect.suspend(() => {
      const own = byAddress.getOrInsertComputed(address, () => ({
        turns: PartitionedSemaphore.makeUnsafe<string>({ permits: 1 }),
        open: 0
      }))
      own.open++
      const leave = Effect.sync(() => --own.open === 0 && byAddress.delete(address))
      return Effect.ensuring(own.turns.withPermit(forwardedFor)(turns.withPermit(address)(work)), leave)
    })
}

/** Returns a function that looks up witness parts in the L2 node, rate-limited and fair among callers. */
export const partFinder = (lookUp: NonNullable<Source["part"]>): FindParts => {
  const inTurn = takingTurns()
  return (caller, hashes) =>
    inTurn(
      caller,
      Effect.gen(function*() {
        const parts: Array<HexBytes> = []
        let length = 0
        for (const hash of hashes) {
          const part = yield* Effect.delay(lookUp(hash), pause)
          if (Option.isNone(part)) continue
          parts.push(part.value)
          length += part.value.length
          if (length >= fullAnswer) break
        }
        return parts
      })
    )
}

const areHashes = Schema.is(PartHashes)
const usage =
  `the parameter \`hashes\` must have 1 to ${hashesPerRequest} hashes in lower case, with commas between them`

/** Serves `GET /witness-parts`. */
export const partRoute = ({ part }: Source): Layer.Layer<never, never, HttpRouter.HttpRouter> => {
  const find = part && partFinder(part)
  const serve = Effect.gen(function*() {
    if (find === undefined) return refuse(404, "this kind of source has no parts of witnesses")
    const { headers, remoteAddress } = yield* HttpServerRequest.HttpServerRequest
    const hashes = String((yield* HttpServerRequest.ParsedSearchParams)["hashes"]).split(",")
    if (!areHashes(hashes)) return refuse(400, usage)
    const forwardedFor = headers["x-forwarded-for"]?.split(",").at(-1)?.trim()
    const caller = { address: Option.getOrElse(remoteAddress, () => ""), forwardedFor }
    return yield* answer(find(caller, hashes), (parts) => parts)
  })
  return HttpRouter.add("GET", "/witness-parts", serve)
}
