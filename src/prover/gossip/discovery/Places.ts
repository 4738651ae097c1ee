/**
 * Who gets a node's outgoing connections, beside its bootstrap peers. Identities are free, so the
 * limits count what is not: address ranges, and the peers that told the node of others.
 *
 * A range is a /16 of IPv4, or a /32 of IPv6. Each registered prover can claim one peer. Among the peers that dial the
 * node, bootstrap peers are never dropped for a newcomer, nor are provers while they hold at most three quarters of the
 * connections (`../libp2p/InboundLimits.ts`).
 */
import type { PeerId } from "../ProofGossip.ts"

/**
 * How the node learnt of a peer: from a bootstrap peer, by mDNS, because the peer connected to it, or through another
 * peer. A peer's source is also the source of the peers that it lists, unless the operator chose that source. So an
 * attacker cannot multiply its share by listing its own identities.
 */
export type Source = "bootstrap" | "local" | "inbound" | PeerId

/** Whether the operator chose a source. */
export const isTrusted = (source: Source): boolean => source === "bootstrap" || source === "local"

/** A peer that could get one of the node's outgoing connections. */
export interface Applicant {
  /** Whether a registered prover has claimed it. */
  readonly isProver: boolean
  readonly source: Source
  readonly range: string | undefined
}

/** The maximum number of connections to peers that are not provers, for one source and for one address range. */
export const maxPlaces = { ofSource: 4, ofRange: 3 } as const

/** Whether an applicant stays within the connection limits of its source and address range. Provers do not count. */
const fits = ({ range, source }: Applicant, taken: ReadonlyArray<Applicant>): boolean => {
  const others = taken.filter(({ isProver }) => !isProver)
  return (isTrusted(source) || others.filter((each) => each.source === source).length < maxPlaces.ofSource) &&
    (range === undefined || others.filter((each) => each.range === range).length < maxPlaces.ofRange)
}

/** Gives the places to provers, and the rest to the first other applicants that are within the limits. */
export const fillPlaces = <A extends Applicant>(applicants: ReadonlyArray<A>, places: number): ReadonlyArray<A> => {
  const taken = applicants.filter(({ isProver }) => isProver).slice(0, places)
  for (const applicant of applicants) {
    if (taken.length >= places) break
    if (!applicant.isProver && fits(applicant, taken)) taken.push(applicant)
  }
  return taken
}
