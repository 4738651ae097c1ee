// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {SafeCastLib} from "solady/utils/SafeCastLib.sol";
import {Balances} from "./Balances.sol";
import {IProverRegistry} from "./interfaces/IProverRegistry.sol";
import {IRewardVault} from "./interfaces/IRewardVault.sol";

/// @title Assigned blocks (RW-13)
/// @notice Blocks go round the registered provers. Any account may prove any block, but only the assignee's proof earns
/// the block's prover fees. So replacing a rival's proof with one's own does not pay.
abstract contract Assignment is Balances {
    /// @dev The registry of the provers to which blocks are assigned. Zero if blocks are not assigned.
    IProverRegistry internal immutable _assignedAmong;
    /// @inheritdoc IRewardVault
    /// @dev The count at the last update, so that a registration does not reassign the blocks of the next one.
    uint32 public assignees;

    constructor(IProverRegistry provers) {
        _assignedAmong = provers;
    }

    /// @dev Returns the assignee of each block of an update, or an empty list. Counts the assignees for the next
    /// update.
    function _assign(uint64 firstNumber, uint256 blocks) internal returns (address[] memory assigned) {
        if (address(_assignedAmong) == address(0)) return assigned;
        uint64 registered;
        (assigned, registered) = _assignedAmong.proversFrom(firstNumber, blocks, assignees);
        assignees = SafeCastLib.toUint32(registered);
    }
}
