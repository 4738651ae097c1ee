/**
 * Numbers, times and names as people read them.
 */

const time = new Intl.DateTimeFormat(undefined, {
  hour: "2-digit",
  minute: "2-digit",
  second: "2-digit",
  hourCycle: "h23"
})
const date = new Intl.DateTimeFormat(undefined, { day: "numeric", month: "short" })

/** The time of day, with the date if that is not today's. */
export const clockTime = (at: number): string => {
  const isToday = new Date(at).toDateString() === new Date().toDateString()
  return isToday ? time.format(at) : `${date.format(at)}, ${time.format(at)}`
}

/** A duration such as 4:09 or 1:04:09. */
export const countdown = (milliseconds: number): string => {
  const seconds = Math.ceil(milliseconds / 1_000)
  const parts = [Math.floor(seconds / 3_600), Math.floor(seconds / 60) % 60, seconds % 60]
  return (parts[0] === 0 ? parts.slice(1) : parts).map((part, i) => i === 0 ? `${part}` : `${part}`.padStart(2, "0"))
    .join(":")
}

const large = new Intl.NumberFormat(undefined, { notation: "compact", maximumSignificantDigits: 3 })
const grouped = new Intl.NumberFormat(undefined)

/** A large number in short, such as 1.25M. */
export const short = (amount: string | number): string => large.format(Number(amount))

/** A number with all of its digits, in groups. */
export const whole = (amount: string | number): string =>
  grouped.format(typeof amount === "string" ? BigInt(amount) : amount)

/** An address in short. */
export const shortAddress = (address: string): string => `${address.slice(0, 6)}…${address.slice(-4)}`

/** Capitalizes the first letter of a text. */
export const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}`
