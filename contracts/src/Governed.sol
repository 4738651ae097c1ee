// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {ICheckpointRegistry} from "./interfaces/ICheckpointRegistry.sol";

/// @title The optional governor (CP-5)
/// @notice The validators' keys sign every checkpoint, so they are online. A governor, usually a Safe, makes the
/// decisions in their place.
/// @dev A rollup has a governor for ever or never: only a governor names the next one, and the zero address cannot
/// accept. The role moves in two steps, so that a mistyped address cannot lose it.
abstract contract Governed is ICheckpointRegistry {
    /// @inheritdoc ICheckpointRegistry
    address public governor;
    /// @inheritdoc ICheckpointRegistry
    address public pendingGovernor;

    constructor(address governor_) {
        if (governor_ != address(0)) _appoint(governor_);
    }

    /// @inheritdoc ICheckpointRegistry
    function nameGovernor(address next, uint64 validUntil) external {
        _requireUnexpired(validUntil);
        _requireGovernor();
        pendingGovernor = next;
        emit GovernorNamed(next);
    }

    /// @inheritdoc ICheckpointRegistry
    function acceptGovernor() external {
        if (!_isCaller(pendingGovernor)) revert CP5_NotNamed(pendingGovernor);
        delete pendingGovernor;
        _appoint(msg.sender);
    }

    function _requireGovernor() internal view {
        if (!_isCaller(governor)) revert CP5_OnlyGovernor(governor);
    }

    /// @dev Reverts if a decision has expired, so that one that was given up cannot be executed later.
    function _requireUnexpired(uint64 validUntil) internal view {
        if (block.timestamp > validUntil) revert CP3_DecisionExpired(validUntil);
    }

    /// @dev Whether the caller is this account. A simulated call without a sender comes from the zero address, which
    /// must not pass for a missing governor.
    function _isCaller(address account) internal view returns (bool) {
        return msg.sender == account && account != address(0);
    }

    function _appoint(address next) private {
        emit GovernorChanged(governor, next);
        governor = next;
    }
}
