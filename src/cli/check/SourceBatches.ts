/**
 * Cuts batches of any size from an L2's newest blocks, so that `lignum check prover` needs no deployed rollup.
 */
import { Array, Context, Duration, Effect, Option, Schema } from "effect"
import { join } from "node:path"
import { ProverGas } from "../../domain/Amount.ts"
import { signalOne } from "../../domain/Block.ts"
import { BlockWitness } from "../../domain/BlockWitness.ts"
import { usualFloor, usualRule } from "../../domain/fees/ProverPrice.ts"
import type { Bytes32, HexBytes } from "../../domain/Hash.ts"
import { type Batch, closeBatch, genesisBatch } from "../../domain/source/Batch.ts"
import { batchCapOf } from "../../domain/source/BatchCap.ts"
import { assumedSpeed } from "../../domain/source/Sizing.ts"
import { inSeconds, type SourceBlock, SourceRules } from "../../domain/source/SourceChain.ts"
import { writeHashed } from "../../platform/files/HashedFile.ts"
import { removeAbandoned, scratchFolder, temporaryDisk } from "../../platform/files/ScratchFolder.ts"
import type { OpenCommand } from "../../proofs/command/CommandProofs.ts"
import { type FetchParts, WitnessParts } from "../../proofs/command/MissingParts.ts"
import { ProvingFailed } from "../../proofs/ProofSystem.ts"
import { WitnessFiles } from "../../proofs/WitnessFile.ts"
import { metered } from "../../rollup/sources/Metered.ts"
import { openSource } from "../../rollup/sources/openSource.ts"
import { recogniseSource } from "../../rollup/sources/recogniseSource.ts"
import type { Source } from "../../rollup/sources/Source.ts"
import { sourceOfKeys } from "../configure/schedule.ts"
import { type TrialBlocks, WitnessesMissing } from "./TrialBlocks.ts"

type Blocks = Array.NonEmptyReadonlyArray<SourceBlock>

/** The maximum number of L2 blocks in a batch. */
const maxBlocks = 1_000

const missing = ({ message }: { readonly message: string }): WitnessesMissing =>
  new WitnessesMissing({ reason: `${message}. \`lignum check source\` checks the L2 node` })

/** Returns a function that looks up the missing parts of a witness in the L2 node. */
const partsFrom = (lookUp: NonNullable<Source["part"]>): FetchParts =>
  Effect.fnUntraced(function*(_header, hashes) {
    const parts = new Map<Bytes32, HexBytes>()
    for (const hash of hashes) Option.map(yield* lookUp(hash), (part) => parts.set(hash, part))
    return parts.size > 0 ? parts : yield* Effect.fail({ message: "the L2 node lacks a part of the witness" })
  }, (fetching, { number }) =>
    Effect.mapError(fetching, ({ message }) => {
      return new ProvingFailed({ subject: `batch ${number}`, reason: message, retry: false, byLedger: true })
    }))

/**
 * Reads the blocks that end at the height `last`, until they have `gas`. It stops earlier at `cap`, at `maxBlocks`, and
 * where the node has no more, and leaves out empty blocks at the start.
 */
const blocksWithGas = Effect.fnUntraced(function*(source: Source, last: SourceBlock, gas: number, cap: number) {
  const earlier: Array<SourceBlock> = []
  let total = last.gas
  // The time of block 0 is often arbitrary, and each batch needs a parent.
  for (let height = last.height - 1; total < gas && height > Math.max(last.height - maxBlocks, 1); height--) {
    const block = yield* Effect.orElseSucceed(source.block(height), () => undefined)
    if (block === undefined || total + block.gas > cap) break
    earlier.unshift(block)
    total += block.gas
  }
  return Array.append(Array.dropWhile(earlier, (block) => block.gas === 0n), last)
})

