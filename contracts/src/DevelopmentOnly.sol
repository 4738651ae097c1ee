// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

/// @title Base of a verifier that must never guard real money
/// @notice A stand-in verifier accepts proofs that anyone can make. With this base, it deploys only on the chains of
/// anvil, Hardhat and geth's development mode, and on the testnets Sepolia and Hoodi.
abstract contract DevelopmentOnly {
    /// @notice Marks a stand-in's creation. lignum recognises one by this topic in its creation code.
    event AnyoneCanForgeProofs();

    /// @notice This verifier is a stand-in, and the chain is not Sepolia, Hoodi, 31337 or 1337. Deploy a real verifier.
    error ST3_DevelopmentOnly(uint256 chainId);

    constructor() {
        uint256 id = block.chainid;
        if (id != 31337 && id != 1337 && id != 11155111 && id != 560048) revert ST3_DevelopmentOnly(id);
        emit AnyoneCanForgeProofs();
    }
}
