/**
 * Says what a rehearsal waits for: the next step of its oldest block that has not settled. Pure.
 */
import type { SourceRules } from "../../domain/source/SourceChain.ts"

export interface Progress {
  /** Heights in the chain. Undefined while its node does not answer. */
  readonly chain: { readonly newest: number; readonly final: number } | undefined
  readonly settledHeight: number
  readonly checkpointedBatch: number
  readonly settledBatch: number
}

export interface Wait {
  /** Stays the same while the rehearsal waits for the same thing, even if the chain grows. */
  readonly step: string
  readonly detail?: string
}

export const waitOf = (progress: Progress, finality: SourceRules["finality"] = "finalized"): Wait => {
  const { chain, checkpointedBatch, settledBatch, settledHeight } = progress
  const block = `block ${settledHeight + 1}`
  if (checkpointedBatch > settledBatch) return { step: `the provers to settle batch ${settledBatch + 1}` }
  if (chain === undefined) return { step: "the L2 node to answer" }
  if (chain.final > settledHeight) return { step: `the validators to sign a batch with ${block}` }
  if (chain.newest <= settledHeight) return { step: `the chain to make ${block}`, detail: "Send a transaction" }
  const final = typeof finality === "number" ? "final" : `"${finality}"`
  return {
    step: `${block} to become final`,
    detail:
      `The chain has block ${chain.newest}, and its ${final} one is ${chain.final}. --finality latest does not wait`
  }
}

export const waitText = ({ detail, step }: Wait): string => {
  return detail === undefined ? `waiting for ${step}` : `waiting for ${step}. ${detail}`
}
