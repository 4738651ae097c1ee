/**
 * The viem clients through which the `L1` service sends its requests, and the conversion of their errors.
 */
import { Effect, Schema, SchemaIssue } from "effect"
import { BaseError, createPublicClient, defineChain, type PublicClient, type Transport } from "viem"
import type { Address } from "../../../domain/Hash.ts"
import { L1Unavailable, type ProofSystems } from "../L1.ts"
import { isTooLarge, lacksHistory, isTransientError, reasonOf } from "../Providers.ts"
import { transienceOf } from "../../../platform/errors/Transient.ts"

/** The rollup's contracts. */
export interface Contracts {
  readonly registry: Address
  /** The `StateUpdate` contract that the rollup was deployed with. Successors are found through the registry. */
  readonly stateUpdate: Address
  readonly vault: Address
  readonly provers: Address
  readonly feeSignal: Address
  readonly proofSystems: ProofSystems
}

export interface Clients {
  /** Asks one provider. */
  readonly client: PublicClient
  /** For requests about money. Compares the answers of all providers if there are several. */
  readonly crossChecked: PublicClient
  /** For the follower. Never answers from memory. */
  readonly follower: PublicClient
  /** Compares balances, nonces, receipts and calls as of a numbered block. Asks one provider for the rest. */
  readonly reader: PublicClient
  /** Each provider alone, if there are several. */
  readonly each: ReadonlyArray<PublicClient>
}

/** Creates a viem public client for each transport, with caching and CCIP reads turned off. */
export const makeClients = (
  chainId: number,
  transports: Readonly<Record<"any" | "all" | "poll" | "byRequest", Transport>> & {
    readonly each?: ReadonlyArray<Transport>
  }
): Clients => {
  const chain = defineChain({
    id: chainId,
    name: `L1 ${chainId}`,
    nativeCurrency: { name: "Ether", symbol: "ETH", decimals: 18 },
    rpcUrls: { default: { http: [] } }
  })
  const clientOf = (transport: Transport): PublicClient => {
    // By default, viem fetches any URL in a contract's revert (EIP-3668), and lignum's checks call untrusted code.
    return createPublicClient({ chain, transport, cacheTime: 0, ccipRead: false }) as PublicClient
  }
  const { all, any, byRequest, each = [], poll } = transports
  return {
    client: clientOf(any),
    crossChecked: clientOf(all),
    follower: clientOf(poll),
    reader: clientOf(byRequest),
    each: each.map(clientOf)
  }
}

/**
 * Returns a short text for a failed request: the provider's reason, the schema that its answer violates, or the error
 * itself.
 */
const shortReason = (error: unknown): string => {
  if (error instanceof BaseError) return reasonOf(error)
  const issue = error instanceof Error ? error.cause : undefined
  return SchemaIssue.isIssue(issue)
    ? `its answer is invalid: ${new Schema.SchemaError(issue).message}`
    : String(error)
}

/** A provider gave logs that cannot be true. */
export class LogsUnusable extends Error {}

/** Converts what viem throws to `L1Unavailable`. */
export const unavailable = (operation: string) => (error: unknown): L1Unavailable => {
  if (error instanceof LogsUnusable) return new L1Unavailable({ operation, reason: error.message, logsUnusable: true })
  const causes = { historyMissing: lacksHistory(error), tooLarge: isTooLarge(error), mayPass: isTransientError(error) }
  return new L1Unavailable({ operation, reason: shortReason(error), ...causes, ...transienceOf(error) })
}

/** Runs a viem request, and fails with `L1Unavailable` if it throws. */
export const ask = <A>(operation: string, request: () => Promise<A>): Effect.Effect<A, L1Unavailable> =>
  Effect.tryPromise({ try: request, catch: unavailable(operation) })

/** Like {@link ask}, but returns undefined if viem throws an error of one of the `absent` classes. */
export const askOptional = <A>(
  operation: string,
  request: () => Promise<A>,
  ...absent: ReadonlyArray<new(...args: Array<never>) => Error>
): Effect.Effect<A | undefined, L1Unavailable> =>
  ask(operation, () =>
    request().catch((error: unknown) => {
      if (absent.some((each) => error instanceof each)) return undefined
      throw error
    }))

// Schemas of the provider's answers. viem does not validate numbers: they may be negative, too large or missing.
export const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0))
export const Amount = Schema.BigInt.check(Schema.isGreaterThanOrEqualToBigInt(0n))

/** Converts a provider's number to a JavaScript number. A missing one becomes NaN, which every schema refuses. */
export const toNumber = (value: bigint | null | undefined): number => {
  return typeof value === "bigint" ? Number(value) : Number.NaN
}
