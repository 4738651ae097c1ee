/**
 * The blocks that `lignum check prover` proves, from a file or from a ledger. `SourceBatches.ts` cuts them from an L2.
 */
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js"
import { Array, Context, Effect, Option, Schema, type Scope } from "effect"
import { createReadStream, statSync } from "node:fs"
import { buffer } from "node:stream/consumers"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import { BlockNumber } from "../../domain/Amount.ts"
import { BlockWitness } from "../../domain/BlockWitness.ts"
import { witnessFile, WitnessFiles } from "../../proofs/WitnessFile.ts"
import { fetchOnce, witnessFilesFrom } from "../../prover/witnesses/LedgerFiles.ts"

/** The check has no blocks to prove. */
export class WitnessesMissing
  extends Schema.TaggedError<WitnessesMissing>()("WitnessesMissing", { reason: Schema.String })
{
  override get message() {
    return `there are no blocks to prove: ${this.reason}`
  }
}

/** The schema of a non-empty list of witnesses, in which each block is the parent of the next. */
const Witnesses = Schema.NonEmptyArray(BlockWitness).check(
  Schema.makeFilter((all) =>
    all.every(({ parent }, i) => i === 0 || parent.hash === all[i - 1]!.header.hash) ||
    "the witnesses of consecutive blocks"
  )
)

/** The maximum size of a witnesses file. It is parsed as a whole, which takes up to ten times its size in memory. */
const maxWitnessesBytes = 16 * 2 ** 20

/** Reads a witnesses file or pipe as text. Rejects if it has more than 16 MiB. */
const readWitnessesText = async (file: string): Promise<string> => {
  const tooLarge = new Error("it is larger than 16 MB; take large witnesses from a ledger, with --ledger URL")
  if (statSync(file).size > maxWitnessesBytes) throw tooLarge
  // A pipe has no size.
  const bytes = await buffer(createReadStream(file, { end: maxWitnessesBytes }))
  if (bytes.length > maxWitnessesBytes) throw tooLarge
  return legacyHookDecode(bytes)
}

/**
 * Reads a JSON file with the witnesses of consecutive blocks. Fails with `WitnessesMissing` if it is unreadable or
 * invalid.
 */
const readWitnesses = (file: string) =>
  Effect.tryPromise({ try: () => readWitnessesText(file), catch: (error) => error as Error }).pipe(
    Effect.flatMap(Schema.decodeUnknownEffect(Schema.fromJsonString(Schema.toCodecJson(Witnesses)))),
    Effect.mapError(({ message }) =>
      new WitnessesMissing({ reason: `${file} is no JSON list of witnesses: ${message}` })
    )
  )

export interface TrialBlocks {
  /** Consecutive blocks for the checks. */
  readonly witnesses: Array.NonEmptyReadonlyArray<BlockWitness>
  /** Returns the smallest block that has at least this much prover gas, or else the largest. */
  readonly withGas: (gas: number) => Effect.Effect<BlockWitness, WitnessesMissing, Scope.Scope>
  /** Says how to get larger blocks. */
  readonly advice: string
  /** Where proofs get the files and the missing parts of witnesses. */
  readonly files: Context.Context<never>
}

/** The number of a ledger's blocks among which a measurement chooses. */
const maxLedgerBlocks = 16

/**
 * Fetches the witnesses of consecutive blocks, as far as the ledger has them.
 *
 * @param newest a recent block, because a ledger deletes old witnesses. Default: the ledger's first blocks
 */
const fetchWitnesses = Effect.fnUntraced(function*(url: string, newest: number = 0) {
  const { genesis, witness } = yield* RemoteLedger.make(url)
  const first = Math.max((yield* genesis).number, newest - maxLedgerBlocks) + 1
  const witnesses: Array.NonEmptyArray<BlockWitness> = [yield* witness(BlockNumber.make(first))]
  while (witnesses.length < maxLedgerBlocks) {
    const next = yield* Effect.option(witness(BlockNumber.make(first + witnesses.length)))
    if (Option.isNone(next)) break
    witnesses.push(next.value)
  }
  return witnesses
}, Effect.mapError(({ message }) => new WitnessesMissing({ reason: message })))

/** Makes the trial of a list of witnesses. It downloads each file before its proof, so that the download is not timed. */
const trialOf = Effect.fnUntraced(
  function*(witnesses: TrialBlocks["witnesses"], url: string | undefined, advice: string) {
    if (url === undefined && witnesses.some(({ file }) => file !== undefined))
      return yield* new WitnessesMissing({ reason: "the witnesses name files: add --ledger URL, which serves them" })
    const fromLedger = url === undefined ? Context.empty() : yield* witnessFilesFrom({ ledger: { url } }, fetchOnce)
    const paths = new Map<string, string | undefined>()
    const download = Effect.fnUntraced(
      function*(witness: BlockWitness) {
        if (!paths.has(witness.header.hash)) paths.set(witness.header.hash, yield* witnessFile(witness))
        return witness
      },
      Effect.provideContext(fromLedger),
      Effect.mapError(({ reason }) => {
        return new WitnessesMissing({ reason: `${reason}. \`lignum check ledger URL\` checks the ledger` })
      })
    )
    yield* Effect.forEach(witnesses.slice(0, 2), download)
    const sorted = witnesses.toSorted((one, other) => Number(one.header.proverGasUsed - other.header.proverGasUsed))
    return {
      witnesses,
      advice,
      withGas: (gas) => download(sorted.find(({ header }) => header.proverGasUsed >= gas) ?? sorted.at(-1)!),
      files: Context.add(fromLedger, WitnessFiles, ({ hash }) => Effect.succeed(paths.get(hash)!))
    } satisfies TrialBlocks
  }
)

const fromNode = "With an L2, pass its node as --source URL."

/** Reads the blocks of a file. `ledger` serves the files that its witnesses name. */
export const blocksOfFile = Effect.fnUntraced(function*(file: string, ledger: string | undefined) {
  return yield* trialOf(yield* readWitnesses(file), ledger, `Add an empty and a full block to ${file}. ${fromNode}`)
})

/** Fetches the blocks of a ledger, up to `newest` if that is known. */
export const blocksOfLedger = Effect.fnUntraced(function*(url: string, newest: number | undefined) {
  const advice = `Check again when the ledger has both nearly empty and full blocks. ${fromNode}`
  return yield* trialOf(yield* fetchWitnesses(url, newest), url, advice)
})
