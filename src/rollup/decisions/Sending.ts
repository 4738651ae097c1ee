/**
 * The transactions of a decision. A running `post` may use the same account, so no nonce is planned ahead.
 */
import { Effect, FileSystem, Option, type PlatformError, Schema } from "effect"
import { concat, encodeFunctionData, getContractAddress, type Hex, keccak256 } from "viem"
import { L1StepFailed, onL1Step } from "../../chains/l1/account/AccountSteps.ts"
import { offerNext, withAccount } from "../../chains/l1/account/Inclusion.ts"
import { type PaidContracts, payerOf } from "../../chains/l1/account/Registration.ts"
import { checkpointRegistryAbi } from "../../chains/l1/contracts/abi.ts"
import type { QuorumCertificate } from "../../domain/Checkpoint.ts"
import { type Address, Bytes32, toAddress } from "../../domain/Hash.ts"
import { type ConfigurationUnusable, readConfigurationFile, writeJson } from "../../platform/config/ConfigurationFile.ts"
import { callOf, Created, type Proposal } from "./Proposal.ts"
import { clientOf, readRegistry, readStanding } from "./Progress.ts"

export interface Sender extends PaidContracts {
  /** Default: 1. */
  readonly confirmations?: number
}

interface Goal<E, R> {
  readonly step: string
  readonly call: { readonly to?: Address; readonly data: Hex }
  readonly isReached: (blockNumber: bigint) => Effect.Effect<boolean, L1StepFailed>
  readonly beforeOffer?: (nonce: number, blockNumber: bigint) => Effect.Effect<void, E, R>
}

/** Limits the gas that is lost if L1 includes the transaction without its effect. */
const mostNonces = 3

const newestBlock = (sender: Sender, step: string): Effect.Effect<bigint, L1StepFailed> => onL1Step(step, () => clientOf(sender).getBlockNumber())

/** Goal and nonce are of one block. So the transaction replaces one that an interrupted run has left pending. */
const include = Effect.fnUntraced(
  function*<E, R>(sender: Sender, goal: Goal<E, R>): Effect.fn.Return<bigint, E | L1StepFailed, R> {
    const { beforeOffer, call, isReached, step } = goal
    const { address } = sender.account
    for (let used = 0;;) {
      const blockNumber = yield* newestBlock(sender, step)
      if (yield* isReached(blockNumber)) return blockNumber
      if (used === mostNonces) {
        const reason = `${used} transactions were replaced or had no effect. Look at those of ${address}, and run this again`
        return yield* new L1StepFailed({ step, reason })
      }
      const nonce = yield* onL1Step(step, () => clientOf(sender).getTransactionCount({ address, blockNumber }))
      if (beforeOffer !== undefined) yield* beforeOffer(nonce, blockNumber)
      // L1 refuses the call if another account has just made it.
      const overtaken = (error: L1StepFailed): Effect.Effect<boolean, L1StepFailed> =>
        newestBlock(sender, step).pipe(Effect.flatMap(isReached), Effect.filterOrFail((is) => is, () => error))
      if (yield* Effect.catch(offerNext(payerOf(sender), step, { ...call, nonce }), overtaken)) used++
    }
  }
)

/** Sends a transaction unless L1 shows its effect, and waits for the confirmations. Sends it again after a reorganisation. */
export const reach = Effect.fnUntraced(function*<E = never, R = never>(
  sender: Sender,
  goal: Goal<E, R>
): Effect.fn.Return<void, E | L1StepFailed, R> {
  const depth = BigInt((sender.confirmations ?? 1) - 1)
  const included = withAccount(sender, true)(include(sender, goal))
  while (!(yield* goal.isReached((yield* included) - depth))) yield* Effect.sleep("2 seconds")
})

export const sendDecision = (
  sender: Sender,
  proposal: Proposal,
  certificate: QuorumCertificate
): Effect.Effect<void, L1StepFailed> =>
  reach(sender, {
    step: "sending the decision",
    call: { to: sender.deployment.registry, data: callOf(proposal, certificate) },
    isReached: (blockNumber) =>
      readRegistry(sender, blockNumber).pipe(
        Effect.flatMap((registry) => readStanding(sender, registry, proposal)),
        Effect.map(({ is }) => is === "decided")
      )
  })

export const installSuccessor = (sender: Sender, contract: Address): Effect.Effect<void, L1StepFailed> =>
  reach(sender, {
    step: "installing the successor",
    call: {
      to: sender.deployment.registry,
      data: encodeFunctionData({ abi: checkpointRegistryAbi, functionName: "installSuccessor" })
    },
    isReached: (blockNumber) => Effect.map(readRegistry(sender, blockNumber), ({ inOffice }) => inOffice === contract)
  })

const Journal = Schema.Array(Schema.Struct({ ...Created.fields, creation: Bytes32 }))

/**
 * Creates a contract, unless an earlier run has. The journal gets the address before the transaction is signed.
 *
 * @param predecessor a successor becomes active only once, so no contract is used again under another predecessor
 */
export const createOnce = Effect.fnUntraced(function*(
  sender: Sender,
  { journal, predecessor }: { readonly journal: string; readonly predecessor: Address },
  name: string,
  data: Hex
): Effect.fn.Return<
  Created,
  L1StepFailed | ConfigurationUnusable | PlatformError.PlatformError,
  FileSystem.FileSystem
> {
  const [step, creation] = [`deploying ${name}`, keccak256(concat([predecessor, data]))]
  const fs = yield* FileSystem.FileSystem
  let entries = (yield* fs.exists(journal)) ? yield* readConfigurationFile(Journal, journal) : []
  const find = (blockNumber: bigint): Effect.Effect<Option.Option<Created>, L1StepFailed> =>
    Effect.findFirst(
      entries.filter((entry) => entry.creation === creation),
      ({ contract: address }) => onL1Step(step, async () => await clientOf(sender).getCode({ address, blockNumber }) !== undefined)
    )
  let found = Option.none<Created>()
  yield* reach(sender, {
    step,
    call: { data },
    isReached: (blockNumber) => Effect.map(find(blockNumber), (entry) => Option.isSome(found = entry)),
    beforeOffer: (nonce, blockNumber) => {
      const contract = toAddress(getContractAddress({ from: sender.account.address, nonce: BigInt(nonce) }))
      entries = [...entries.filter((entry) => entry.contract !== contract), {
        contract,
        fromBlock: Number(blockNumber),
        creation
      }]
      return writeJson(journal, entries)
    }
  })
  const { contract, fromBlock } = Option.getOrThrow(found)
  yield* Effect.logInfo(`${name} is at ${contract}`)
  return { contract, fromBlock }
})
