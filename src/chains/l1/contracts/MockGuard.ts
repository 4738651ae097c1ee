/**
 * Recognises verifiers that inherit `DevelopmentOnly.sol`. That guard is only in the creation code, and not on L1.
 */
import { type Hex, toEventSelector } from "viem"

/** No optimiser can shorten a hash, so every compiler's output has these bytes. */
const mark = toEventSelector("AnyoneCanForgeProofs()").slice(2)

/** Whether this code creates a mock. */
export const createsMock = (code: Hex): boolean => code.includes(mark)

/** The guard up to version 0.7.0, which allowed only development chains, and left no mark. */
export const earlierGuard: Readonly<Record<string, string>> = {
  "lignum/contracts/src/DevelopmentOnly.sol": `// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

abstract contract DevelopmentOnly {
    error ST3_DevelopmentOnly(uint256 chainId);

    constructor() {
        if (block.chainid != 31337 && block.chainid != 1337) revert ST3_DevelopmentOnly(block.chainid);
    }
}
`
}
