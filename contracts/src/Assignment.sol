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
    /// @dev Zero if blocks are not assigned.
    IProverRegistry internal immutable _assignedAmong;
    /// @inheritdoc IRewardVault
    /// @dev The count at the last update, so that a registration does not reassign the blocks of the next one.
    uint32 public assignees;

    constructor(IProverRegistry provers) {
        _assignedAmong = provers;
    }

    /// @dev Whether a block has an assignee other than its prover.
    function _isSubstitute(address prover, uint64 number) internal returns (bool) {
        if (address(_assignedAmong) == address(0)) return false;
        (address assignee,) = _assignedAmong.proverAt(number, assignees);
        if (assignee == address(0) || assignee == prover) return false;
        emit Substituted(number, assignee, prover);
        return true;
    }

    function _countAssignees() internal {
        if (address(_assignedAmong) != address(0)) assignees = SafeCastLib.toUint32(_assignedAmong.count());
    }
}