/** Opens an L2 node as the rollup of a proving-key folder would read it, and makes the batches for a check. */
export const batchesOfSource = Effect.fnUntraced(function*(node: string, { manifest, settings }: OpenCommand) {
  const found = yield* recogniseSource(node)
  const { schedule, ...ofKeys } = yield* sourceOfKeys(settings.keys, found)
  // Nothing is settled, so blocks need not be final. A pruned node has the state of only its newest ones.
  const rules = Schema.decodeSync(SourceRules)({
    ...found,
    ...ofKeys,
    ...found.kind === "evm" && { finality: "latest" }
  })
  yield* removeAbandoned(temporaryDisk())
  const folder = yield* scratchFolder(temporaryDisk())
  const plain = yield* openSource(rules, node, folder)
  const newest = yield* Effect.mapError(plain.finalHeight, missing)
  if (newest < 4)
    return yield* new WitnessesMissing({ reason: "the L2 has fewer than four blocks. Send transactions to it" })
  // As in `configure`, a node that cannot count surcharges gets no schedule.
  const source = (yield* Effect.isSuccess(metered(plain, schedule).block(newest))) ? metered(plain, schedule) : plain
  const cap = batchCapOf(rules, manifest.maxBlockGas ?? assumedSpeed.maxBlockGas)
  const blockGas = ProverGas.make(BigInt(cap))
  const price = usualRule(usualFloor, blockGas, { blockTime: 1n, targetLag: 1n }, false)
  const paths = new Map<string, string>()

  /** Makes the batch of some blocks with its witness. Without a parent, the rollup starts just before them. */
  const makeBatch = Effect.fnUntraced(function*(blocks: Blocks, after?: Batch) {
    const from = blocks[0].height
    const parent = after ?? genesisBatch(inSeconds(yield* source.block(from - 1)), usualFloor)
    const open = { last: inSeconds(Array.lastNonEmpty(blocks)), gas: blocks.reduce((sum, { gas }) => sum + gas, 0n) }
    const batch = closeBatch({ price, blockGas, blockTime: Duration.zero }, parent, open, signalOne)
    const path = join(folder, batch.header.hash)
    const file = source.witness && (yield* writeHashed(path, source.witness(blocks)))
    paths.set(batch.header.hash, path)
    const data = { source: rules.kind, from, to: batch.height }
    return {
      batch,
      witness: new BlockWitness({ parent: parent.header, header: batch.header, data, ...file?.size ? { file } : {} })
    }
  }, Effect.mapError(missing))

  const blockAt = (height: number): Effect.Effect<SourceBlock, WitnessesMissing> =>
    Effect.mapError(source.block(height), missing)
  const first = yield* makeBatch([yield* blockAt(newest - 2)])
  const second = yield* makeBatch([yield* blockAt(newest - 1)], first.batch)
  const third = yield* makeBatch([yield* blockAt(newest)], second.batch)

  /** Makes the batch that `TrialBlocks.withGas` describes, from the blocks up to a height. */
  const batchUpTo = Effect.fnUntraced(function*(height: number, gas: number) {
    if (gas > 0) return yield* makeBatch(yield* blocksWithGas(source, yield* blockAt(height), gas, cap))
    const recent = yield* Effect.forEach(Array.range(Math.max(height - 15, 2), height), blockAt)
    return yield* makeBatch([recent.reduce((least, block) => block.gas < least.gas ? block : least)])
  })
  // After slow proofs, a pruned node has lost the state of the blocks that were its newest at the start.
  const withGas: TrialBlocks["withGas"] = (gas) =>
    batchUpTo(newest, gas).pipe(
      Effect.catch(() => Effect.flatMap(Effect.mapError(source.finalHeight, missing), (now) => batchUpTo(now, gas))),
      Effect.map(({ witness }) => witness)
    )
  return {
    witnesses: [first.witness, second.witness, third.witness],
    withGas,
    advice: `Send more traffic to the L2, and check again. A batch takes the gas of up to ${maxBlocks} recent blocks.`,
    files: Context.make(WitnessFiles, ({ hash }) => Effect.succeed(paths.get(hash)!)).pipe(
      Context.add(WitnessParts, source.part && partsFrom(source.part))
    )
  } satisfies TrialBlocks
})
