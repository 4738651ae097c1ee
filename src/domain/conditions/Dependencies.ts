/**
 * What a host needs from outside its cluster, and which conditions say that it is unavailable.
 *
 * Only these conditions move work to another host (ND-4). A guard, such as a spent budget, would hold there too, or
 * worse: it would not, and the hand-over would bypass it.
 */
import { Schema } from "effect"
import type { Condition } from "../Condition.ts"

type Code = Condition["_tag"]

export const Dependency = Schema.Literals([
  "L1",
  "the ledger",
  "its peers",
  "the signer",
  "its disk",
  "the proving service"
])
export type Dependency = typeof Dependency.Type

const outages: Readonly<Partial<Record<Code, Dependency>>> = {
  L1Unavailable: "L1",
  L1Unreadable: "L1",
  LedgerUnavailable: "the ledger",
  PeersUnreachable: "its peers",
  SignatureMissing: "the signer",
  DiskUnusable: "its disk",
  ProofServiceFailing: "the proving service"
}

/** These guards refuse a dependency's answers, so it looks unavailable, too. */
const guards: Readonly<Partial<Record<Code, Dependency>>> = {
  ProvidersDisagree: "L1",
  LedgerContradicted: "the ledger"
}

/** Whether a condition with this code can mean that a host lacks a dependency, such as L1, the ledger or its disk. */
export const canBeOutage = (code: Code): boolean => code in outages

/** The dependency that a condition shows to be unavailable. A service that refuses only one proof is available. */
export const outageIn = (condition: Condition): Dependency | undefined =>
  condition._tag === "ProofServiceFailing" && condition.subject !== undefined ? undefined : outages[condition._tag]

/** Returns the dependency whose answers a condition shows to be refused, if any. */
export const guardIn = ({ _tag }: Condition): Dependency | undefined => guards[_tag]
