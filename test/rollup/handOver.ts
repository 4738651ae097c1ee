/** A hand-over of a rollup's validators on L1 (CP-3). */
import { Effect } from "effect"
import { type Account, type Chain, concat, type PublicActions, type Transport, type WalletClient } from "viem"
import type { Address } from "../../src/domain/Hash.ts"
import { certifyDigest, provePossession, type ValidatorKeyPair } from "../../src/domain/QuorumCertificate.ts"
import { checkpointRegistryAbi } from "../../src/chains/l1/contracts/abi.ts"

/** Sends the transaction that replaces all validators. L1 has not included it yet if it makes blocks on demand. */
export const handOver = (
  { address, chain, wallet }: {
    readonly address: Address
    readonly chain: Pick<PublicActions, "readContract">
    readonly wallet: WalletClient<Transport, Chain, Account>
  },
  before: ReadonlyArray<ValidatorKeyPair>,
  after: ReadonlyArray<ValidatorKeyPair>
) =>
  Effect.promise(async () => {
    const registry = { address, abi: checkpointRegistryAbi } as const
    const keys = concat(after.map(({ publicKey }) => publicKey))
    const validUntil = 2n ** 64n - 1n
    const digest = await chain.readContract({ ...registry, functionName: "handOverDigest", args: [keys, validUntil] })
    const { signature, signers } = certifyDigest(
      digest,
      new Map(before.map(({ secretKey }, index) => [index, secretKey])),
      "Decision"
    )
    const args = [keys, concat(after.map(provePossession)), validUntil, signers, signature] as const
    return await wallet.writeContract({ ...registry, functionName: "handOver", args })
  })
