/**
 * Recognises verifiers that inherit `DevelopmentOnly.sol`. That guard is only in the creation code, and not on L1.
 */
import { type Hex, toEventSelector } from "viem"

/** The selector of the guard's error. No optimiser can shorten a hash, so every compiler's output has these bytes. */
const mark = toEventSelector("AnyoneCanForgeProofs()").slice(2)

/** Whether creation code deploys a mock verifier, which accepts forged proofs. */
export const createsMock = (code: Hex): boolean => code.includes(mark)
