/**
 * Tells from `rollup.json` whether a rollup has the permanent contracts of an earlier release, which take more gas.
 */
import type { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { earlierVintage, type Vintage } from "../../domain/fees/ForkGas.ts"
import { schemeOf, type ValidatorKey } from "../../domain/QuorumCertificate.ts"

interface FileFields {
  readonly parameters: ProtocolParameters
  /** Absent in the file of a rollup that is still being planned. */
  readonly validators?: ReadonlyArray<{ readonly publicKey: ValidatorKey }> | undefined
}

/** Returns the vintage of a file's rollup. Only one from before 0.13.0 has BLS validators. It counts like 0.12.0. */
export const vintageOf = ({ validators = [] }: FileFields): Vintage =>
  validators.some(({ publicKey }) => schemeOf(publicKey) === "BLS12-381") ? earlierVintage : {}
