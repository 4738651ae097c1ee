/**
 * An OP Stack chain as a `command` source: `node source.ts EXECUTION_URL OP_NODE_URL L1_URL`.
 * Without L1's URL it has no witnesses, as for a prover whose range program fetches its own.
 */
import { Effect, Layer, Schema, Scope, Stream } from "effect"
import { writeFile } from "node:fs/promises"
import { dirname } from "node:path"
import { createInterface } from "node:readline"
import type { Hex } from "viem"
import { layerKeptHttp } from "../../src/chains/ledger/RemoteLedger.ts"
import type { WitnessedBlock } from "../../src/rollup/sources/ExecutionWitness.ts"
import { sampleTracers } from "../../src/rollup/sources/TracerSamples.ts"
import { Bytes } from "./encoding.ts"
import { L1 } from "./l1.ts"
import { connect, runReader, withPromises } from "./nodes.ts"
import { OpChain, Pruned } from "./opChain.ts"
import { countingIn, type CountUsage } from "./usage.ts"
import { Witnesses } from "./witness.ts"

/** The hash that the validator has checked. Earlier versions state none for a witness. */
const Stated = Schema.optionalKey(Schema.String)

const Request = Schema.fromJsonString(Schema.Union([
  Schema.Struct({ request: Schema.Literal("final") }),
  Schema.Struct({ request: Schema.Literal("block"), height: Schema.Int }),
  Schema.Struct({
    request: Schema.Literal("usage"),
    height: Schema.Int,
    hash: Stated,
    counters: Schema.Array(Schema.String)
  }),
  Schema.Struct({ request: Schema.Literal("tracers"), counters: Schema.Array(Schema.String) }),
  Schema.Struct({
    request: Schema.Literal("witness"),
    from: Schema.Int,
    to: Schema.Int,
    hash: Stated,
    output: Schema.String
  }),
  Schema.Struct({ request: Schema.Literal("part"), hash: Bytes })
]))

type Executed = WitnessedBlock & { readonly gasUsed: string }

/** Fails unless the blocks lead to the hash, because a stale backend may answer with a replaced block. */
const blocksUpTo = async (
  chain: OpChain,
  from: number,
  to: number,
  hash?: string
): Promise<ReadonlyArray<Executed>> => {
  const newestFirst: Array<Executed> = []
  for (let height = to; height >= from; height--) {
    const block = await chain.executed(height)
    const due = newestFirst.at(-1)?.parentHash ?? hash ?? block.hash
    if (block.hash !== due) throw new Error(`the execution node has another block ${height} than ${due}`)
    newestFirst.push({ height, hash: block.hash as Hex, parentHash: block.parentHash as Hex, gasUsed: block.gasUsed })
  }
  return newestFirst.toReversed()
}

const answer = async (
  chain: OpChain,
  witnesses: Witnesses | undefined,
  usageOf: CountUsage,
  line: string
): Promise<Schema.JsonObject> => {
  const asked = Schema.decodeSync(Request)(line)
  switch (asked.request) {
    case "final": {
      const { hash, head, height } = await chain.heights()
      // `lignum deploy` starts the rollup there, and op-evm reads the chain's settings from a block's first
      // transaction.
      if (witnesses && height === 0)
        throw new Error("only the genesis is final, and op-evm must start after it. Wait for block 1")
      const gasLimit = await chain.gasLimit(height)
      const offers = { parts: witnesses !== undefined, usage: true, tracers: true }
      return { height, hash, head, ...offers, ...gasLimit !== null && { gasLimit } }
    }
    case "block":
      return chain.block(asked.height)
    case "usage": {
      const [block] = await blocksUpTo(chain, asked.height, asked.height, asked.hash)
      return { usage: await usageOf({ ...block!, counters: asked.counters }) }
    }
    case "tracers":
      return runReader(sampleTracers(execution, asked.counters))
    case "witness": {
      if (witnesses === undefined) return { file: false }
      const { inbox } = await chain.block(asked.to)
      const batch = await blocksUpTo(chain, asked.from, asked.to, asked.hash)
      await writeFile(asked.output, Stream.toAsyncIterable(witnesses.of(batch, inbox, dirname(asked.output))))
      return { file: true }
    }
    case "part":
      return { part: await witnesses?.part(asked.hash) ?? null }
  }
}

const urls = process.argv.slice(2)
if (urls.length < 2 || urls.length > 3 || !urls.every((url) => /^https?:\/\//.test(url))) {
  console.error("usage: node source.ts EXECUTION_URL OP_NODE_URL [L1_URL], each like http://127.0.0.1:9545")
  process.exit(2)
}
const http = await Effect.runPromise(Layer.buildWithScope(layerKeptHttp, Scope.makeUnsafe()))
const nodeAt = (name: string, url: string) => Effect.runSync(Effect.provideContext(connect(name, url), http))
const execution = nodeAt("the execution node", urls[0]!)
const chain = new OpChain(withPromises(execution), withPromises(nodeAt("op-node", urls[1]!)))
const l1 = urls[2] === undefined ? undefined : new L1(withPromises(nodeAt("L1's node", urls[2])))
const witnesses = l1 && new Witnesses(execution, l1)
const usageOf = countingIn(execution, witnesses)
const refusal = (error: Error): Schema.JsonObject => ({ error: error.message, pruned: error instanceof Pruned })
for await (const line of createInterface({ input: process.stdin })) {
  console.log(JSON.stringify(await answer(chain, witnesses, usageOf, line).catch(refusal)))
}
