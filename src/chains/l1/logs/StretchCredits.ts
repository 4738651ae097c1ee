/**
 * Folds the vault's event `StretchPaid` into the credits that it describes (RW-14). So a credit says by itself which
 * blocks it is for, and no reader needs to know whether the rollup's vault pays stretches.
 */
import type { BlockNumber } from "../../../domain/Amount.ts"
import type { Address } from "../../../domain/Hash.ts"
import { Credited, type L1Event, type L1Position } from "./Events.ts"

/** The vault pays `blocks` consecutive blocks of one prover as one pot. `block` is the last of them. */
export interface StretchPaid {
  readonly _tag: "StretchPaid"
  readonly at: L1Position
  readonly block: BlockNumber
  readonly account: Address
  readonly blocks: number
}

/** Whether an event is a credit for the proofs of a stretch. */
const isCreditOf = (stretch: StretchPaid, event: L1Event): event is Credited =>
  event._tag === "Credited" && (event.kind === "leaf" || event.kind === "bonus") && event.block === stretch.block &&
  event.account === stretch.account && event.at.transaction === stretch.at.transaction

/** Returns the events without any `StretchPaid`, and with its number of blocks in the credits that follow it. */
export const foldStretches = (decoded: ReadonlyArray<L1Event | StretchPaid>): ReadonlyArray<L1Event> => {
  const events: Array<L1Event> = []
  let stretch: StretchPaid | undefined
  for (const event of decoded) {
    if (event._tag === "StretchPaid") stretch = event.blocks > 1 ? event : undefined
    else if (stretch && isCreditOf(stretch, event)) events.push(new Credited({ ...event, blocks: stretch.blocks }))
    else events.push(event)
  }
  return events
}
