/**
 * The note that `lignum price` adds if the sampled blocks are empty.
 */
import { ProverGas, Wei } from "../../domain/Amount.ts"
import { shortAmount } from "../../domain/Ether.ts"
import type { Outlook, OutlookOptions } from "../../domain/planning/pay/Outlook.ts"
import { leafPay } from "../../domain/planning/pay/ReservationPrice.ts"
import { blockUnit, type Unit } from "../../domain/BatchWords.ts"

/**
 * Returns lines that say what an empty block pays, and that the outlook assumes full blocks. Returns none if there is
 * traffic.
 */
export const explainEmptyBlocks = (
  { headers, pay }: Pick<OutlookOptions, "headers" | "pay">,
  { price, proverGas }: Pick<Outlook, "price" | "proverGas">,
  unit: Unit = blockUnit
): ReadonlyArray<string> => {
  const used = headers.reduce((sum, { proverGasUsed }) => sum + proverGasUsed, 0n)
  if (used / BigInt(headers.length) > 0n) return []
  const { number } = headers.at(-1)!
  const empty = { number, proverFees: Wei.make(0n), proverGas: ProverGas.make(0n) }
  const pays = leafPay(empty, undefined, { ...pay, reservationPrice: price })
  return [
    `The figures above are for full ${unit.many} of ${proverGas} prover gas.`,
    `${unit.Many} ${headers[0]!.number} to ${number} were empty, and the proof of an empty ${unit.one} earns ${
      shortAmount(pays)
    }.`,
    ""
  ]
}
