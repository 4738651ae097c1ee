/** Offers the real run's compressed proofs, and changes of them, to the code by which a node verifies. */
import { Effect, Schema } from "effect"
import { existsSync, readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { Header } from "../../../src/domain/Block.ts"
import { toAddress } from "../../../src/domain/Hash.ts"
import { blockStatement } from "../../../src/domain/Proof.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { openCommand } from "../../../src/proofs/command/CommandProofs.ts"
import { rangeClaim } from "../../../src/proofs/MergedProofs.ts"
import { runEffect } from "./Rollup.ts"
import { count, say } from "./tools.ts"

/**
 * Recorded proofs of other programs, which are not part of the project. The second program panicked after its commit.
 */
const recorded = [
  ["another-program", join(packageRoot, "../shared/real/sp1-proof.bin"), /vk hash mismatch/],
  ["panicked-run", join(packageRoot, "../shared/cases/sp1/z3-panicked.proof"), /exit code/]
]

/** A recorded file goes on with the public values and SP1's version. */
const compressedBytes = 1_272_546

export const refusalBars = (keys, cache, { headers, provers }) =>
  runEffect(Effect.gen(function*() {
    const { prover: { verify } } = yield* openCommand({ keys, workers: 1 })
    const [parent, header] = headers.map((each) => Schema.decodeUnknownSync(Schema.toCodecJson(Header))(each))
    const refusalOf = (proof, prover = provers[0]) => {
      const statement = rangeClaim(parent.hash, blockStatement(parent, header, toAddress(prover)).leaves)
      return Effect.match(verify({ statement, proof }), {
        onSuccess: () => undefined,
        onFailure: ({ reason }) => reason
      })
    }
    const cached = readdirSync(cache).map((name) => readFileSync(join(cache, name)))
    const [proof] = yield* Effect.filter(
      cached,
      (bytes) => Effect.map(refusalOf(bytes), (reason) => reason === undefined)
    )
    const cases = [
      ["another-prover", refusalOf(proof, provers[1]), /public values|digest/i],
      ["appended-byte", refusalOf(Buffer.concat([proof, Buffer.of(0)])), /appended/],
      ...recorded.flatMap(([name, file, expected]) => {
        if (existsSync(file)) return [[name, refusalOf(readFileSync(file).subarray(0, compressedBytes)), expected]]
        say(`${name}: not checked, because there is no ${file}`)
        return []
      })
    ]
    return yield* Effect.forEach(
      cases,
      ([name, refusal, expected]) =>
        Effect.map(refusal, (reason = "it is accepted") => {
          say(`${name}: ${reason}`)
          return count(`refuses-${name}`, Number(expected.test(reason)), { atLeast: 1 })
        })
    )
  }))
