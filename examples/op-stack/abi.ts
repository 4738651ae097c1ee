/**
 * What the scripts call of this example's contracts, and of Optimism's.
 */
import { parseAbi } from "viem"

export const proposerAbi = parseAbi([
  "struct Header { bytes32 parentHash; uint64 number; bytes32 stateRoot; bytes32 transactionsRoot; bytes32 inbox; uint64 proverGasUsed; uint64 proverPrice; uint96 proverFees; uint64 signalMultiplier; uint64 timestamp; }",
  "constructor(address stateUpdate, address portal, uint32 gameType)",
  "function game() view returns (address)",
  "function stateUpdate() view returns (address)",
  "function newestHeight() view returns (uint256)",
  "function outputOf(Header batch, bytes l2Header, uint256 l1Number) view returns (bytes32 root, uint256 height)",
  "function propose(Header batch, bytes l2Header, uint256 l1Number) returns (address)",
  "function recordL1Block(uint256 number, bytes[] headers)",
  "error BeforeIsthmus()",
  "error GameAlreadyExists(bytes32 uuid)",
  "error IncorrectBondAmount()",
  "error NotNewer(uint256 newestHeight)",
  "error NotProposed()",
  "error OtherL1Block(uint256 number)",
  "error OtherL2Block()",
  "error ST9_NotProven(bytes32 blockHash)",
  "error TypeNotRespected()",
  "error UnexpectedGameArgs()",
  "error UnknownL1Block(uint256 number)"
])

export const gameAbi = parseAbi(["function proposer() view returns (address)"])
export const portalAbi = parseAbi(["function disputeGameFactory() view returns (address)"])
export const factoryAbi = parseAbi(["function gameImpls(uint32 gameType) view returns (address)"])

export const systemConfigAbi = parseAbi([
  "function owner() view returns (address)",
  "function operatorFeeScalar() view returns (uint32)",
  "function operatorFeeConstant() view returns (uint64)",
  "function setOperatorFeeScalars(uint32 scalar, uint64 flat)"
])
