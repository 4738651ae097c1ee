/**
 * What a prover needs to prove a block.
 */
import { Schema } from "effect"
import { hashingChange, Header } from "./Block.ts"
import { Bytes32 } from "./Hash.ts"

/** The deepest nesting of a witness's data. Far deeper JSON can be read, but not be written again. */
const maxDepth = 64

/** Whether a JSON value nests objects and arrays at most `depth` levels deep. */
const isWithin = (depth: number, value: Schema.Json): boolean =>
  typeof value !== "object" || value === null ||
  depth > 0 && Object.values(value).every((each) => isWithin(depth - 1, each))

/** The size and hash of a witness that is too large for JSON. Only the host that proves the block downloads it. */
export const WitnessFileRef = Schema.Struct({
  size: Schema.Int.check(Schema.isGreaterThanOrEqualTo(0)),
  sha256: Bytes32
})
export type WitnessFileRef = typeof WitnessFileRef.Type

/**
 * The headers of a block and its parent, with what the rollup's proof program needs beside them. Nodes pass these data
 * on and do not read them. For a circuit, they are an object with its private inputs by name.
 */
export class BlockWitness extends Schema.Class<BlockWitness>("lignum/BlockWitness")(
  Schema.Struct({
    parent: Header,
    header: Header,
    data: Schema.Json.check(
      Schema.makeFilter((data) => isWithin(maxDepth, data) || `JSON with at most ${maxDepth} levels`)
    ),
    file: Schema.optionalKey(WitnessFileRef)
  }).check(
    Schema.makeFilter(({ header, parent }) => header.number === parent.number + 1 || "the block after its parent"),
    Schema.makeFilter(({ header, parent }) => hashingChange(parent, header) ?? true)
  )
) {}
