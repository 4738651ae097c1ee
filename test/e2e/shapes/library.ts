/**
 * A program that brings its proof system as a library, and takes the arguments of `lignum node`.
 * It is a STAND-IN for the rig's `HashVerifier.sol`: a proof is a hash of its statement.
 */
import { Effect, Layer } from "effect"
import { statSync } from "node:fs"
import { parseArgs } from "node:util"
import { concat, sha256 } from "viem"
import { withLog } from "../../../src/cli/support/log.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import * as Prover from "../../../src/prover/index.ts"

const hashOf = (...words: ReadonlyArray<string | bigint>) => sha256(concat(words.map((word) => toHex32(BigInt(word)))))
const leafOf = ({ blockHash, prover, proverFees, proverGas }: Prover.BlockClaim) => [
  blockHash,
  prover,
  proverFees,
  proverGas
]
const proofOf = (statement: Prover.BlockClaim) => hashOf(statement.parentHash, ...leafOf(statement))

const proofSystem = Layer.effect(
  Prover.ProofSystem,
  Prover.bundledProofs({
    id: "stand-in",
    verifyingKeys: toHex32(1n),
    workers: 1,
    maxBlocks: 16,
    maxHeaders: 64,
    prove: Effect.fnUntraced(function*(statement, witness) {
      const file = yield* Prover.witnessFile(witness)
      if (file !== undefined && statSync(file).size === witness.file?.size) return proofOf(statement)
      return yield* new Prover.ProvingFailed({ subject: "the block", reason: "it has no witness file", retry: false })
    }, Effect.scoped),
    verify: ({ proof, statement }) =>
      proof === proofOf(statement)
        ? Effect.void
        : Effect.fail(new Prover.ProofInvalid({ reason: "it is another hash" })),
    encode: ({ blocks, submitter }) =>
      Effect.succeed(
        hashOf(submitter, blocks[0]!.statement.parentHash, ...blocks.flatMap(({ statement }) => leafOf(statement)))
      )
  })
)

const text = { type: "string" } as const
const options = { config: text, data: text, "database-file": text, name: text }
const { config, data, "database-file": database, name } = parseArgs({ strict: false, options }).values

process.stdin.resume().once("close", () => process.exit())
const running = typeof config === "string"
  ? Prover.runNode(config, { proofSystem })
  : Prover.runHost({ database: String(database), name: String(name), data: String(data) }, { proofSystem })
Prover.runMain(withLog("Info", (line) => console.log(JSON.stringify(line)))(running))
