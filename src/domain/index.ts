/**
 * `lignum/domain`: blocks, checkpoints, certificates and proofs, with their hashes and encodings.
 */
export * from "./Amount.ts"
export * from "./Block.ts"
export * from "./BlockWitness.ts"
export * from "./Checkpoint.ts"
export { MarketRules, noMarketRules } from "./contracts/MarketRules.ts"
export * from "./contracts/ProtocolParameters.ts"
export { type SettlementCost, settlementCost } from "./fees/SettlementCost.ts"
export * from "./Hash.ts"
export * from "./Proof.ts"
export * from "./QuorumCertificate.ts"
