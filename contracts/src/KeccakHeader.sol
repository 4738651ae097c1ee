// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

import {Header, ProvenHeader} from "./ProvenHeader.sol";
import {ICheckpointRegistry} from "./interfaces/ICheckpointRegistry.sol";
import {IStateUpdate} from "./interfaces/IStateUpdate.sol";

/// @title Proven keccak headers (ST-9)
/// @notice `ProvenHeader` for a rollup whose headers have `"hashing": "keccak256"`. Their three roots may use all 256
/// bits, so a bridge reads an EVM chain's own state root.
library KeccakHeader {
    /// @notice Reverts unless the block with this header is proven, by the rule of `ProvenHeader`.
    /// @param header The block's header.
    /// @param registry The rollup's checkpoint registry.
    function requireProven(Header memory header, ICheckpointRegistry registry) internal view {
        ProvenHeader.requireProvenHash(hash(header), registry);
    }

    /// @notice The same check with a fixed `StateUpdate` contract, for a bridge that has its own governance.
    /// @param header The block's header.
    /// @param stateUpdate The `StateUpdate` contract that the bridge trusts.
    function requireProven(Header memory header, IStateUpdate stateUpdate) internal view {
        ProvenHeader.requireProvenHash(hash(header), stateUpdate);
    }

    /// @notice The block's hash.
    /// @param header The block's header.
    /// @return blockHash keccak256 over the ten fields as ABI words. The top three bits are cleared, because the
    /// registry takes only block hashes below the order of the BN254 scalar field.
    function hash(Header memory header) internal pure returns (bytes32 blockHash) {
        // In memory, the struct is its own ABI encoding, so it needs no copy.
        assembly ("memory-safe") {
            blockHash := and(keccak256(header, 320), shr(3, not(0)))
        }
    }
}
