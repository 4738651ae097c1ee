/**
 * `lignum/abi`: the ABIs of a deployment's contracts, as typed constants for viem.
 */
export {
  checkpointRegistryAbi,
  feeSignalAbi,
  groth16BatchVerifierAbi,
  proverRegistryAbi,
  rewardVaultAbi,
  stateUpdateAbi,
  ultraHonkVerifierAbi
} from "../chains/l1/contracts/abi.ts"
