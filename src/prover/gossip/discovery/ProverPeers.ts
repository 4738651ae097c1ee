/**
 * Which peers belong to registered provers. A prover has a bond, so its peer keeps its place among a
 * node's connections. Each prover has one such peer: the one of its newest claim.
 */
import type { Address } from "../../../domain/Hash.ts"
import { type HintDomain, makeClaimCheck, vouchedKeysOf } from "../HintSignature.ts"
import type { PeerClaim } from "../Messages.ts"
import type { PeerId } from "../ProofGossip.ts"

export class ProverPeers {
  /** Whether a prover is registered on L1 now. Until the node has read L1, none is. */
  isRegistered: (prover: Address) => boolean = () => false
  readonly #claims = new Map<Address, PeerClaim>()
  readonly #isSigned: (claim: PeerClaim) => boolean

  constructor(domain: HintDomain) {
    this.#isSigned = makeClaimCheck(domain, vouchedKeysOf(domain))
  }

  /** The newest peer claim of each prover, which may include provers that are no longer registered. */
  get claims(): ReadonlyArray<PeerClaim> {
    return [...this.#claims.values()]
  }

  /** Returns a registered prover's claim that this peer is its node, or undefined. */
  claimTo(peer: PeerId): PeerClaim | undefined {
    return this.claims.find((claim) => claim.peer === peer && this.isRegistered(claim.prover))
  }

  /** Whether a currently registered prover has claimed this peer. */
  has(peer: PeerId): boolean {
    return this.claimTo(peer) !== undefined
  }

  /**
   * Keeps a registered prover's claim if it is newer than the known one. Returns false if such a claim's signature is
   * not valid. Other claims are ignored without a check, and return true.
   */
  add(claim: PeerClaim): boolean {
    const { issuedAt, prover } = claim
    if (!this.isRegistered(prover) || issuedAt <= (this.#claims.get(prover)?.issuedAt ?? -1)) return true
    if (!this.#isSigned(claim)) return false
    for (const known of this.#claims.keys()) if (!this.isRegistered(known)) this.#claims.delete(known)
    this.#claims.set(prover, claim)
    return true
  }

  /** Takes claims that this node has checked before. */
  restore(claims: ReadonlyArray<PeerClaim>): void {
    for (const claim of claims) this.#claims.getOrInsert(claim.prover, claim)
  }
}
