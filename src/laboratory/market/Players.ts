/**
 * The ways in which a prover plays the market. To add one, add an entry: scenarios and both engines read it here.
 */
import { Duration } from "effect"
import type { SettlingConfig } from "../../prover/node/NodeConfig.ts"

/** What a player does differently from an honest prover. */
export interface Player {
  /** Settings of its node. They replace those of the scenario. */
  readonly settling?: Partial<typeof SettlingConfig.Type>
  /** It has no gossip, so it proves every block itself and settles only its own proofs. */
  readonly isAlone?: boolean
  /** It wants a higher price, whatever the price is. */
  readonly alwaysFlags?: boolean
  /** It never holds an update back to make its flag count (FM-7). */
  readonly keepsSettling?: boolean
  /** Whether its node is off, so many seconds after the start. */
  readonly pauses?: (second: number) => boolean
}

const hour = 3_600

const all = {
  "honest": {},
  "no-head-start": { settling: { headStart: Duration.zero } },
  "no-gossip": { isAlone: true },
  "lone-racer": { isAlone: true, settling: { headStart: Duration.zero, blocksPerUpdate: 4 } },
  "turns-only": { settling: { when: "turns" } },
  "always-flags": { alwaysFlags: true, keepsSettling: true },
  "strikes": { alwaysFlags: true },
  "pauses": { pauses: (second) => second % (3 * hour) > hour }
} satisfies Record<string, Player>

export type PlayerName = keyof typeof all

export const players: Readonly<Record<PlayerName, Player>> = all

export const playerNames = Object.keys(all) as ReadonlyArray<PlayerName>
