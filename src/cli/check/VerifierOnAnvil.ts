/**
 * The verifier of a key folder, on a chain of its own.
 */
import { Effect, type Scope } from "effect"
import { BaseError, createWalletClient, http, publicActions } from "viem"
import { ultraHonkVerifierAbi as verifierAbi } from "../../chains/l1/contracts/abi.ts"
import * as Anvil from "../../devnet/anvil/Anvil.ts"
import { l1Accounts } from "../../devnet/Chain.ts"
import { l1ChainId } from "../../devnet/DevnetConfig.ts"
import type { Address, BlockHash, Bytes32, HexBytes } from "../../domain/Hash.ts"
import type { RangeClaim } from "../../proofs/MergedProofs.ts"
import { Finding, Unchecked } from "./Findings.ts"

/** The arguments of `IProofVerifier.verify`. */
export interface VerifierCall extends Pick<RangeClaim, "from" | "leaves" | "mergers"> {
  readonly submitter: Address
  readonly ancestry: ReadonlyArray<BlockHash>
  readonly proof: HexBytes
}

export interface DeployedVerifier {
  readonly verifyingKeys: Bytes32
  /** Why the contract refuses a call, or undefined. */
  readonly objection: (call: VerifierCall) => Effect.Effect<string | undefined>
}

const explain = (error: unknown): string => error instanceof BaseError ? error.shortMessage.split("\n", 2).join(" ") : String(error)

/** Starts anvil, which ends with the scope, and creates the contract. */
export const verifierOnAnvil = Effect.fnUntraced(function*(
  code: HexBytes
): Effect.fn.Return<DeployedVerifier, Finding | Unchecked, Scope.Scope> {
  const { url } = yield* Effect.mapError(Anvil.start({ port: 0, chainId: l1ChainId }), ({ message }) => new Unchecked({ reason: message }))
  const client = createWalletClient({ account: l1Accounts.sequencer, transport: http(url, { timeout: 60_000 }), pollingInterval: 50 })
    .extend(publicActions)

  const create = async (): Promise<DeployedVerifier> => {
    const hash = await client.sendTransaction({ data: code, chain: null })
    const { contractAddress } = await client.waitForTransactionReceipt({ hash })
    const contract = { address: contractAddress!, abi: verifierAbi } as const
    return {
      verifyingKeys: await client.readContract({ ...contract, functionName: "verifyingKeysHash" }) as Bytes32,
      objection: ({ ancestry, from, leaves, mergers, proof, submitter }) =>
        Effect.promise(() =>
          client.readContract({ ...contract, functionName: "verify", args: [submitter, from, leaves, mergers, ancestry, proof] })
            .then((isValid) => isValid ? undefined : "it returns false", explain)
        )
    }
  }
  return yield* Effect.tryPromise({
    try: create,
    catch: (error) => new Finding({ problem: `it cannot be created on anvil, or has no \`verifyingKeysHash\`: ${explain(error)}`, advice: {} })
  })
})
