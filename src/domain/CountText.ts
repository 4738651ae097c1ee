/** "1 prover" or "3 provers", for a noun with a regular plural. */
export const countOf = (count: number | bigint, noun: string): string =>
  `${count} ${noun}${Number(count) === 1 ? "" : "s"}`
