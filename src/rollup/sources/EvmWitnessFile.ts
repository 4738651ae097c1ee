/**
 * Makes the witness file of an EVM chain's batch: a JSON list with an entry for each block.
 *
 * geth lists a witness's parts in another order each time. Sorted, they are the same bytes at every validator. So these
 * bytes must never change, or validators of different versions would serve different files.
 */
import { Effect, Option, type Schema, type Scope, Stream } from "effect"
import type { SourceBlock } from "../../domain/source/SourceChain.ts"
import { ExternalSort } from "../../platform/files/ExternalSort.ts"
import { askRawBlock } from "./ByHash.ts"
import { askWitness, partLists, type WitnessPieces, wrongWitness } from "./ExecutionWitness.ts"
import type { Call } from "./JsonRpc.ts"
import { Overlap } from "./Concurrency.ts"
import { type Source, type SourceFault, unstorable } from "./Source.ts"

type Text = Stream.Stream<string, SourceFault>
type Reading<A> = Effect.fn.Return<A, SourceFault, Scope.Scope>

interface Answers {
  readonly block: string
  readonly witness: WitnessPieces
}

/** Fewer and larger chunks take less CPU to compress and store. */
const chunkLength = 2 ** 20

/** A header is a text or a flat object. Deep nesting would overflow the stack of a prover that reads the file. */
const maxHeadersDepth = 16

const isWithinDepth = (value: Schema.Json, depth: number): boolean => {
  if (typeof value !== "object" || value === null) return true
  return depth > 0 && Object.values(value).every((member) => isWithinDepth(member, depth - 1))
}

/** Streams sorted witness parts as the JSON member `,"name":[...]`. */
const listOf = (name: string, { sorted }: ExternalSort): Text =>
  Stream.mapError(sorted, unstorable).pipe(
    Stream.map((page) => JSON.stringify(page).slice(1, -1)),
    Stream.intersperseAffixes({ start: `,"${name}":[`, middle: ",", end: "]" })
  )

/** Streams one block's JSON entry: its RLP, and its witness with the codes, state and keys sorted. */
const entryOf = Effect.fnUntraced(function*({ block, witness }: Answers, folder: string): Reading<Text> {
  const lists = yield* Effect.forEach(
    partLists,
    (name) => Effect.map(ExternalSort.in(folder), (sort) => ({ name, sort }))
  )
  const headers: Array<Schema.Json> = []
  yield* Stream.runForEach(witness, (piece) => {
    for (const header of piece.headers ?? []) headers.push(header)
    return Effect.mapError(
      Effect.forEach(lists, ({ name, sort }) => sort.add(Object.values(piece[name] ?? []))),
      unstorable
    )
  })
  if (!isWithinDepth(headers, maxHeadersDepth)) return yield* wrongWitness("its headers are nested too deeply")
  const listed = JSON.stringify(headers)
  const start = `{"block":${JSON.stringify(block)},"witness":{"headers":${listed}`
  const texts = [Stream.succeed(start), ...lists.map(({ name, sort }) => listOf(name, sort)), Stream.succeed("}}")]
  return Stream.flatten(Stream.fromArray(texts))
}, Stream.unwrap)

/** Joins a stream of text into UTF-8 chunks of at least `chunkLength` characters. The last chunk may be shorter. */
const inChunks = (text: Text): Stream.Stream<Uint8Array, SourceFault> =>
  Stream.mapAccum(text, () => "", (held, next): [string, ReadonlyArray<Buffer>] => {
    return held.length < chunkLength ? [held + next, []] : [next, [Buffer.from(held)]]
  }, { onHalt: (held) => [Buffer.from(held)] })

/**
 * Returns the function that streams the witness file of some blocks.
 *
 * @param folder where witnesses are sorted that are too large for the memory
 */
export const evmWitnessFiles = (call: Call, folder: string): NonNullable<Source["witness"]> => {
  const overlap = new Overlap({ most: 8, bytes: 32e6 })

  const ask = Effect.fnUntraced(function*(block: SourceBlock, among: number): Reading<Answers> {
    const witness = yield* askWitness(call, block, { folder, among })
    return { witness, block: yield* askRawBlock(call, block) }
  })

  /**
   * Fetches the witnesses of several blocks at once. It asks for each failed one again alone, because the load may have
   * been the cause.
   */
  const askAtOnce = Effect.fnUntraced(function*(blocks: ReadonlyArray<SourceBlock>): Reading<ReadonlyArray<Answers>> {
    if (blocks.length === 1) return [yield* ask(blocks[0]!, 1)]
    const found = yield* Effect.forEach(blocks, (block) => Effect.option(ask(block, blocks.length)), {
      concurrency: "unbounded"
    })
    if (found.some(Option.isNone)) overlap.fail()
    return yield* Effect.forEach(
      found,
      (answers, i) => Option.isSome(answers) ? Effect.succeed(answers.value) : ask(blocks[i]!, 1)
    )
  })

  const measured = (entry: Text): Text => {
    let length = 0
    const counted = Stream.tap(entry, (text) => Effect.sync(() => length += text.length))
    return Stream.onEnd(counted, Effect.sync(() => overlap.succeed(length)))
  }

  return (blocks) => {
    const groups = Stream.unfold(0, (start) => {
      const group = blocks.slice(start, start + overlap.width)
      return Effect.succeed(group.length === 0 ? undefined : [group, start + group.length] as const)
    })
    return groups.pipe(
      Stream.flatMap((group) => Stream.unwrap(Effect.map(askAtOnce(group), Stream.fromArray))),
      Stream.map((answers) => measured(entryOf(answers, folder))),
      Stream.intersperseAffixes({ start: Stream.succeed("["), middle: Stream.succeed(","), end: Stream.succeed("]") }),
      Stream.flatMap((text): Text => text),
      inChunks
    )
  }
}
