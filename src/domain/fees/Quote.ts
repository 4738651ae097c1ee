/**
 * Computes a transaction's fee, and the cap to sign so that it suffices for some blocks (FM-5).
 *
 * Pure: the fee controller and its users compute the same answer from the same header.
 */
import { Schema } from "effect"
import { BlockNumber, ProverGas, ProverPrice, Wei } from "../Amount.ts"
import { type Header, signalOne } from "../Block.ts"
import type { ProofSystemId } from "../Proof.ts"
import { type MarketRules, refundFigures } from "../contracts/MarketRules.ts"
import type { ProtocolParameters } from "../contracts/ProtocolParameters.ts"
import { paidCheckpointGas } from "./ForkGas.ts"
import {
  excessBehind,
  highestPrice,
  nextExcess,
  priceAt,
  type PriceRule,
  proverFee,
  snapshotPrice
} from "./ProverPrice.ts"
import { callGasOf } from "./CallGas.ts"
import { averaged } from "./RefundSizing.ts"
import { settlementCost } from "./SettlementCost.ts"

/** L1 gas that settling takes, by what it is paid for; measured, see `npm run -s bench -- gas`. */
export interface SettlementGas {
  /** Gas of a state update beside that of its blocks. */
  readonly update: bigint
  /** Gas that one more block adds to an update. */
  readonly block: bigint
  /** Gas of registering a checkpoint, and of paying its prover fees. */
  readonly checkpoint: bigint
  readonly blocksPerUpdate: number
  readonly blocksPerCheckpoint: number
}

/**
 * L1 gas of settling until L1 shows its own figures (`MeasuredGas.ts`). Measured under Osaka with four validators.
 * Proof systems that were not measured count like Groth16.
 */
export const settlementGasOf = (
  system: ProofSystemId,
  pace: Pick<SettlementGas, "blocksPerUpdate" | "blocksPerCheckpoint">
): SettlementGas => ({
  update: callGasOf(system).update,
  block: callGasOf(system).block,
  checkpoint: paidCheckpointGas("Osaka"),
  ...pace
})

/** Divides two bigints, and rounds up. */
const roundedUp = (numerator: bigint, denominator: bigint) => (numerator + denominator - 1n) / denominator

/** L1 gas that one block's settlement takes, with its share of the update and of the checkpoint. */
export const settlementGasPerBlock = (gas: SettlementGas): bigint =>
  gas.block + roundedUp(gas.update, BigInt(gas.blocksPerUpdate)) +
  roundedUp(gas.checkpoint, BigInt(gas.blocksPerCheckpoint))

/** A transaction's part in what settling its block costs on L1. */
export class SettlementShare extends Schema.Class<SettlementShare>("lignum/SettlementShare")({
  /** L1 gas per block, from {@link SettlementGas}. */
  gasPerBlock: Schema.BigIntFromString,
  /** Wei per L1 gas. */
  l1GasPrice: Schema.BigIntFromString,
  /** Wei that a block at the target costs a rollup with a settlement fund (RW-11). Absent without a fund. */
  blockCost: Schema.optionalKey(Schema.BigIntFromString),
  /** Wei; a block at the target divides its cost among its transactions by their prover gas. Rounded up. */
  share: Schema.BigIntFromString
}) {}

/** The facts behind a quote. */
export class QuoteParts extends Schema.Class<QuoteParts>("lignum/QuoteParts")({
  /** The L2's own fee for execution, in the form of the public calls (ND-2). Null, because no node knows its price. */
  execution: Schema.NullOr(
    Schema.Struct({ gas: Schema.BigIntFromString, price: Schema.BigIntFromString, fee: Schema.BigIntFromString })
  ),
  /** Wei per prover gas by the rule alone (FM-2). */
  rulePrice: ProverPrice,
  /** Multiplier of the L1 signal in the newest block, in millionths (FM-3). */
  signalMultiplier: Schema.BigIntFromString,
  /** Wei: prover gas · rule's price · multiplier. This is what `maxProverFee` caps. */
  proverFee: Wei,
  /** The transaction's part in what settling costs. None when L1's gas price is not known. */
  settlement: Schema.NullOr(SettlementShare)
}) {}

/** A transaction's present fee, and the cap that keeps it valid for some blocks (FM-5). */
export class Quote extends Schema.Class<Quote>("lignum/Quote")({
  block: BlockNumber,
  proverGas: ProverGas,
  /** Wei per prover gas in the newest block. */
  price: ProverPrice,
  /** Wei that the transaction would have paid for proving in the newest block; {@link QuoteParts.proverFee}. */
  fee: Wei,
  /** Wei: the fee for proving, plus the share of settlement if L1's gas price is known. */
  total: Schema.BigIntFromString,
  /**
   * Wei per prover gas that the price cannot exceed within the asked number of blocks, however full they are and
   * however late proofs.
   */
  priceBound: ProverPrice,
  /** Wei: the `maxProverFee` to sign; less is charged when the price is lower, never more. */
  maxProverFee: Wei,
  parts: QuoteParts
}) {}

