// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

import {Poseidon2} from "./Poseidon2.sol";
import {ICheckpointRegistry} from "./interfaces/ICheckpointRegistry.sol";
import {IStateUpdate} from "./interfaces/IStateUpdate.sol";

/// @notice The header of an L2 block.
/// @param parentHash Hash of the block before.
/// @param number The block's number.
/// @param stateRoot Root of the rollup's state after the block.
/// @param transactionsRoot Root of the tree of the block's transactions.
/// @param inbox The rollup's commitment to the messages from L1 that it has taken in; zero if it takes none.
/// @param proverGasUsed Prover gas of the block's transactions.
/// @param proverPrice Price of prover gas in the block, in wei.
/// @param proverFees What the block's transactions paid for proving, in wei.
/// @param signalMultiplier The L1 signal's multiplier, in millionths.
/// @param timestamp Unix seconds.
// The order is that of the hash; the struct is never stored.
// solhint-disable-next-line gas-struct-packing
struct Header {
    bytes32 parentHash;
    uint64 number;
    bytes32 stateRoot;
    bytes32 transactionsRoot;
    bytes32 inbox;
    uint64 proverGasUsed;
    uint64 proverPrice;
    uint96 proverFees;
    uint64 signalMultiplier;
    uint64 timestamp;
}

/// @title Proven headers (ST-9)
/// @notice Opens the header of a block that has both a proof and a checkpoint. So a bridge reads a state root and an
/// inbox that neither the validators nor a broken verifier can invent alone. It costs the caller some 70,000 gas.
library ProvenHeader {
    /// @notice The block with this header is not the newest checkpoint that some update has reached.
    error ST9_NotProven(bytes32 blockHash);

    /// @notice Reverts unless an update recorded the block with this header as proven and checkpointed. Asks the active
    /// `StateUpdate` contract, so the bridge trusts the governor or the validators, who can replace it (ST-10).
    /// @param header The block's header.
    /// @param registry The rollup's checkpoint registry.
    function requireProven(Header memory header, ICheckpointRegistry registry) internal view {
        requireProvenHash(hash(header), registry);
    }

    /// @notice The check of `requireProven` for a bridge that has its own governance. No successor can deceive that
    /// bridge, but it sees no new blocks after an upgrade until its owner moves it to the successor.
    /// @dev A successor believes its predecessor. So move only to one that is active already, and check that the
    /// registry's `predecessorOf(successor)` is the `StateUpdate` contract that the bridge has trusted.
    /// @param header The block's header.
    /// @param stateUpdate The `StateUpdate` contract that the bridge trusts.
    function requireProven(Header memory header, IStateUpdate stateUpdate) internal view {
        requireProvenHash(hash(header), stateUpdate);
    }

    /// @notice The check of `requireProven` for any kind of header.
    /// @param blockHash The header's hash.
    /// @param registry The rollup's checkpoint registry.
    function requireProvenHash(bytes32 blockHash, ICheckpointRegistry registry) internal view {
        requireProvenHash(blockHash, IStateUpdate(registry.stateUpdate()));
    }

    /// @notice The check of `requireProven` for any kind of header, with a fixed `StateUpdate` contract.
    /// @param blockHash The header's hash.
    /// @param stateUpdate The `StateUpdate` contract that the bridge trusts.
    function requireProvenHash(bytes32 blockHash, IStateUpdate stateUpdate) internal view {
        (bool proven,,) = stateUpdate.boundary(blockHash);
        if (!proven) revert ST9_NotProven(blockHash);
    }

    /// @notice The block's hash.
    /// @param header The block's header.
    /// @return Poseidon2 over nine field elements; the last one has both signal and time.
    function hash(Header memory header) internal pure returns (bytes32) {
        uint256[] memory fields = new uint256[](9);
        fields[0] = uint256(header.parentHash);
        fields[1] = header.number;
        fields[2] = uint256(header.stateRoot);
        fields[3] = uint256(header.transactionsRoot);
        fields[4] = uint256(header.inbox);
        fields[5] = header.proverGasUsed;
        fields[6] = header.proverPrice;
        fields[7] = header.proverFees;
        fields[8] = (uint256(header.signalMultiplier) << 64) + header.timestamp;
        return bytes32(Poseidon2.hash(fields));
    }
}
