/**
 * What provers tell each other about their work (OC-3). `Peers.ts` decides how long to believe it.
 */
import { Schema } from "effect"
import { BlockNumber } from "../../Amount.ts"
import { Address } from "../../Hash.ts"

/** A prover's announcement of its capacity and its current work. Times are in milliseconds since 1970. */
export const Hint = Schema.Struct({
  prover: Address,
  /** Proofs that it runs at once. */
  capacity: Schema.Int,
  /** Its present work: the blocks after `from` up to `to`. */
  atoms: Schema.Array(Schema.Struct({ from: BlockNumber, to: BlockNumber })),
  issuedAt: Schema.Finite,
  expiresAt: Schema.Finite
})
export type Hint = typeof Hint.Type

/** Rules for trusting hints. Durations are in milliseconds. */
export interface HintRules {
  /** The longest lifetime of a hint. */
  readonly lifetime: number
  /** The least time to wait for a peer's proof after its hints have stopped naming the atom. */
  readonly grace: number
  /** The expected duration of a proof before this node has made one. */
  readonly firstGuess: number
  /** How long claims of a peer without credit are ignored, if it earns none. The time doubles with each repetition. */
  readonly suspension: number
  /** The highest capacity to accept from a hint. */
  readonly mostCapacity: number
}

export const defaultHintRules: HintRules = {
  lifetime: 30_000,
  grace: 2_000,
  firstGuess: 15_000,
  suspension: 3_600_000,
  mostCapacity: 64
}
