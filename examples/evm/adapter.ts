/**
 * The rollup's sequencer: `node adapter.ts URL` follows the geth at that URL, and serves each batch
 * of its blocks to provers as one lignum block.
 */
import { Effect, Schema, Stream } from "effect"
import { readValidatorKey, runMain, startSequencer } from "lignum/rollup"
import { BaseError, createClient, http, toHex } from "viem"

/** The most EVM blocks in a batch. */
const batchSize = 10

const url = process.argv[2]
if (url === undefined) {
  console.error("usage: node adapter.ts URL, with geth's URL")
  process.exit(2)
}
const geth = createClient({ transport: http(url) })

const Hex = Schema.String.check(Schema.isPattern(/^0x[0-9a-f]+$/))

/** An EVM block's header. The last one of a batch is all the state that the adapter has. */
const EvmHeader = Schema.Struct({ number: Hex, hash: Hex, parentHash: Hex, stateRoot: Hex, gasUsed: Hex })
type EvmHeader = typeof EvmHeader.Type

const ask = <A>(answer: Schema.Codec<A>, method: string, ...params: Array<unknown>) =>
  Effect.tryPromise({
    try: () => geth.request({ method, params } as never).then(Schema.decodeUnknownSync(answer)),
    catch: (error) => {
      const reason = error instanceof BaseError ? error.details : error
      return new Error(`geth at ${url} fails at ${method}: ${reason}. Start it as README.md says`)
    }
  })

const headerAt = (block: string) => ask(EvmHeader, "eth_getBlockByNumber", block, false)

/** A block, with the trie nodes, contracts and older headers that it reads. */
const witnessOf = ({ hash }: EvmHeader) =>
  Effect.all({
    block: ask(Hex, "debug_getRawBlock", hash),
    witness: ask(Schema.Json, "debug_executionWitness", hash)
  })

/** The batch after an EVM block, or undefined if geth has no newer block. */
const nextBatch = Effect.fnUntraced(function*(before: EvmHeader) {
  const end = Math.min(Number(before.number) + batchSize, Number((yield* headerAt("latest")).number))
  const headers: Array<EvmHeader> = []
  let last = yield* headerAt(before.number).pipe(Effect.orElseSucceed(() => undefined))
  if (last?.hash !== before.hash) {
    const lost = `geth no longer has block ${Number(before.number)} of the last batch`
    return yield* Effect.fail(new Error(`${lost}: start it with its former --datadir`))
  }
  while (Number(last.number) < end) headers.push(last = yield* headerAt(toHex(Number(last.number) + 1)))
  if (headers.length === 0) return undefined

  const witnesses = yield* Effect.forEach(headers, witnessOf)
  yield* Effect.log(`a batch has the EVM blocks ${Number(before.number) + 1} to ${end}`)
  return {
    state: last,
    transactionsRoot: BigInt(last.hash),
    proverGas: headers.reduce((sum, { gasUsed }) => sum + BigInt(gasUsed), 0n),
    data: "geth",
    file: Stream.make(Buffer.from(JSON.stringify(witnesses)))
  }
})

runMain(Effect.gen(function*() {
  yield* startSequencer("rollup.json", {
    state: EvmHeader,
    // Users send their transactions to geth.
    input: Schema.Never,
    genesisState: yield* headerAt("0x0"),
    stateRoot: ({ stateRoot }) => BigInt(stateRoot),
    execute: nextBatch,
    validators: [yield* readValidatorKey("validator.key")]
  })
  return yield* Effect.never
}))
