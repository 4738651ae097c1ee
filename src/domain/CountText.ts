/**
 * Formats a count with a noun that has a regular plural: "1 prover" or "3 provers".
 */
export const countOf = (count: number | bigint, noun: string): string =>
  `${count} ${noun}${Number(count) === 1 ? "" : "s"}`
