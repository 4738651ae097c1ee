/**
 * Folds the vault's event `StretchPaid` into the credits and debts that it describes (RW-14). So each says by itself
 * which blocks it is for, and no reader needs to know whether the rollup's vault pays stretches.
 */
import type { BlockNumber } from "../../../domain/Amount.ts"
import type { Address } from "../../../domain/Hash.ts"
import { Credited, type L1Event, type L1Position, PotShort } from "./Events.ts"

/** The vault pays `blocks` consecutive blocks of one prover as one pot. `block` is the last of them. */
export interface StretchPaid {
  readonly _tag: "StretchPaid"
  readonly at: L1Position
  readonly block: BlockNumber
  readonly account: Address
  readonly blocks: number
}

type OfPot = Credited | PotShort

/** Whether an event is a credit for the proofs of a pot's blocks, or records that pot's debt. */
const isOfPot = (event: L1Event): event is OfPot =>
  event._tag === "PotShort" || (event._tag === "Credited" && (event.kind === "leaf" || event.kind === "bonus"))

const keyOf = ({ at, block }: OfPot | StretchPaid): string => `${at.transaction} ${block}`

/** Returns the events without any `StretchPaid`, and with its number of blocks in its pot's credits and debt. */
export const foldStretches = (decoded: ReadonlyArray<L1Event | StretchPaid>): ReadonlyArray<L1Event> => {
  const stretches = decoded.filter((event) => event._tag === "StretchPaid")
  const sizes = new Map(stretches.map((stretch) => [keyOf(stretch), stretch.blocks]))
  return decoded.filter((event) => event._tag !== "StretchPaid").map((event) => {
    if (sizes.size === 0 || !isOfPot(event)) return event
    const blocks = sizes.get(keyOf(event)) ?? 1
    if (blocks <= 1) return event
    return event._tag === "Credited" ? new Credited({ ...event, blocks }) : new PotShort({ ...event, blocks })
  })
}
