/**
 * Sends the transactions of a decision. A running `post` may use the same account, so no nonce is planned ahead.
 */
import { Effect, type FileSystem, Option, type PlatformError } from "effect"
import { concat, getContractAddress, type Hex, keccak256, type PublicClient } from "viem"
import type { Transaction } from "../../chains/l1/account/L1Account.ts"
import type { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import { type PaidContracts, payerOf } from "../../chains/l1/account/Registration.ts"
import { type L1Client, readL1 } from "../../chains/l1/L1Client.ts"
import { sendFrom } from "../../chains/l1/account/Payer.ts"
import type { QuorumCertificate } from "../../domain/Checkpoint.ts"
import { type Address, toAddress } from "../../domain/Hash.ts"
import { type ConfigurationUnusable, writeJson } from "../../platform/config/ConfigurationFile.ts"
import { installCall } from "../posting/DueCalls.ts"
import { readJournal } from "./Journal.ts"
import { callOf, type Created, type Proposal } from "./Proposal.ts"
import { readRegistry, readProgress } from "./DecisionProgress.ts"

export type Sender = PaidContracts

interface Step {
  readonly step: string
  readonly call: Transaction
  readonly isDone: (block: bigint) => Effect.Effect<boolean, L1StepFailed, L1Client>
}

/**
 * Turns a step into a goal for the sender. The limit on nonces bounds the gas that is lost if L1 includes the
 * transaction without its effect.
 */
const goalOf = ({ call, isDone, step }: Step) => ({
  step,
  nonces: 3,
  missing: (block: bigint) => Effect.map(isDone(block), (done) => done ? undefined : call)
})

/**
 * Sends a step's transaction until `isDone` holds on L1, with at most three nonces. Sends nothing if it holds already.
 */
export const sendUnlessDone = (sender: Sender, step: Step): Effect.Effect<void, L1StepFailed> =>
  sendFrom(payerOf(sender), goalOf(step))

/** Sends a proposal with its quorum certificate to the registry, unless L1 has the decision already. */
export const sendDecision = (
  sender: Sender,
  proposal: Proposal,
  certificate: QuorumCertificate
): Effect.Effect<void, L1StepFailed> =>
  sendUnlessDone(sender, {
    step: "sending the decision",
    call: { to: sender.deployment.registry, data: callOf(proposal, certificate) },
    isDone: (blockNumber) =>
      readRegistry(sender, blockNumber).pipe(
        Effect.flatMap((registry) => readProgress(registry, proposal)),
        Effect.map(({ is }) => is === "decided")
      )
  })

export const installSuccessor = (sender: Sender, contract: Address): Effect.Effect<void, L1StepFailed> =>
  sendUnlessDone(sender, {
    step: "installing the successor",
    call: installCall(sender.deployment.registry),
    isDone: (blockNumber) => Effect.map(readRegistry(sender, blockNumber), ({ inOffice }) => inOffice === contract)
  })

/** Which contracts of earlier runs are used again. */
export interface Reuse {
  readonly journal: string
  /** A successor becomes active only once, so no contract is used again under another predecessor. */
  readonly predecessor: Address
  readonly isIntact?: ((client: PublicClient, contract: Address) => Promise<boolean>) | undefined
}

/**
 * Creates a contract, unless an earlier run has. The journal gets the address before the transaction is signed.
 */
export const createOnce = Effect.fnUntraced(function*(
  sender: Sender,
  { isIntact = async () => true, journal, predecessor }: Reuse,
  name: string,
  data: Hex
): Effect.fn.Return<
  Created,
  L1StepFailed | ConfigurationUnusable | PlatformError.PlatformError,
  FileSystem.FileSystem
> {
  const step = `deploying ${name}`
  const creation = keccak256(concat([predecessor, data]))
  let entries = yield* readJournal(journal)
  const find = (blockNumber: bigint): Effect.Effect<Option.Option<Created>, L1StepFailed, L1Client> =>
    Effect.findFirst(
      entries.filter((entry) => entry.creation === creation),
      ({ contract: address }) => readL1(step, async (client) => {
        return await client.getCode({ address, blockNumber }) !== undefined && await isIntact(client, address)
      })
    )
  let found = Option.none<Created>()
  const isDone: Step["isDone"] = (block) =>
    Effect.map(find(block), (entry) => {
      if (Option.isSome(entry)) found = entry
      return Option.isSome(entry)
    })
  yield* sendFrom<PlatformError.PlatformError, FileSystem.FileSystem | L1Client>(payerOf(sender), {
    ...goalOf({ step, call: { data }, isDone }),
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
