/** Stands in for the contracts' getters that the commands of a decision read, over the state of the model. */
import {
  concat,
  decodeAbiParameters,
  decodeFunctionData,
  deploylessCallViaBytecodeBytecode,
  encodeFunctionResult,
  multicall3Abi,
  pad,
  parseAbiParameters,
  zeroHash
} from "viem"
import * as Abi from "../../../../src/chains/l1/contracts/abi.ts"
import { presentRevision } from "../../../../src/domain/contracts/Revision.ts"
import { designations } from "../../../../src/domain/contracts/ProtocolParameters.ts"
import { generationOf, isLive } from "../../../../src/domain/contracts/Registry.ts"
import { idleClock, revertDueAt } from "../../../../src/domain/contracts/Turns.ts"
import { toAddress, zeroAddress } from "../../../../src/domain/Hash.ts"
import { successorDigest } from "../../../../src/domain/QuorumCertificate.ts"
import { type ModelBlock, modelContracts } from "../../../../src/laboratory/ModelChain.ts"
import { eventsIn } from "../ChainChecks.ts"

type Blocks = ReadonlyArray<ModelBlock>

export const vault = toAddress(`0x${"7a".repeat(20)}`)

/** All state updates have this verifier for the model's one proof system. */
export const verifier = toAddress(`0x${"9e".repeat(20)}`)

export const validatorsIn = (blocks: Blocks) => eventsIn(blocks, "ValidatorSetChanged").at(-1).validators

export const domainIn = (blocks: Blocks) => {
  return { chainId: 1n, registry: modelContracts.registry, epoch: blocks.at(-1).state.registry.epoch }
}

const registryViews = (blocks: Blocks) => {
  const { office, parameters, registry } = blocks.at(-1).state
  const line = [...office.predecessors, office.stateUpdate]
  return {
    governor: () => registry.governor ?? zeroAddress,
    pendingGovernor: () => zeroAddress,
    validatorSet: () => [registry.epoch, BigInt(registry.validators)],
    signatureScheme: () => zeroAddress,
    validatorKeys: () => concat(validatorsIn(blocks).publicKeys),
    generation: () => generationOf(registry),
    headId: () => registry.headId,
    record: (id) => ({ ...registry.records.get(id), number: BigInt(registry.records.get(id).number) }),
    isLive: (id) => isLive(registry, id),
    stateUpdate: () => office.stateUpdate,
    successor: () => [office.named?.stateUpdate ?? zeroAddress, office.named?.dueAt ?? 0n],
    successionDelay: () => parameters.successionDelay,
    successorDigest: (successor, until) => successorDigest(domainIn(blocks), successor, office.decisions, until),
    predecessorOf: (address) => line[line.indexOf(toAddress(address)) - 1] ?? zeroAddress
  }
}

const stateUpdateViews = (blocks: Blocks, address, successors) => {
  const { claimed, office, parameters, systems, tip } = blocks.at(-1).state
  const successor = successors.get(address)
  const own = address === office.stateUpdate ? systems : successor?.systems
  return {
    ...Object.fromEntries(Object.entries(parameters).map(([name, value]) => [name, () => value])),
    designation: () => designations.indexOf(parameters.designation),
    revision: () => presentRevision,
    idleSince: () => idleClock(blocks.at(-1).state).since,
    revertDueAt: () => revertDueAt(tip, parameters),
    claimed: () => [claimed.fees, claimed.gas],
    tip: () => [tip.hash, BigInt(tip.number)],
    verifierOf: (id) => own?.has(id) ? verifier : zeroAddress,
    resumeAt: () => [successor?.resumeAt.id ?? zeroHash, BigInt(successor?.resumeAt.number ?? 0)]
  }
}

const contractAt = (blocks: Blocks, address, successors) => {
  if (address === modelContracts.registry) return [Abi.checkpointRegistryAbi, registryViews(blocks)]
  if (address === vault) return [Abi.rewardVaultAbi, { owed: () => blocks.at(-1).state.vault.debts.owed }]
  if (address === verifier) return [Abi.groth16BatchVerifierAbi, { verifyingKeysHash: () => pad("0x01") }]
  return [Abi.stateUpdateAbi, stateUpdateViews(blocks, address, successors)]
}

const callOne = (blocks: Blocks, successors, to, data) => {
  const [abi, views] = contractAt(blocks, toAddress(to), successors)
  const { args = [], functionName } = decodeFunctionData({ abi, data })
  if (!(functionName in views)) throw new Error(`the model of ${to} lacks the getter ${functionName}`)
  return encodeFunctionResult({ abi, functionName, result: views[functionName](...args) })
}

/**
 * Answers `eth_call` as of the last of these blocks. A call without `to` is viem's multicall.
 *
 * @param successors the state updates that the team has created, by their addresses
 */
export const answerCall = (blocks: Blocks, successors, { data, to }) => {
  if (to) return callOne(blocks, successors, to, data)
  const encoded = `0x${data.slice(deploylessCallViaBytecodeBytecode.length)}` as const
  const [, inner] = decodeAbiParameters(parseAbiParameters("bytes, bytes"), encoded)
  const result = decodeFunctionData({ abi: multicall3Abi, data: inner }).args[0].map(({ callData, target }) => {
    return { success: true, returnData: callOne(blocks, successors, target, callData) }
  })
  return encodeFunctionResult({ abi: multicall3Abi, functionName: "aggregate3", result })
}
