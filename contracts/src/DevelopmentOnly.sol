// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

/// @title Base of a verifier that must never guard real money
/// @notice A stand-in verifier accepts proofs that anyone can make. With this base, it deploys only on the chains of
/// anvil, Hardhat and geth's development mode.
abstract contract DevelopmentOnly {
    /// @notice This verifier is a stand-in, and the chain's id is not 31337 or 1337. Deploy a real verifier.
    error ST3_DevelopmentOnly(uint256 chainId);

    constructor() {
        if (block.chainid != 31337 && block.chainid != 1337) revert ST3_DevelopmentOnly(block.chainid);
    }
}
