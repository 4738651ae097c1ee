/**
 * Replays all transactions of a devnet's contracts through their model, and compares every event and the last balances.
 */
import { type Effect, Result } from "effect"
import { decodeEventLog, type Hex, type Log, parseEventLogs, type PublicClient } from "viem"
import type { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { type Event, observe, start, type State, step } from "../../domain/contracts/Settlement.ts"
import { type Address, toAddress } from "../../domain/Hash.ts"
import type { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import type { RollupContracts } from "../../chains/l1/account/Registration.ts"
import {
  checkpointRegistryAbi,
  feeSignalAbi,
  proverRegistryAbi,
  rewardVaultAbi,
  stateUpdateAbi
} from "../../chains/l1/contracts/abi.ts"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { readL1, withL1Client } from "../../chains/l1/L1Client.ts"
import { emitted, written } from "./EventText.ts"
import { checkpointOf, decodersOf } from "./RecordedCall.ts"

/** How much was compared, and where contracts and model differ. The first transaction that differs ends the replay. */
export interface Replayed {
  readonly transactions: number
  readonly events: number
  readonly balances: number
  readonly differences: ReadonlyArray<string>
}

/** A transaction as L1 executed it. */
interface Executed {
  readonly hash: Hex
  readonly event: Event | undefined
  readonly isReverted: boolean
  readonly logs: ReadonlyArray<Log>
}

/** The creation of a contract. */
interface Created {
  readonly at: bigint
  readonly logs: Array<Log>
}

interface History {
  readonly created: ReadonlyMap<Address, Created>
  readonly calls: ReadonlyArray<Executed>
}

const abi = [...checkpointRegistryAbi, ...stateUpdateAbi, ...proverRegistryAbi, ...rewardVaultAbi, ...feeSignalAbi]

const readHistory = async (client: PublicClient, deployment: Deployment, last: bigint): Promise<History> => {
  const decoders = decodersOf(deployment)
  const created = new Map<Address, Created>()
  const calls: Array<Executed> = []
  for (let blockNumber = BigInt(deployment.block); blockNumber <= last; blockNumber++) {
    const { baseFeePerGas, timestamp: at, transactions } = await client.getBlock({
      blockNumber,
      includeTransactions: true
    })
    for (const { from, hash, input: data, to, value } of transactions) {
      const { contractAddress, logs, status } = await client.getTransactionReceipt({ hash })
      if (to === null) created.set(toAddress(contractAddress!), { at, logs })
      const decode = to === null ? undefined : decoders.get(toAddress(to))
      if (decode === undefined) continue
      const event = decode({ sender: toAddress(from), data, value, at, baseFee: baseFeePerGas ?? 0n })
      calls.push({ hash, event, isReverted: status === "reverted", logs })
    }
  }
  return { created, calls }
}

/** The model's state after the constructors. */
const deployedState = (deployment: Deployment, parameters: ProtocolParameters, { created }: History): State => {
  const { at: registryAt, logs } = created.get(deployment.registry)!
  const [root] = parseEventLogs({ abi: checkpointRegistryAbi, eventName: "CheckpointRegistered", logs })
  const [set] = parseEventLogs({ abi: checkpointRegistryAbi, eventName: "ValidatorSetChanged", logs })
  const systems = Object.entries(deployment.proofSystems)
  return start({
    parameters,
    genesis: checkpointOf(root!.args),
    validators: Number(set!.args.validators),
    systems: new Map(systems.map(([name, { id }]) => [id, { bindsMergers: name === "ultrahonk" }])),
    stateUpdate: deployment.stateUpdate,
    registryAt,
    stateUpdateAt: created.get(deployment.stateUpdate)!.at
  })
}

const textOf = ({ data, topics }: Log): string => {
  const { args, eventName } = decodeEventLog({ abi, data, topics })
  return `${eventName} ${written(args)}`
}

/** The model's state after a transaction, or how it differs from L1. */
const replayOne = (state: State, { event, isReverted, logs }: Executed): Result.Result<State, string> => {
  if (event === undefined) return Result.fail("the replay does not know its function")
  const stepped = step(state, event)
  if (Result.isFailure(stepped)) {
    return isReverted ? Result.succeed(state) : Result.fail(`the model refuses it with ${stepped.failure.error}`)
  }
  if (isReverted) return Result.fail("L1 reverted it, and the model accepts it")
  const onL1 = logs.map(textOf)
  const inModel = stepped.success.effects.map(emitted)
  for (let index = 0; index < Math.max(onL1.length, inModel.length); index++) {
    if (onL1[index] === inModel[index]) continue
    return Result.fail(
      `event ${index} is ${onL1[index] ?? "missing"} on L1, and ${inModel[index] ?? "missing"} in the model`
    )
  }
  return Result.succeed(stepped.success.state)
}

type Balance = readonly [name: string, onL1: bigint, inModel: bigint]

const vaultBalances = ["unallocated", "owed", "redundancyReserve", "protocolReserve", "settlementFund"] as const

const readBalances = async (
  client: PublicClient,
  deployment: Deployment,
  state: State,
  { number: blockNumber, timestamp }: { readonly number: bigint; readonly timestamp: bigint }
): Promise<ReadonlyArray<Balance>> => {
  const observed = observe(state, timestamp, [...state.vault.accounts.keys()])
  const vault = { address: deployment.vault, abi: rewardVaultAbi, blockNumber } as const
  const bonds = state.parameters.bond * BigInt(state.provers.order.length + state.provers.leaving.size)
  const balances: Array<Balance> = [
    ["the vault's ether", await client.getBalance({ address: deployment.vault, blockNumber }), observed.balance],
    ["the bonds", await client.getBalance({ address: deployment.provers, blockNumber }), bonds]
  ]
  for (const name of vaultBalances)
    balances.push([name, await client.readContract({ ...vault, functionName: name }), observed[name]])
  for (const { account, credit } of observed.accounts) {
    const onL1 = await client.readContract({ ...vault, functionName: "creditOf", args: [account] })
    balances.push([`the credit of ${account}`, onL1, credit])
  }
  return balances
}

/** Replays a chain up to its newest block. It must still have the blocks of the deployment. */
export const replayChain = (
  { deployment, url }: RollupContracts,
  parameters: ProtocolParameters
): Effect.Effect<Replayed, L1StepFailed> =>
  readL1("replaying the chain", async (client) => {
    const last = await client.getBlock()
    const history = await readHistory(client, deployment, last.number)
    let state = deployedState(deployment, parameters, history)
    const compared = { transactions: 0, events: 0, balances: 0 }
    for (const call of history.calls) {
      const next = replayOne(state, call)
      if (Result.isFailure(next)) return { ...compared, differences: [`transaction ${call.hash}: ${next.failure}`] }
      state = next.success
      compared.transactions++
      compared.events += call.logs.length
    }
    const balances = await readBalances(client, deployment, state, last)
    const differences = balances
      .filter(([, onL1, inModel]) => onL1 !== inModel)
      .map(([name, onL1, inModel]) => `${name} is ${onL1} wei on L1, and ${inModel} wei in the model`)
    return { ...compared, balances: balances.length, differences }
  }).pipe((replaying) => withL1Client(replaying, { deployment, url }))
