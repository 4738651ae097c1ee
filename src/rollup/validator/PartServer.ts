/**
 * Serves the parts that provers miss in a witness, from the chain's node.
 *
 * Anyone may ask. So the node gets one lookup at a time, at a limited rate, and never executes a block for it. The
 * callers' addresses take turns, so a caller with a thousand open requests delays another by one request.
 */
import { Effect, type Layer, Option, PartitionedSemaphore, Schema } from "effect"
import { HttpRouter, HttpServerRequest } from "effect/http"
import type { Bytes32, HexBytes } from "../../domain/Hash.ts"
import { hashesPerRequest, PartHashes, type Parts } from "../../domain/WitnessParts.ts"
import { answer, refuse } from "../../platform/net/JsonAnswers.ts"
import type { Source, SourceFault } from "../sources/Source.ts"

/** At most 500 parts a second. */
const pause = "2 millis"

/** An answer ends after so many hexadecimal digits, because it stays in memory until its caller has read it. */
const fullAnswer = 128 * 1_024

type FindParts = (caller: string, hashes: ReadonlyArray<Bytes32>) => Effect.Effect<Parts, SourceFault>

export const partFinder = (lookUp: NonNullable<Source["part"]>): FindParts => {
  const turns = PartitionedSemaphore.makeUnsafe<string>({ permits: 1 })
  return (caller, hashes) =>
    turns.withPermit(caller)(Effect.gen(function*() {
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
    }))
}

const areHashes = Schema.is(PartHashes)
const usage = `the parameter \`hashes\` must have 1 to ${hashesPerRequest} hashes in lower case, with commas between them`

export const partRoute = ({ part }: Source): Layer.Layer<never, never, HttpRouter.HttpRouter> => {
  const find = part && partFinder(part)
  const serve = Effect.gen(function*() {
    if (find === undefined) return refuse(404, "this kind of source has no parts of witnesses")
    const { remoteAddress } = yield* HttpServerRequest.HttpServerRequest
    const hashes = String((yield* HttpServerRequest.ParsedSearchParams)["hashes"]).split(",")
    if (!areHashes(hashes)) return refuse(400, usage)
    return yield* answer(find(Option.getOrElse(remoteAddress, () => ""), hashes), (parts) => parts)
  })
  return HttpRouter.add("GET", "/witness-parts", serve)
}
