// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {Checkpoint, Leaf} from "./Types.sol";
import {Verifiers} from "./Verifiers.sol";
import {IStateUpdate} from "./interfaces/IStateUpdate.sol";

/// @title The proven blocks that L1 remembers (ST-1, ST-9)
/// @notice An update may start at one of them, and a bridge may open those that are checkpointed.
abstract contract Boundaries is Verifiers {
    /// @dev A block's status on L1. A checkpointed block has both a proof and a certificate, so bridges may open it
    /// (ST-9).
    enum Standing {
        Unknown,
        Accepted,
        Checkpointed
    }

    /// @dev One word for an update's last block, and one for the newest checkpoint that it passes. `number` shows,
    /// without verifying anything, that a proof is entirely before the tip. `claim` commits to the transition that a
    /// redundant proof must match (RW-4), and is zero if none is accepted. Forging it needs a collision after 2^92
    /// hashes, and gains at most the redundancy reserve.
    struct Boundary {
        Standing standing;
        uint64 number;
        uint184 claim;
    }

    mapping(bytes32 blockHash => Boundary) internal _boundaries;
    /// @dev The `StateUpdate` contract that is asked about the blocks before this one's activation (ST-10). Zero for
    /// the first contract, and after a recovery, which disowns those blocks (ST-11). Asking it costs updates no gas,
    /// and needs no getter that deployed contracts lack. It opens no further block, because the vault rejects its
    /// updates.
    IStateUpdate internal _predecessor;

    /// @inheritdoc IStateUpdate
    function boundary(bytes32 blockHash) external view returns (bool proven, uint64 number, uint184 claim) {
        Boundary memory known = _boundaries[blockHash];
        if (known.standing == Standing.Checkpointed) return (true, known.number, known.claim);
        if (address(_predecessor) != address(0)) (proven, number,) = _predecessor.boundary(blockHash);
        return (proven, proven ? number : known.number, known.claim);
    }

    /// @dev ST-9: takes over a predecessor's open blocks, unless it has no revision. Such a `StateUpdate` contract
    /// calls every update's end proven.
    function _inheritFrom(IStateUpdate predecessor) internal {
        try predecessor.revision() {
            _predecessor = predecessor;
        } catch {} // solhint-disable-line no-empty-blocks
    }

    /// @dev ST-9: records an update's last block, unless L1 knows it. Only a broken verifier can end an update at a
    /// known block. Overwriting that block's word would close it to bridges, and end its redundancy turn.
    function _markAccepted(bytes32 blockHash, uint64 number, uint184 claim) internal {
        if (_boundaries[blockHash].standing != Standing.Unknown) return;
        _boundaries[blockHash] = Boundary({standing: Standing.Accepted, number: number, claim: claim});
    }

    /// @dev Opens the block of the newest checkpoint among the new blocks to bridges. Reverts unless that checkpoint
    /// has the hash that was proven at its number (ST-2, ST-9). No revert takes the checkpoint back, because it is not
    /// beyond the tip.
    function _markCheckpointed(Checkpoint[] calldata passed, Leaf[] calldata leaves, uint64 fromNumber) internal {
        uint256 count = passed.length;
        if (passed[count - 1].number > fromNumber + leaves.length) --count;
        if (count == 0 || passed[count - 1].number <= fromNumber) return;
        Checkpoint calldata newest = passed[count - 1];
        bytes32 given = leaves[newest.number - fromNumber - 1].blockHash;
        if (given != newest.blockHash) revert ST2_NotThroughCheckpoint(given, newest.blockHash);
        Boundary storage known = _boundaries[given];
        (known.standing, known.number) = (Standing.Checkpointed, newest.number);
    }
}
