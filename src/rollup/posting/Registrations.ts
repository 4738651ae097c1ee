/**
 * The transactions that register a chain of checkpoints.
 */
import { Effect } from "effect"
import { encodeFunctionData } from "viem"
import { type CertifiedCheckpoint, encodeCheckpoint } from "../../domain/Checkpoint.ts"
import type { Address } from "../../domain/Hash.ts"
import { signerIndices } from "../../domain/QuorumCertificate.ts"
import { type L1StepFailed, named } from "../../chains/l1/account/AccountSteps.ts"
import { checkpointRegistryAbi } from "../../chains/l1/contracts/abi.ts"
import { L1Account } from "../../chains/l1/account/L1Account.ts"
import type { TxCandidate } from "../../chains/l1/account/Bidding.ts"
import type { Chain } from "./CertificateJudge.ts"
import { ledgerUnit } from "../../platform/telemetry/Speaker.ts"
import type { Unit } from "../../domain/BatchWords.ts"

/** The registry reads and subtracts the key of each validator that has not signed. That takes about 2,200 gas. */
const absentSignerGas = 4_000n

const callFor = (registry: Address, { certificate, checkpoint }: CertifiedCheckpoint, unit: Unit): TxCandidate => {
  const args = [encodeCheckpoint(checkpoint), certificate.signers, certificate.signature] as const
  const data = encodeFunctionData({ abi: checkpointRegistryAbi, functionName: "register", args })
  const step = `registering the checkpoint of ${unit.one} ${checkpoint.number}`
  return { step, transaction: { to: registry, data } }
}

const signersOf = ({ certificate }: CertifiedCheckpoint): number => signerIndices(certificate.signers).length

/** The gas of a chain's first registration. Fails with L1's reason if L1 would refuse that now. */
export const rehearse = (registry: Address, [first]: Chain): Effect.Effect<bigint, L1StepFailed, L1Account> => {
  return Effect.flatMap(ledgerUnit, (unit) => {
    const { step, transaction } = callFor(registry, first, unit)
    return named(step, L1Account.use((account) => account.estimateGas(transaction)))
  })
}

/**
 * L1 cannot estimate a registration before the parent is in, and a fixed gas limit would fail when L1 reprices storage.
 * All registrations write the same number of words, so each takes the estimate of the first one.
 */
export const registrationsOf = Effect.fnUntraced(function*(
  registry: Address,
  chain: Chain
): Effect.fn.Return<ReadonlyArray<TxCandidate>, never, L1Account> {
  const firstGas = yield* Effect.cached(Effect.provideService(rehearse(registry, chain), L1Account, yield* L1Account))
  const unit = yield* ledgerUnit
  return chain.map((certified) => {
    const moreAbsent = BigInt(Math.max(signersOf(chain[0]) - signersOf(certified), 0))
    const estimate = Effect.map(firstGas, (gas) => gas + moreAbsent * absentSignerGas)
    return { ...callFor(registry, certified, unit), estimate }
  })
})