/** The assumptions under which a quote bounds the future price. */
export interface BoundOptions {
  readonly rule: PriceRule
  /** Prover gas of a full block. */
  readonly blockGas: ProverGas
  /** Blocks from the newest on, at least 1. */
  readonly blocks: number
  /** The most prover gas that will be overdue meanwhile; without it any backlog is reckoned with. */
  readonly overdue?: ProverGas
  /** The highest multiplier of the L1 signal meanwhile, in millionths; without it the newest block's. */
  readonly highestSignal?: bigint
}

/** How the L1 signal can rise while blocks are made. */
export interface SignalCourse extends Pick<ProtocolParameters, "signalEpoch" | "signalStep" | "signalMax"> {
  /** Seconds from block to block, when none is late. */
  readonly blockTime: number
  /** Blocks from one reading of the multiplier to the next (FM-4). */
  readonly checkpointInterval: number
}

/**
 * The highest multiplier that headers can carry within so many blocks, in millionths: a quorum in every epoch that
 * begins or ends between the newest block's reading and the last block, up to `signalMax` (FM-3). Blocks that come
 * later than they should may see more.
 */
export const highestSignalWithin = (
  multiplier: bigint,
  blocks: number,
  { blockTime, checkpointInterval, signalEpoch, signalMax, signalStep }: SignalCourse
): bigint => {
  const epochs = Math.ceil((blocks + checkpointInterval) * blockTime / signalEpoch) + 1
  const most = BigInt(signalMax)
  let now = multiplier
  for (let epoch = 0; epoch < epochs && now < most; epoch++) now = (now * BigInt(signalStep)) / signalOne
  return now < most ? now : most
}

/** The part of a header that a quote rests on. */
type PricedHeader = Pick<Header, "number" | "proverPrice" | "signalMultiplier">

const anyBacklog = ProverGas.make((1n << 64n) - 1n)

/**
 * The highest price that a block may have among the next `blocks` after a header: the rule followed through blocks that
 * are all full, with the largest backlog all the time (FM-2 is monotone in both). Exact but for the excess, which the
 * header's price gives to within one step of its rounding.
 */
export const priceBound = (
  header: PricedHeader,
  { blockGas, blocks, highestSignal, overdue, rule }: BoundOptions
): ProverPrice => {
  const signal = highestSignal !== undefined && highestSignal > header.signalMultiplier
    ? highestSignal
    : header.signalMultiplier
  const used = blockGas > rule.target ? blockGas : rule.target
  let excess = excessBehind(rule, header)
  for (let block = 0; block < blocks; block++) excess = nextExcess(rule, excess, used, overdue ?? anyBacklog)
  const bound = snapshotPrice(rule, excess, signal)
  return bound > header.proverPrice ? bound : header.proverPrice
}

/** The charges besides proving, as far as they are known. */
export interface OtherParts {
  readonly settlement?: SettlementFacts
}

interface SettlementFacts {
  readonly gas: SettlementGas
  readonly l1GasPrice: bigint
  readonly market?: MarketRules | undefined
}

/**
 * Computes a transaction's share of the settlement cost. With a settlement fund, that follows the fund's rules, and not
 * the gas that provers use.
 */
const settlementShare = (
  facts: SettlementFacts,
  proverGas: ProverGas,
  target: bigint,
  price: bigint
): SettlementShare => {
  const { gas, l1GasPrice, market } = facts
  const shareOf = (cost: bigint): bigint => roundedUp(cost * proverGas, target)
  if (market === undefined || market.refundMaxBaseFee === 0n) {
    const gasPerBlock = settlementGasPerBlock(gas)
    return new SettlementShare({ gasPerBlock, l1GasPrice, share: shareOf(gasPerBlock * l1GasPrice) })
  }
  const { blockGas, updateGas } = refundFigures(averaged(market, gas.blocksPerCheckpoint))
  const refunded = { update: BigInt(updateGas), block: BigInt(blockGas) }
  const gasPerBlock = settlementGasPerBlock({ ...gas, ...refunded, blocksPerUpdate: market.updateBlocks })
  const blockCost = settlementCost(market, gas, l1GasPrice, price * target).total
  return new SettlementShare({ gasPerBlock, l1GasPrice, blockCost, share: shareOf(blockCost) })
}

/** The quote for a transaction of `proverGas`, below 2^32 (so that at the highest price its fee is still an amount). */
export const quote = (
  header: PricedHeader,
  proverGas: ProverGas,
  options: BoundOptions,
  { settlement }: OtherParts = {}
): Quote => {
  const bound = priceBound(header, options)
  const fee = proverFee(proverGas, header.proverPrice)
  const settling = settlement && settlementShare(settlement, proverGas, options.rule.target, header.proverPrice)
  return new Quote({
    block: header.number,
    proverGas,
    price: header.proverPrice,
    fee,
    total: fee + (settling?.share ?? 0n),
    priceBound: bound,
    maxProverFee: proverFee(proverGas, bound),
    parts: new QuoteParts({
      execution: null,
      rulePrice: header.proverPrice === highestPrice
        ? highestPrice
        : priceAt(options.rule, excessBehind(options.rule, header)),
      signalMultiplier: header.signalMultiplier,
      proverFee: fee,
      settlement: settling ?? null
    })
  })
}
