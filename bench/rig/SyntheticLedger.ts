/**
 * A rollup's consensus for a rig. It makes the blocks that it is told to, certifies and posts their
 * checkpoints, and serves them to nodes. The blocks have no transactions.
 */
import { Context, Effect, Layer, type Schema, Stream } from "effect"
import { createReadStream } from "node:fs"
import { LedgerSource } from "../../src/chains/ledger/LedgerSource.ts"
import { ProverGas, ProverPrice } from "../../src/domain/Amount.ts"
import { Header } from "../../src/domain/Block.ts"
import { nextHeader } from "../../src/domain/fees/NextHeader.ts"
import { proverFee } from "../../src/domain/fees/ProverPrice.ts"
import { StateRoot, toHex32 } from "../../src/domain/Hash.ts"
import { certifyDigest, findSigners, type ValidatorKeyPair } from "../../src/domain/QuorumCertificate.ts"
import * as Rollup from "../../src/rollup/index.ts"
import { headerTime } from "../../src/rollup/ledger/Slots.ts"

/** What a block has. */
export interface BlockContent {
  /** Default: 1,000. Whatever its gas, a block pays some 0.01 ETH. */
  readonly gas?: bigint
  /** The witness's data. The stand-in prover reads a `BlockCost` from it. */
  readonly data?: Schema.Json
  /** The witness's file: its path, or its bytes. */
  readonly file?: string | Rollup.WitnessBytes
  /** The header of a block that was made elsewhere, as a real circuit needs it. */
  readonly header?: Header
  /** Default: the block's number. */
  readonly stateRoot?: bigint
}

export interface SyntheticLedger {
  /** Makes the next block. It gets a checkpoint if its number is a multiple of the interval. */
  readonly addBlock: (content?: BlockContent) => Effect.Effect<Header>
  /** Makes several blocks. `contentOf` gets each block's number. */
  readonly addBlocks: (count: number, contentOf?: (block: number) => BlockContent) => Effect.Effect<Array<Header>>
  /** Certifies the next checkpoints for L1's present validators, whose key pairs these are. */
  readonly signWith: (pairs: ReadonlyArray<ValidatorKeyPair>) => Effect.Effect<void>
}

/** In wei. It makes updates profitable. */
const blockFees = 10n ** 16n

const readBytes = (path: string): Stream.Stream<Uint8Array> =>
  Stream.suspend(() => Stream.orDie(Stream.fromAsyncIterable<Uint8Array, string>(createReadStream(path), String)))

/** Runs the ledger of a deployed rollup with one validator, until the scope closes. */
export const startLedger = Effect.fnUntraced(function*(rollup: Rollup.DeployedRollup, validator: ValidatorKeyPair) {
  const readSigners = (pairs: ReadonlyArray<ValidatorKeyPair>) =>
    Effect.map(Rollup.readValidators(rollup), ({ domain, validators }) => {
      return { domain, signers: findSigners(validators, pairs) }
    })
  let active = yield* readSigners([validator])
  const database = yield* Layer.build(Rollup.layerLedgerFile(rollup.at("ledger.db")))
  const { append, present, rebuild, source } = yield* Rollup.openLedger({
    genesis: rollup.genesis,
    tables: { load: () => Effect.void, drop: () => Effect.void },
    files: rollup.at("witnesses"),
    checkpointInterval: rollup.checkpointInterval,
    domain: Effect.sync(() => active.domain),
    certify: (digest) => Effect.sync(() => certifyDigest(digest, active.signers))
  }).pipe(Effect.provideContext(database))

  const ledger = Context.make(LedgerSource, source)
  const at = { host: "127.0.0.1", port: Number(new URL(rollup.ledger!.url).port) }
  const signals = Rollup.makePriceSignals(rollup.parameters)
  yield* Effect.provideContext(Rollup.serveLedger({ at }), ledger)
  yield* Effect.provideContext(Rollup.connectToL1({ ...rollup, signals, rebuild }), ledger)

  const blockAfter = Effect.fnUntraced(function*(parent: Header, content: BlockContent) {
    const next = nextHeader(rollup, parent, signals, yield* headerTime)
    const proverGasUsed = ProverGas.make(content.gas ?? 1_000n)
    const proverPrice = ProverPrice.make(blockFees / (proverGasUsed || 1n))
    const file = typeof content.file === "string" ? readBytes(content.file) : content.file
    const header = content.header ?? new Header({
      ...next,
      stateRoot: StateRoot.make(toHex32(content.stateRoot ?? BigInt(next.number))),
      transactionsRoot: parent.transactionsRoot,
      inbox: parent.inbox,
      proverGasUsed,
      proverPrice,
      proverFees: proverFee(proverGasUsed, proverPrice)
    })
    return { header, data: content.data ?? {}, file, state: undefined, store: Effect.void }
  })

  const add = (contentOf: (block: number) => BlockContent): Effect.Effect<Header> =>
    append((parent) => blockAfter(parent, contentOf(parent.number + 1))).pipe(
      Effect.andThen(Effect.map(present, ({ header }) => header)),
      Effect.orDie
    )

  const synthetic: SyntheticLedger = {
    addBlock: (content = {}) => add(() => content),
    addBlocks: (count, contentOf = () => ({})) => Effect.replicateEffect(add(contentOf), count),
    signWith: (pairs) => Effect.map(Effect.orDie(readSigners(pairs)), (next) => void (active = next))
  }
  return synthetic
})
