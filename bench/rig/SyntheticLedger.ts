/**
 * A rollup's consensus for a rig. It makes the blocks that it is told to, certifies and posts their
 * checkpoints, and serves them to nodes. The blocks have no transactions.
 */
import { Context, Effect, Layer, type Schema } from "effect"
import { LedgerSource } from "../../src/chains/ledger/LedgerSource.ts"
import { ProverGas } from "../../src/domain/Amount.ts"
import { Header } from "../../src/domain/Block.ts"
import { nextHeader } from "../../src/domain/fees/NextHeader.ts"
import { proverFee } from "../../src/domain/fees/ProverPrice.ts"
import { StateRoot, toHex32 } from "../../src/domain/Hash.ts"
import { certifyDigest, type ValidatorKeyPair } from "../../src/domain/QuorumCertificate.ts"
import * as Rollup from "../../src/rollup/index.ts"
import { headerTime } from "../../src/rollup/ledger/Slots.ts"

/** What a block has. */
export interface BlockContent {
  /** Default: half of a full block, which holds the price. */
  readonly gas?: bigint
  /** The witness's data. The stand-in prover reads a `BlockCost` from it. */
  readonly data?: Schema.Json
  /** Default: the block's number. */
  readonly stateRoot?: bigint
}

export interface SyntheticLedger {
  /** Makes the next block. It gets a checkpoint if its number is a multiple of the interval. */
  readonly addBlock: (content?: BlockContent) => Effect.Effect<Header>
  /** Makes several blocks. `contentOf` gets each block's number. */
  readonly addBlocks: (count: number, contentOf?: (block: number) => BlockContent) => Effect.Effect<Array<Header>>
}

/** Runs the ledger of a deployed rollup with one validator, until the scope closes. */
export const startLedger = Effect.fnUntraced(function*(rollup: Rollup.DeployedRollup, validator: ValidatorKeyPair) {
  const { domain } = yield* Rollup.readValidators(rollup)
  const database = yield* Layer.build(Rollup.layerLedgerFile(rollup.at("ledger.db")))
  const { append, present, rebuild, source } = yield* Rollup.openLedger({
    genesis: rollup.genesis,
    tables: { load: () => Effect.void, drop: () => Effect.void },
    checkpointInterval: rollup.checkpointInterval,
    domain: Effect.succeed(domain),
    certify: (digest) => Effect.sync(() => certifyDigest(digest, new Map([[0, validator.secretKey]])))
  }).pipe(Effect.provideContext(database))

  const ledger = Context.make(LedgerSource, source)
  const at = { host: "127.0.0.1", port: Number(new URL(rollup.ledger!.url).port) }
  const signals = Rollup.makePriceSignals(rollup.parameters)
  yield* Effect.provideContext(Rollup.serveLedger({ at }), ledger)
  yield* Effect.provideContext(Rollup.connectToL1({ ...rollup, signals, rebuild }), ledger)

  const blockAfter = Effect.fnUntraced(function*(parent: Header, content: BlockContent) {
    const next = nextHeader(rollup, parent, signals, yield* headerTime)
    const proverGasUsed = ProverGas.make(content.gas ?? rollup.price.target)
    const header = new Header({
      ...next,
      stateRoot: StateRoot.make(toHex32(content.stateRoot ?? BigInt(next.number))),
      transactionsRoot: parent.transactionsRoot,
      inbox: parent.inbox,
      proverGasUsed,
      proverFees: proverFee(proverGasUsed, next.proverPrice)
    })
    return { header, data: content.data ?? {}, state: undefined, store: Effect.void }
  })

  const add = (contentOf: (block: number) => BlockContent): Effect.Effect<Header> =>
    append((parent) => blockAfter(parent, contentOf(parent.number + 1))).pipe(
      Effect.andThen(Effect.map(present, ({ header }) => header)),
      Effect.orDie
    )

  const synthetic: SyntheticLedger = {
    addBlock: (content = {}) => add(() => content),
    addBlocks: (count, contentOf = () => ({})) => Effect.replicateEffect(add(contentOf), count)
  }
  return synthetic
})
