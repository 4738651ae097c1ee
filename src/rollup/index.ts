/**
 * `lignum/rollup`: what a rollup's consensus does so that provers prove and settle its blocks. The devnet is built on
 * the same modules.
 */
import "../platform/process/RefuseOldNode.ts"

export { HttpUrl } from "../chains/JoinFile.ts"
export { budgetInFile, type GasBudget } from "../chains/l1/account/GasBudget.ts"
export {
  fillReserve,
  fillSettlementFund,
  leaveRegistry,
  type PaidContracts,
  registerProver,
  withdrawBond
} from "../chains/l1/account/Registration.ts"
export { buildContracts, compileContract } from "../chains/l1/contracts/ContractBuild.ts"
export { Deployment, readDeployment, writeDeployment } from "../chains/l1/contracts/Deployment.ts"
export { RollupView } from "../chains/l1/RollupView.ts"
export { LedgerSource, LedgerUnavailable } from "../chains/ledger/LedgerSource.ts"
export { HeaderUnavailable, newestOpenHeader, type OpenHeaderOptions } from "../chains/OpenHeader.ts"
export { FiniteDuration } from "../domain/FiniteDuration.ts"
export { ConfigurationUnusable, readConfigurationFile } from "../platform/config/ConfigurationFile.ts"
export { runMain } from "../platform/process/RunMain.ts"
export { type DeployedRollup, readDeployedRollup } from "./config/DeployedRollup.ts"
export { deploy, type DeployOptions, deploySuccessor, type SuccessorOptions } from "./creation/Deploy.ts"
export { deployRollup } from "./deploy/DeployRollup.ts"
export { type LedgerServerOptions, serveLedger } from "./ledger/LedgerServer.ts"
export {
  layerLedgerFile,
  type NewBlock,
  openLedger,
  type StateTables,
  type StoredLedger,
  type StoredLedgerOptions
} from "./ledger/StoredLedger.ts"
export type { WitnessBytes } from "./ledger/WitnessFolder.ts"
export type { FundOptions } from "./posting/FundKeeper.ts"
export { postCheckpoints, type PosterOptions } from "./posting/PostCheckpoints.ts"
export { type PostOptions, postRollup } from "./posting/PostRollup.ts"
export { readValidators } from "./sequencer/Certification.ts"
export { checkpointSigner } from "./sequencer/CheckpointSigner.ts"
export { type CostReader, makeCostReader, type PresentCost } from "./sequencer/CostReader.ts"
export { connectToL1, type L1ConnectionOptions } from "./sequencer/L1Connection.ts"
export { makePriceSignals, type PriceSignalReader } from "./sequencer/PriceSignals.ts"
export { followReverts, type RevertFollowerOptions } from "./sequencer/RevertFollower.ts"
export {
  type ExecutedBlock,
  type Sequencer,
  type SequencerOptions,
  SequencerUnfit,
  startSequencer
} from "./sequencer/Sequencer.ts"
export { parseLargeJson } from "./sources/LargeJson.ts"
export { startValidator, type ValidatorOptions } from "./validator/StartValidator.ts"
export { readValidatorKey } from "./ValidatorKeyFile.ts"
