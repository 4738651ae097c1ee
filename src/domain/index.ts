/**
 * `lignum/domain`: blocks, checkpoints and proofs, with the hashes that a rollup's own code needs.
 */
export { BlockNumber, ProverGas, ProverPrice, sumOf, Wei } from "./Amount.ts"
export { BlockRef, Header } from "./Block.ts"
export { BlockWitness } from "./BlockWitness.ts"
export { CertifiedCheckpoint, Checkpoint } from "./Checkpoint.ts"
export { type SettlementCost, settlementCost } from "./fees/SettlementCost.ts"
export {
  Address,
  BlockHash,
  Bytes32,
  fieldOrder,
  type FourChildren,
  HexBytes,
  poseidon2,
  poseidon2Node,
  StateRoot,
  toAddress,
  toHex32
} from "./Hash.ts"
export { Leaf, Proof, Statement } from "./Proof.ts"
export { type ValidatorKeyPair, validatorKeyPairFrom } from "./QuorumCertificate.ts"
