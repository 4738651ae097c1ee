/**
 * Single transactions of an account on L1, for people and programs that send few. A prover's node sends its own through `prover/roles/outbox/Outbox.ts`.
 */
import { Effect, Schema } from "effect"
import { createPublicClient, createWalletClient, http, type HttpTransport, type LocalAccount, type PublicClient, type WalletClient } from "viem"
import { reasonOf } from "../contracts/DeploymentFailed.ts"

/** A step on L1 failed. Fix the reason, then repeat it. */
export class L1StepFailed extends Schema.TaggedError<L1StepFailed>()("L1StepFailed", {
  step: Schema.String,
  reason: Schema.String
}) {
  override get message() {
    return `${this.step} failed on L1: ${this.reason}`
  }
}

interface AccountClients {
  readonly client: PublicClient<HttpTransport>
  readonly wallet: WalletClient<HttpTransport, undefined, LocalAccount>
  /** Waits until L1 has executed a transaction. */
  readonly mined: (hash: `0x${string}`) => Promise<`0x${string}`>
}

/** Clients for reading, and for sending from an account. */
export const clientsOf = (url: string, account: LocalAccount): AccountClients => {
  const transport = http(url)
  const client = createPublicClient({ transport, cacheTime: 0, pollingInterval: 250 })
  const wallet = createWalletClient({ transport, account })
  const mined = async (hash: `0x${string}`) => {
    const { status } = await client.waitForTransactionReceipt({ hash })
    if (status !== "success") throw new Error(`transaction ${hash} was reverted`)
    return hash
  }
  return { client, wallet, mined }
}

/** Runs a step on L1 and names it in errors. */
export const onL1Step = <A>(step: string, task: () => Promise<A>) =>
  Effect.tryPromise({ try: task, catch: (error) => new L1StepFailed({ step, reason: reasonOf(error) }) })
