/**
 * The transactions that register a chain of checkpoints.
 */
import { Effect } from "effect"
import { encodeFunctionData } from "viem"
import { type CertifiedCheckpoint, encodeCheckpoint } from "../../domain/Checkpoint.ts"
import type { Address } from "../../domain/Hash.ts"
import { signerIndices } from "../../domain/QuorumCertificate.ts"
import { type L1StepFailed, withStepName } from "../../chains/l1/account/AccountSteps.ts"
import { checkpointRegistryAbi } from "../../chains/l1/contracts/abi.ts"
import { L1Account } from "../../chains/l1/account/L1Account.ts"
import type { TxCandidate } from "../../chains/l1/account/Bidding.ts"
import type { Chain } from "./CertificateJudge.ts"
import { currentBlockNoun } from "../../platform/telemetry/Speaker.ts"
import type { Unit } from "../../domain/BatchWords.ts"

/**
 * The most gas by which one signer changes a registration, with room for a dearer `ecrecover`. A signature of secp256k1
 * adds about 5,500. With BLS, it is an absent signer that adds about 2,200.
 */
const signerGas = 10_000n

/** Returns the transaction that registers a certified checkpoint, with its step name for logs. */
const callFor = (registry: Address, { certificate, checkpoint }: CertifiedCheckpoint, unit: Unit): TxCandidate => {
  const args = [encodeCheckpoint(checkpoint), certificate.signers, certificate.signature] as const
  const data = encodeFunctionData({ abi: checkpointRegistryAbi, functionName: "register", args })
  const step = `registering the checkpoint of ${unit.one} ${checkpoint.number}`
  return { step, transaction: { to: registry, data } }
}

/** Counts the validators that have signed a checkpoint's certificate. */
const signersOf = ({ certificate }: CertifiedCheckpoint): number => signerIndices(certificate.signers).length

/**
 * Estimates the gas of a chain's first registration. Fails with the revert reason if the registry would reject it now.
 */
export const estimateFirstRegistration = (
  registry: Address,
  [first]: Chain
): Effect.Effect<bigint, L1StepFailed, L1Account> => {
  return Effect.flatMap(currentBlockNoun, (unit) => {
    const { step, transaction } = callFor(registry, first, unit)
    return withStepName(step, L1Account.use((account) => account.estimateGas(transaction)))
  })
}

/**
 * Returns the transactions that register a chain. Each gets the gas estimate of the first one, plus `signerGas` for
 * each signer that it has more or fewer.
 *
 * A registration cannot be estimated before its parent is included, and a fixed gas limit would fail when L1 reprices
 * storage. All write the same number of storage slots.
 */
export const registrationsOf = Effect.fnUntraced(function*(
  registry: Address,
  chain: Chain
): Effect.fn.Return<ReadonlyArray<TxCandidate>, never, L1Account> {
  const firstGas = yield* Effect.cached(
    Effect.provideService(estimateFirstRegistration(registry, chain), L1Account, yield* L1Account)
  )
  const unit = yield* currentBlockNoun
  return chain.map((certified) => {
    const difference = BigInt(Math.abs(signersOf(chain[0]) - signersOf(certified)))
    const estimate = Effect.map(firstGas, (gas) => gas + difference * signerGas)
    return { ...callFor(registry, certified, unit), estimate }
  })
})
