/**
 * Parameters of the devnet ledger, and what follows from them alone: rules, keys, genesis.
 */
import { Duration, Schema } from "effect"
import { Account, AccountIndex, Nonce, ownerOf } from "../payments/Account.ts"
import { ProverGas, ProverPrice, Uint64, Wei } from "../../domain/Amount.ts"
import { signalOne } from "../../domain/Block.ts"
import { defaulting } from "../../domain/Defaulting.ts"
import { type SpendingKey, spendingKeyFrom } from "../payments/EddsaPoseidon.ts"
import { devnetSchedule } from "../payments/ProverGasSchedule.ts"
import { maxValidators } from "../../domain/QuorumCertificate.ts"
import { PriceRule, snapshotPrice, usualRule } from "../../domain/fees/ProverPrice.ts"
import { type ExecutionRules, genesisBlock } from "../payments/Execution.ts"
import { StateTree } from "../payments/StateTree.ts"
import type { PaymentBlock } from "../payments/PaymentBlock.ts"

const isPowerOfTwo = Schema.makeFilter((value: number) => Number.isInteger(Math.log2(value)) || "a power of two")

const between = (minimum: number, maximum: number) => Schema.Int.check(Schema.isBetween({ minimum, maximum }))

const Pace = Schema.DurationFromMillis.check(
  Schema.makeFilter((duration: Duration.Duration) =>
    Duration.isGreaterThanOrEqualTo(duration, Duration.millis(1)) || "at least a millisecond"
  )
)

/** The price rule for blocks of so many transfers. Ten blocks are a devnet's target lag by default. */
export const priceRuleFor = (slots: number, backlog: boolean = true): PriceRule => {
  const blockGas = ProverGas.make(BigInt(slots) * devnetSchedule.transfer)
  return usualRule(ProverPrice.make(20_000_000_000n), blockGas, { blockTime: 1n, targetLag: 10n }, backlog)
}

/**
 * The devnet's price rule with the backlog term, which scenarios and simulations can exercise.
 * One transfer per block holds the price, each full block of two raises it by an eighth.
 *
 * The backlog of ten overdue transfers raises the price by an eighth per block too, and no backlog raises it faster.
 * Where proving stops and a transfer per block goes on to be paid, the price is five times the floor 19 blocks after
 * the first one became overdue. A backlog can lift the price to e^8, some 3,000 times the floor, and that falls back to
 * the floor within 68 blocks without demand.
 */
export const devnetPriceRule = priceRuleFor(2)

/** Levels of an account tree for a million accounts. */
const millionDepth = 10

/**
 * The settings of a ledger with blocks of so many transfers. Other blocks than the default ones come with room for a
 * million accounts.
 */
export const ledgerWithBlocksOf = (transfers: number) =>
  transfers === 2 ? {} : {
    slots: transfers,
    transfersPerBlock: transfers,
    depth: millionDepth,
    // So that most transfers of a block have different senders.
    accounts: Math.max(16, 4 * transfers),
    mempoolSize: Math.max(64, 4 * transfers),
    price: priceRuleFor(transfers)
  }

/** How a devnet ledger behaves. Two ledgers with equal parameters and clocks make the same chain. */
export class DevnetLedgerConfig extends Schema.Class<DevnetLedgerConfig>("lignum/DevnetLedgerConfig")(
  Schema.Struct({
    /** What all keys, traffic and quorums derive from. */
    seed: defaulting(Schema.String, "lignum"),
    /**
     * Time from block to block, at least a millisecond. This, the traffic and the mempool's size may change for an
     * existing ledger.
     */
    blockTime: defaulting(Pace, Duration.seconds(6)),
    /** Transfers that a block can hold, a power of two; a parameter of the block circuit. */
    slots: defaulting(between(1, 65_536).check(isPowerOfTwo), 2),
    /**
     * Transfers that the users send for a busy block, at most {@link slots}; a quarter of the blocks is idle. 0 for no
     * users.
     */
    transfersPerBlock: defaulting(between(0, 65_536), 2),
    /** Levels of the account tree, which has 4^depth leaves; a parameter of the block circuit. */
    depth: defaulting(between(2, 16), 4),
    /**
     * Chain id that transfers are signed for, below 2^64; a parameter of the block circuit. The default is "lgnm" in
     * ASCII.
     */
    chainId: defaulting(
      Schema.BigIntFromString.check(Schema.isBetweenBigInt({ minimum: 0n, maximum: (1n << 64n) - 1n })),
      1_818_717_805n
    ),
    /** Accounts at genesis, at the leaves from 0 on. */
    accounts: defaulting(between(1, 65_536), 16),
    /** What each of them has, in wei. */
    genesisBalance: defaulting(Wei, Wei.make(1_000n * 10n ** 18n)),
    /** Timestamp of the genesis block, in seconds since 1970. */
    genesisTime: defaulting(Uint64, 0n),
    /** Blocks from checkpoint to checkpoint. */
    checkpointInterval: defaulting(between(1, 1_000_000), 2),
    /** Validators that certify checkpoints. */
    validators: defaulting(between(1, maxValidators), 4),
    /** The price rule (FM-2). */
    price: defaulting(PriceRule, devnetPriceRule),
    /** Transfers that may wait at a time. */
    mempoolSize: defaulting(between(1, 65_536), 64)
  }).check(
    Schema.makeFilter((config) => config.accounts <= 4 ** config.depth || "no more accounts than leaves"),
    Schema.makeFilter((config) => config.transfersPerBlock <= config.slots || "no more transfers per block than slots"),
    Schema.makeFilter((config) =>
      BigInt(config.accounts) * config.genesisBalance < 1n << 96n || "genesis balances that sum to less than 2^96 wei"
    ),
    Schema.makeFilter((config) =>
      BigInt(config.slots) * devnetSchedule.transfer <= 1n << 32n || "slots of at most 2^32 prover gas"
    )
  )
) {
  /** The rules that blocks are executed under. */
  get rules(): ExecutionRules {
    return { chainId: this.chainId, slots: this.slots, schedule: devnetSchedule }
  }
}

/** The key of the account at a leaf. On the devnet it is public. */
export const devnetKey = (config: DevnetLedgerConfig, index: number): SpendingKey =>
  spendingKeyFrom(`${config.seed}/account/${index}`)

/** Block 0 and the state that it commits to; the same for the same config. */
export const devnetGenesis = (
  config: DevnetLedgerConfig
): { readonly block: PaymentBlock; readonly tree: StateTree } => {
  const tree = StateTree.of(
    config.depth,
    Array.from({ length: config.accounts }, (_, index) =>
      [
        AccountIndex.make(index),
        new Account({
          owner: ownerOf(devnetKey(config, index).publicKey),
          balance: config.genesisBalance,
          nonce: Nonce.make(0n)
        })
      ] as const)
  )
  const block = genesisBlock(config.rules, tree, {
    proverPrice: snapshotPrice(config.price, 0n, signalOne),
    signalMultiplier: signalOne,
    timestamp: config.genesisTime
  })
  return { block, tree }
}
