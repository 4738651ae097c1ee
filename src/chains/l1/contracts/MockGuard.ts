/**
 * Recognises verifiers that inherit `DevelopmentOnly.sol`. That guard is only in the creation code, and not on L1.
 */
import { type Hex, toEventSelector } from "viem"

/** No optimiser can shorten a hash, so every compiler's output has these bytes. */
const mark = toEventSelector("AnyoneCanForgeProofs()").slice(2)

/** Whether this code creates a mock. */
export const createsMock = (code: Hex): boolean => code.includes(mark)
