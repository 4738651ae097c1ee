/**
 * What proving costs an operator, and what it earns (OC-3).
 */
import { ProverGas, type ProverPrice, Wei } from "../Amount.ts"
import type { Header } from "../Block.ts"
import { leafPay, type WorkPolicy } from "./ReservationPrice.ts"

const hour = 60 * 60 * 1_000

export interface OutlookOptions {
  /** The newest blocks, whose average counts: at least one. */
  readonly headers: ReadonlyArray<Pick<Header, "number" | "proverGasUsed" | "proverPrice">>
  /** Prover gas of a full block. */
  readonly blockGas: ProverGas
  /** The time between blocks, and the measured time for a proof, in milliseconds. */
  readonly blockTime: number
  readonly proofTime: number
  /** What the machine costs an hour, in wei. */
  readonly costPerHour: bigint
  readonly pay: Omit<WorkPolicy, "reservationPrice">
}

/** Amounts are in wei, prices in wei per prover gas. */
export interface Outlook {
  readonly proofsPerHour: number
  readonly costPerProof: bigint
  /** The lowest price that pays for a proof. */
  readonly reservationPrice: bigint
  /** The price that also pays for the time that the machine waits for blocks, if no other prover is faster. */
  readonly breakEvenPrice: bigint
  /** Prover gas of a block. */
  readonly proverGas: bigint
  readonly price: ProverPrice
  /** What a proof earns at that price. */
  readonly earnedPerProof: bigint
  /** What all proofs of an hour earn, if no other prover is faster. */
  readonly earnedPerHour: bigint
}

/**
 * The mean milliseconds between headers, if they show it. A source's batches do not keep the planned time: they end
 * early when they are full, and the team can change their terms.
 */
export const paceOf = (headers: ReadonlyArray<Pick<Header, "timestamp">>): number | undefined => {
  const seconds = Number(headers.at(-1)!.timestamp - headers[0]!.timestamp)
  return seconds > 0 ? 1_000 * seconds / (headers.length - 1) : undefined
}

/** Compares what proving costs with what it earns at the price of the newest block. */
export const outlookOf = ({ blockGas, blockTime, costPerHour, headers, pay, proofTime }: OutlookOptions): Outlook => {
  const { number, proverPrice: price } = headers[headers.length - 1]!
  // Full blocks take hardly longer than others. Without any traffic, only full ones can be reckoned with.
  const proverGas = headers.reduce((sum, { proverGasUsed }) => sum + proverGasUsed, 0n) / BigInt(headers.length) || blockGas
  const costOf = (time: number) => costPerHour * BigInt(Math.ceil(time)) / BigInt(hour)
  const priceOf = (time: number) => (costOf(time) + proverGas - 1n) / proverGas
  const block = { number, proverFees: Wei.make(price * proverGas), proverGas: ProverGas.make(proverGas) }
  const earnedPerProof = leafPay(block, undefined, { ...pay, reservationPrice: price })
  return {
    proofsPerHour: Math.floor(hour / proofTime),
    costPerProof: costOf(proofTime),
    reservationPrice: priceOf(proofTime),
    breakEvenPrice: priceOf(Math.max(blockTime, proofTime)),
    proverGas,
    price,
    earnedPerProof,
    earnedPerHour: earnedPerProof * BigInt(Math.floor(hour / Math.max(blockTime, proofTime)))
  }
}
