import { assert, describe, it } from "@effect/vitest"
import { Result, Schema } from "effect"
import { BlockWitness } from "../../src/domain/BlockWitness.ts"
import { DevnetLedgerConfig } from "../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { sampleBlocks } from "../../src/devnet/ledger/SampleBlocks.ts"

describe("BlockWitness", () => {
  it("takes any JSON as data, unless it is too deep to be written again", () => {
    const codec = Schema.fromJsonString(Schema.toCodecJson(BlockWitness))
    const { header, parent } =
      sampleBlocks(new DevnetLedgerConfig({ accounts: 6, depth: 3 }), [0]).blocks[0]!.witness.sealed
    const text = Schema.encodeSync(codec)(new BlockWitness({ header, parent, data: "DATA" }))
    const decode = (depth: number) =>
      Schema.decodeUnknownResult(codec)(text.replace("\"DATA\"", `${"[".repeat(depth)}${"]".repeat(depth)}`))
    assert.deepStrictEqual(Result.getOrThrow(decode(3)).data, [[[]]])
    const refused = decode(100_000)
    assert.include(Result.isFailure(refused) ? refused.failure.message : "", "at most 64 levels")
  })
})
