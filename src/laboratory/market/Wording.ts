/**
 * Numbers and times as the simulator prints them. Times are in seconds.
 */
import { gwei } from "../../domain/Ether.ts"

export const threeDigits = (value: number): string => {
  const digits = Math.abs(value) >= 100 ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: 3 }
  return value.toLocaleString("en", digits)
}

/** Before a unit, "1,000" would be a thousand to some readers and 1 to others. lignum refuses it as input, too. */
const ungrouped = (value: number): string => threeDigits(value).replaceAll(",", "")

export const counted = (count: number, noun: string): string => `${threeDigits(count)} ${noun}${count === 1 ? "" : "s"}`

export const timeOf = (seconds: number | null): string => {
  if (seconds === null) return "-"
  if (seconds < 120) return `${threeDigits(seconds)} s`
  if (seconds < 7_200) return `${threeDigits(seconds / 60)} min`
  return seconds < 172_800 ? `${threeDigits(seconds / 3_600)} h` : `${ungrouped(seconds / 86_400)} days`
}

/** A time since 1970, to the minute, in UTC. */
export const minuteOf = (at: number): string => new Date(1_000 * at).toISOString().slice(0, 16).replace("T", " ")

export const dayOf = (at: number): string => minuteOf(at).slice(0, 10)

export const feeOf = (wei: bigint): string => wei < 100_000n ? `${wei} wei` : gwei(wei, 3)

export const etherOf = (wei: bigint): string => `${ungrouped(Number(wei) / 1e18)} ETH`

/** The first few names from a user's file. Quoting keeps control characters out of the terminal. */
export const quoted = (names: ReadonlyArray<string>): string => {
  return names.slice(0, 5).map((name) => JSON.stringify(name.slice(0, 60))).join(", ")
}
