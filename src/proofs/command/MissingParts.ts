/**
 * Repeats a request to prove until the command lacks no part of the witness.
 *
 * An L2 client puts into a witness what it has read itself. The proven program is another EVM, and may read more. No
 * list of such cases lasts beyond the next release of either one. So the command says what it lacks.
 */
import { Context, Effect, Predicate } from "effect"
import { appendFile, writeFile } from "node:fs/promises"
import type { Header } from "../../domain/Block.ts"
import type { Bytes32, HexBytes } from "../../domain/Hash.ts"
import { writing } from "../../platform/files/HashedFile.ts"
import type { OnProgress, ProvingFailed } from "../ProofSystem.ts"
import type { LocalWitness } from "./LocalWitness.ts"
import type { Answer } from "./ProtocolLines.ts"

/** Returns at least one of these parts, each checked by its hash. */
export type FetchParts = (
  header: Header,
  hashes: ReadonlyArray<Bytes32>
) => Effect.Effect<ReadonlyMap<Bytes32, HexBytes>, ProvingFailed>

/** Where this process gets parts. It is undefined without a ledger. */
export const WitnessParts = Context.Reference<FetchParts | undefined>("lignum/WitnessParts", {
  defaultValue: () => undefined
})

/** Whether missing parts can be fetched for a witness. Only the validators of a source serve them. */
const hasParts = ({ data }: LocalWitness): boolean => Predicate.hasProperty(data, "source")

/**
 * Sends a request to prove, fetches the witness parts that the command reports as missing, and repeats until it gives
 * another answer. Asks only once if no parts can be fetched for the witness, and fails if the command names no new
 * part.
 * @param file where the command finds the parts
 */
export const askWithParts = Effect.fnUntraced(function*(
  witness: LocalWitness,
  file: string,
  ask: (witness: LocalWitness) => Effect.Effect<Answer, Error>,
  onProgress: OnProgress
): Effect.fn.Return<Answer, Error> {
  const fetchParts = yield* WitnessParts
  if (fetchParts === undefined || !hasParts(witness)) return yield* ask(witness)
  const fetched = new Set<Bytes32>()
  yield* writing(file, () => writeFile(file, ""))
  while (true) {
    const answer = yield* ask({ ...witness, parts: file })
    if (!("missing" in answer)) return answer
    let wanted = answer.missing.filter((hash) => !fetched.has(hash))
    if (wanted.length === 0)
      return yield* Effect.fail(new Error("it answered `missing`, and named no part that it lacks"))
    while (wanted.length > 0) {
      // The count shows progress, because a block may lack thousands of parts.
      yield* onProgress({ fraction: 0, stage: `waiting for missing parts of the witness, has ${fetched.size}` })
      const parts = yield* fetchParts(witness.header, wanted)
      yield* writing(file, () => appendFile(file, `${[...parts.values()].join("\n")}\n`))
      for (const hash of parts.keys()) fetched.add(hash)
      wanted = wanted.filter((hash) => !parts.has(hash))
    }
  }
})
