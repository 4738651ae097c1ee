/**
 * The transactions that register a chain of checkpoints.
 */
import { Effect } from "effect"
import { encodeFunctionData } from "viem"
import { type CertifiedCheckpoint, encodeCheckpoint } from "../../domain/Checkpoint.ts"
import { signerIndices } from "../../domain/QuorumCertificate.ts"
import { type L1StepFailed, onL1Step } from "../../chains/l1/account/AccountSteps.ts"
import type { Call } from "../../chains/l1/account/Burst.ts"
import { readerOf } from "../../chains/l1/account/Inclusion.ts"
import { type PaidContracts, payerOf } from "../../chains/l1/account/Registration.ts"
import { checkpointRegistryAbi } from "../../chains/l1/contracts/abi.ts"
import type { Chain } from "./CertificateJudge.ts"

/** The registry reads and subtracts the key of each validator that has not signed. That takes about 2,200 gas. */
const absentSignerGas = 4_000n

const callFor = ({ deployment }: PaidContracts, { certificate, checkpoint }: CertifiedCheckpoint): Call => {
  const args = [encodeCheckpoint(checkpoint), certificate.signers, certificate.signature] as const
  const data = encodeFunctionData({ abi: checkpointRegistryAbi, functionName: "register", args })
  return { step: `registering the checkpoint of block ${checkpoint.number}`, transaction: { to: deployment.registry, data } }
}

const signersOf = ({ certificate }: CertifiedCheckpoint): number => signerIndices(certificate.signers).length

/** Fails with L1's reason if L1 would not register a chain's first checkpoint now. */
export const rehearse = (contracts: PaidContracts, [first]: Chain): Effect.Effect<unknown, L1StepFailed> => {
  const { step, transaction } = callFor(contracts, first)
  return onL1Step(step, () => readerOf(payerOf(contracts)).call({ account: contracts.account.address, ...transaction }))
}

/**
 * L1 cannot estimate a registration before the parent is in, and a fixed gas limit would fail when L1 reprices storage.
 * All registrations write the same number of words, so each takes the estimate of the first one.
 */
export const registrationsOf = Effect.fnUntraced(function*(
  contracts: PaidContracts,
  chain: Chain
): Effect.fn.Return<ReadonlyArray<Call>> {
  const { step, transaction } = callFor(contracts, chain[0])
  const request = { ...transaction, account: contracts.account.address, blockTag: "latest" } as const
  const firstGas = yield* Effect.cached(onL1Step(step, () => readerOf(payerOf(contracts)).estimateGas(request)))
  return chain.map((certified) => {
    const moreAbsent = BigInt(Math.max(signersOf(chain[0]) - signersOf(certified), 0))
    const estimate = Effect.map(firstGas, (gas) => gas + moreAbsent * absentSignerGas)
    return { ...callFor(contracts, certified), estimate }
  })
})
