/** What contributors to a key ceremony send each other. */
import { Effect, Schema } from "effect"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { devnetParameters } from "../../../../src/proofs/circom/CircuitParameters.ts"
import { recordName, tarHeader, unpackCeremony } from "../../../../src/proofs/keys/ceremony/CeremonyFile.ts"
import {
  CeremonyRecord,
  nextContributor,
  proceedingsFault
} from "../../../../src/proofs/keys/ceremony/CeremonyRecord.ts"
import type { Decoder } from "../Decoder.ts"
import { print } from "../Json.ts"

const hash = "5".repeat(64)
const contribution = { name: "Ada", hash: "7".repeat(128) }
const circuit = { r1csSha256: hash, contributions: [contribution], provingKey: { bytes: 1_000, sha256: hash } }

const record = Schema.encodeSync(Schema.toCodecJson(CeremonyRecord))({
  version: 1,
  powersOfTau: { power: 16, sha256: hash, published: "powersOfTau28_hez_final_16.ptau" },
  ceremony: {
    contributors: [{ name: "Ada", hash, statement: "on a new machine" }, { name: "Ben" }],
    beacon: { source: "Ethereum block 24000000" }
  },
  circuits: {
    block: { parameters: devnetParameters.block, ...circuit },
    ancestry: { parameters: devnetParameters.ancestry, ...circuit }
  }
})

export const ceremonyFile: Decoder = {
  name: "ceremony-file",
  source: "the contributor before, by mail or on a stick: the record, up to the comparison with its own hashes",
  real: true,
  open: Effect.map(
    Effect.acquireRelease(
      Effect.sync(() => mkdtempSync(join(tmpdir(), "lignum-fuzz-"))),
      (folder) => Effect.sync(() => rmSync(folder, { recursive: true }))
    ),
    (folder) => ({
      samples: [record],
      longest: 32 * 1_024,
      write: (message) => {
        const text = Buffer.from(print(message))
        return Buffer.concat([tarHeader(recordName, text.length), text])
      },
      use: (bytes) =>
        Effect.gen(function*() {
          const file = join(folder, "ceremony.tar")
          writeFileSync(file, bytes)
          const read = yield* unpackCeremony(file)
          return [proceedingsFault(read), nextContributor(read.ceremony)]
        })
    })
  )
}
