/**
 * Writes lengths of time for people. It imports nothing, so that the pages stay small.
 */

export const minute = 60_000
export const day = 86_400_000

/** Milliseconds as "45 s", "12 min", "4 h 30 min" or "9 days". Rounds down, so no deadline looks further than it is. */
export const spanText = (milliseconds: number): string => {
  const seconds = Math.max(0, Math.floor(milliseconds / 1_000))
  const minutes = Math.floor(seconds / 60)
  const hours = Math.floor(seconds / 3_600)
  if (seconds < 120) return `${seconds} s`
  if (minutes < 60) return `${minutes} min`
  if (hours >= 72) return `${Math.floor(hours / 24)} days`
  return minutes % 60 === 0 || hours >= 24 ? `${hours} h` : `${hours} h ${minutes % 60} min`
}

/** Formats a time in whole seconds, rounded up, for comparisons in which whole minutes would hide the difference. */
export const secondsText = (milliseconds: number): string => `${Math.ceil(milliseconds / 1_000)} s`

/** Rounds milliseconds up to a whole number of minutes. The result is still in milliseconds. */
export const toWholeMinutes = (milliseconds: number): number => minute * Math.ceil(milliseconds / minute)

/** Formats a time in whole minutes, rounded up, as a configuration file states it. */
export const minutesText = (milliseconds: number): string => `${Math.ceil(milliseconds / minute)} minutes`

/** Formats a Unix time in seconds as "2027-01-31 12:00:00 UTC". */
export const timeOf = (seconds: number): string =>
  `${new Date(1_000 * seconds).toISOString().slice(0, 19).replace("T", " ")} UTC`
