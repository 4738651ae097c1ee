/**
 * Tells from `rollup.json` whether a rollup has the permanent contracts of an earlier release, which take more gas.
 */
import type { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { type CheckpointTerms, earlierVintage, type Vintage } from "../../domain/fees/ForkGas.ts"
import { quorumOf, schemeOf, type ValidatorKey } from "../../domain/QuorumCertificate.ts"

interface FileFields {
  readonly parameters: ProtocolParameters
  /** Absent in the file of a rollup that is still being planned. */
  readonly validators?: ReadonlyArray<{ readonly publicKey: ValidatorKey }> | undefined
}

/** Returns the vintage of a file's rollup. Only one from before 0.13.0 has BLS validators. It counts like 0.12.0. */
export const vintageOf = ({ parameters, validators = [] }: FileFields): Vintage => {
  const hasBls = validators.some(({ publicKey }) => schemeOf(publicKey) === "BLS12-381")
  return hasBls || parameters.market?.vaultRevision !== undefined ? earlierVintage : {}
}

/** Returns what the gas of the rollup's checkpoints depends on. A poster registers one as soon as a quorum has signed. */
export const checkpointTermsOf = (file: FileFields): CheckpointTerms => ({
  ...vintageOf(file),
  signers: file.validators && quorumOf(file.validators.length)
})
