/**
 * What every program says of a rollup with mock proofs on a public chain. No upgrade ends that, because a successor
 * goes on from blocks that no one has proven (ST-10).
 */

export const mockDanger: string =
  "anyone can forge this rollup's proofs: it takes mock proofs, or inherits blocks from them"

export const mockCure: string = "Trust it with nothing of value."

export const mockWarning: string = `WARNING: ${mockDanger}. ${mockCure}`
