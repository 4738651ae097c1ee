/**
 * Writes amounts of wei for people: in commands, in alarms and on the node's page. It imports nothing, so that the
 * page stays small.
 */

const decimalsOf = { ETH: 18, gwei: 9, wei: 0 } as const

type Unit = keyof typeof decimalsOf

/** Returns the unit that suits an amount's size: wei below 10^6 wei, gwei below 10^12 wei, and otherwise ETH. */
const unitFor = (wei: bigint): Unit => {
  const size = wei < 0n ? -wei : wei
  return size < 10n ** 6n ? "wei" : size < 10n ** 12n ? "gwei" : "ETH"
}

/** Formats an amount with all of its digits, and without the name of the unit. */
export const inUnit = (wei: bigint, unit: Unit): string => {
  if (wei < 0n) return `-${inUnit(-wei, unit)}`
  const one = 10n ** BigInt(decimalsOf[unit])
  const fraction = String(wei % one).padStart(decimalsOf[unit], "0").replace(/0+$/, "")
  return fraction === "" ? `${wei / one}` : `${wei / one}.${fraction}`
}

/** Formats an amount with so many significant digits, or as a whole number if that is finer. */
const formatAmount = (wei: bigint, unit: Unit, digits: number, rounding: "down" | "nearest"): string => {
  if (wei < 0n) return `-${formatAmount(-wei, unit, digits, rounding)}`
  const step = 10n ** BigInt(Math.min(Math.max(String(wei).length - digits, 0), decimalsOf[unit]))
  const kept = (rounding === "down" ? wei : wei + step / 2n) / step * step
  return `${inUnit(kept, unit)} ${unit}`
}

/** Returns the amount with the larger absolute value, or `other` on a tie. */
const larger = (one: bigint, other: bigint): bigint => one ** 2n > other ** 2n ? one : other

/** The larger unit of two amounts that a sentence compares. */
const sharedUnit = (wei: bigint, beside: bigint): Unit => unitFor(larger(wei, beside))

/** Formats money that an account has, gets or pays, such as "0.00065043 ETH". It rounds down. */
export const ether = (wei: bigint, beside: bigint = 0n): string => {
  return formatAmount(wei, wei === 0n ? "ETH" : sharedUnit(wei, beside), 5, "down")
}

/**
 * Formats a gas price or a limit for it, such as "50.625 gwei", or in wei if it is below 10^6 wei and not 0. It rounds
 * down.
 */
export const gwei = (wei: bigint, digits = 5): string =>
  formatAmount(wei, wei !== 0n && unitFor(wei) === "wei" ? "wei" : "gwei", digits, "down")

/** Formats an amount or a price with three digits: "0.000576 ETH", "1.25 gwei" or "7 wei". */
export const shortAmount = (wei: bigint, beside: bigint = 0n): string =>
  formatAmount(wei, sharedUnit(wei, beside), 3, "nearest")

/** Returns a formatter that writes the amounts of a table in the unit of the largest. */
export const inOneUnit = (...compared: ReadonlyArray<bigint>): (wei: bigint) => string => {
  const largest = compared.reduce(larger, 0n)
  return (wei) => shortAmount(wei, largest)
}

/** Formats an amount in ETH with every digit, as for a bond or an entry of the log. */
export const exactEther = (wei: bigint): string => `${inUnit(wei, "ETH")} ETH`

/** Formats an amount with every digit, in the unit that suits its size, as for one side of a difference. */
export const exactAmount = (wei: bigint, beside: bigint = 0n): string => {
  const unit = sharedUnit(wei, beside)
  return `${inUnit(wei, unit)} ${unit}`
}

const roughly = 10n ** 14n

/** Formats an estimate of what must be paid, rounded up to 0.0001 ETH. */
export const roughEther = (wei: bigint): string => exactEther((wei + roughly - 1n) / roughly * roughly)
