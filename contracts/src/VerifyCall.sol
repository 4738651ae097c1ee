// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {LEAF_BYTES, addressBytes, leafBytes} from "./LeafBytes.sol";
import {IProofVerifier} from "./interfaces/IProofVerifier.sol";
import {IStateUpdate} from "./interfaces/IStateUpdate.sol";

/// @notice Encodes the call of `IProofVerifier.verify` for an update (ST-3).
/// @dev It builds the same bytes as `abi.encodeCall`, which would check and copy each field of each leaf. So a field
/// with bits beyond its type is not refused here. `StateUpdate` checks each leaf and merger that is paid.
/// @param update The update.
/// @param path The hashes from END to the checkpoint's block.
/// @return The call.
function verifyCall(IStateUpdate.Update calldata update, bytes32[] memory path) pure returns (bytes memory) {
    bytes memory tail = bytes.concat(abi.encodePacked(path.length, path), encodeBytes(update.proof));
    bytes calldata leaves = leafBytes(update.leaves);
    bytes calldata mergers = addressBytes(update.mergers);
    bytes memory head;
    // Calldata cannot hold 2^128 bytes.
    unchecked {
        // The leaves follow the six arguments, and each list begins with a word for its length.
        uint256 leavesAt = 6 * 32;
        uint256 mergersAt = leavesAt + 32 + leaves.length;
        uint256 pathAt = mergersAt + 32 + mergers.length;
        uint256 proofAt = pathAt + 32 + 32 * path.length;
        head = abi.encodeWithSelector(
            IProofVerifier.verify.selector, update.submitter, update.from, leavesAt, mergersAt, pathAt, proofAt
        );
    }
    return abi.encodePacked(head, leaves.length / LEAF_BYTES, leaves, mergers.length / 32, mergers, tail);
}

/// @dev The ABI encoding of bytes: their length, and the bytes with zeros up to a whole word.
function encodeBytes(bytes calldata data) pure returns (bytes memory) {
    return abi.encodePacked(data.length, data, new bytes((32 - data.length % 32) % 32));
}
