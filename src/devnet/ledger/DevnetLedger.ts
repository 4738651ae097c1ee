/**
 * A rollup for devnets: users, sequencer and validators in one process, behind the same port as any other ledger.
 *
 * It stands in for consensus, so nothing here is trustless; but blocks, signatures, witnesses and certificates are
 * real.
 */
import { Context, Effect, Layer, Stream } from "effect"
import type { SqlClient } from "effect/sql"
import { type BlockNumber, ProverGas } from "../../domain/Amount.ts"
import type { BlockRef, Header } from "../../domain/Block.ts"
import type { CertificateDomain } from "../../domain/Checkpoint.ts"
import { nextHeader, type PriceSignals } from "../../domain/fees/NextHeader.ts"
import { executeBlock, type TransferRefused } from "../payments/Execution.ts"
import { admit, afterBlock, type MempoolFull } from "../payments/Mempool.ts"
import { PaymentBlock } from "../payments/PaymentBlock.ts"
import { transfersIn } from "../payments/PaymentWitness.ts"
import type { SignedTransfer, Transfer } from "../payments/Transfer.ts"
import type { BlockCheck } from "../../proofs/BlockCheck.ts"
import type { SqliteOpenError } from "../../platform/sql/Sqlite.ts"
import { type DevnetLedgerConfig, devnetGenesis } from "./DevnetLedgerConfig.ts"
import type { ValidatorKeyPair, ValidatorSet } from "../../domain/QuorumCertificate.ts"
import { LedgerSource, type LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import type { LedgerDamaged, LedgerMismatch } from "../../rollup/ledger/LedgerTables.ts"
import { openPaymentTables, type PaymentState } from "./PaymentTables.ts"
import { headerTime, inEverySlot } from "../../rollup/ledger/Slots.ts"
import { layerLedgerFile, openLedger, type StoredLedger } from "../../rollup/ledger/StoredLedger.ts"
import { makeKeyring, sampleTransfer, withTraffic } from "./Traffic.ts"
import { certifyAsQuorum, devnetValidatorKeys } from "./Validators.ts"

/** What the ledger learns from outside. */
export interface DevnetLedgerInputs {
  /** The registry for which certificates are valid. Blocks are made before it is known, checkpoints are not. */
  readonly domain: Effect.Effect<CertificateDomain>
  /** The validators of that registry. Default: those of a new devnet. */
  readonly validators?: Effect.Effect<ValidatorSet>
  /** What L1 says about the price of proving. Default: nothing is overdue, and no prover complains. */
  readonly signals?: PriceSignals
  /**
   * What a consensus that errs makes of a header, for scenarios: certificates vouch for the result, and a circuit may
   * refuse it. State and state root must stay.
   */
  readonly tamper?: (header: Header) => Header
  /** Whether a block can be proven, as `StoredLedgerOptions` says. Default: none can, so a revert replaces all. */
  readonly isProvable?: BlockCheck | undefined
  /** Whether a slot stays empty, by the number of the newest block. Default: none does. */
  readonly skipsSlot?: ((newest: number) => Effect.Effect<boolean>) | undefined
  /** The validators wait for this before they sign a checkpoint. */
  readonly beforeSigning?: Effect.Effect<void> | undefined
}

const quiet: PriceSignals = { overdue: () => ProverGas.make(0n), multiplier: () => undefined }

/** A look at the ledger from outside. */
export interface DevnetLedgerStatus {
  readonly tip: BlockRef
  /** Transfers that wait. */
  readonly pending: number
}

/** Why a devnet ledger cannot start. */
export type DevnetLedgerError = SqliteOpenError | LedgerMismatch | LedgerDamaged

const make = Effect.fnUntraced(function*(asked: DevnetLedgerConfig, inputs: DevnetLedgerInputs) {
  const { beforeSigning = Effect.void, domain, isProvable, signals = quiet, skipsSlot, tamper } = inputs
  const payments = yield* openPaymentTables(asked)
  const { config } = payments
  const deployed: Effect.Effect<ValidatorSet | undefined> = inputs.validators ?? Effect.undefined
  let pairs: ReadonlyArray<ValidatorKeyPair> | undefined
  const keys = Effect.map(deployed, (set) => pairs ??= devnetValidatorKeys(config, set))
  const keyring = makeKeyring(config)
  const { append, blocks, present, rebuild, source, update } = yield* openLedger<PaymentState>({
    genesis: devnetGenesis(config).block.header,
    tables: payments,
    checkpointInterval: config.checkpointInterval,
    domain,
    certify: (digest) =>
      Effect.map(Effect.andThen(beforeSigning, keys), (each) => certifyAsQuorum(config, each, digest)),
    isProvable: isProvable ?? (() => Effect.succeed(false))
  })

  const produce = Effect.gen(function*() {
    if (skipsSlot !== undefined && (yield* skipsSlot((yield* present).header.number))) return
    const now = yield* headerTime
    yield* append((parent, before) => Effect.sync(() => {
      const next = nextHeader(config, parent, signals, now)
      const mempool = withTraffic(config, keyring, before.tree, before.mempool, next.number)
      const made = executeBlock(config.rules, parent, before.tree, mempool.map(({ signed }) => signed), next)
      const state = { tree: made.tree, mempool: afterBlock(mempool, made) }
      const { data, header } = made.witness.sealed
      return { header: tamper?.(header) ?? header, data, state, store: payments.append(made, before, state) }
    }))
  }).pipe(Effect.withSpan("DevnetLedger.produce"))
  yield* Effect.forkScoped(inEverySlot(config.blockTime, produce))

  const ledger: DevnetLedger["Service"] = DevnetLedger.of({
    config,
    blocks: (from) =>
      Stream.map(
        blocks(from),
        ({ data, header }) => new PaymentBlock({ header, transfers: header.number === 0 ? [] : transfersIn(data) })
      ),
    submit: Effect.fn("DevnetLedger.submit")((signed) =>
      update((state, { number }) =>
        Effect.map(
          Effect.fromResult(
            admit(config.rules, state.tree, state.mempool, config.mempoolSize, { signed, since: number })
          ),
          (mempool) => ({
            state: { ...state, mempool },
            store: payments.putMempool(state.mempool, mempool)
          })
        )
      )
    ),
    sendSample: Effect.flatMap(present, ({ state }) => {
      const signed = sampleTransfer(config, keyring, state)
      return Effect.as(ledger.submit(signed), signed.transfer)
    }),
    rebuild,
    status: Effect.map(present, ({ header, state }) => ({ tip: header.ref, pending: state.mempool.length }))
  })
  return Context.make(LedgerSource, source).pipe(Context.add(DevnetLedger, ledger))
})

/** The devnet ledger's own doors, beside {@link LedgerSource}. */
export class DevnetLedger extends Context.Service<DevnetLedger, {
  /** The given configuration, with the price rule of a stored chain. */
  readonly config: DevnetLedgerConfig
  /** The blocks with their transfers, as `LedgerSource.blocks` gives their headers. */
  readonly blocks: (from: BlockNumber) => Stream.Stream<PaymentBlock, LedgerUnavailable>
  /** Takes a transfer in; once this succeeds it is stored and waits for a block. */
  readonly submit: (transfer: SignedTransfer) => Effect.Effect<void, TransferRefused | MempoolFull | LedgerUnavailable>
  /** Submits a transfer between two of the devnet's accounts. */
  readonly sendSample: Effect.Effect<Transfer, TransferRefused | MempoolFull | LedgerUnavailable>
  /** Follows a revert on L1 (CP-4). The transfers of dropped blocks wait again before all others. */
  readonly rebuild: StoredLedger<PaymentState>["rebuild"]
  readonly status: Effect.Effect<DevnetLedgerStatus>
}>()("lignum/DevnetLedger") {
  /**
   * A running ledger. It goes on with the chain in its file, or starts one; blocks are made as long as the layer lives.
   *
   * @example
   * ```ts
   * const ledger = DevnetLedger.layer(new DevnetLedgerConfig({}), {
   *   filename: "ledger.db",
   *   domain: Deferred.await(registryDeployed)
   * })
   * ```
   */
  static readonly layer = (
    config: DevnetLedgerConfig,
    inputs: DevnetLedgerInputs & {
      /**
       * The ledger's own database file, kept from other processes while open; `:memory:` forgets the chain at the end.
       */
      readonly filename: string
    }
  ): Layer.Layer<DevnetLedger | LedgerSource, DevnetLedgerError> =>
    Layer.provide(DevnetLedger.layerSql(config, inputs), layerLedgerFile(inputs.filename))

  /** As {@link DevnetLedger.layer}, in the caller's database. No other program may write to it. */
  static readonly layerSql = (
    config: DevnetLedgerConfig,
    inputs: DevnetLedgerInputs
  ): Layer.Layer<DevnetLedger | LedgerSource, LedgerMismatch | LedgerDamaged, SqlClient.SqlClient> =>
    Layer.effectContext(make(config, inputs))
}
