// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

/// @notice Reputation of provers: the prover gas that L1 credited to them, decaying over time (FM-3).
interface IReputation {
    /// @notice The half-life of reputation must not be zero.
    error FM3_NoHalfLife();

    /// @notice The reputation and activity of a prover.
    /// @param account Its address.
    /// @return reputation Prover gas credited to it, decayed to now.
    /// @return updates Number of state updates that included its work.
    function reputationOf(address account) external view returns (uint256 reputation, uint256 updates);

    /// @notice Sum of all reputations, rounded up.
    /// @return In prover gas, decayed to now.
    function totalReputation() external view returns (uint256);

    /// @notice Time in which a reputation halves.
    /// @return Seconds.
    function reputationHalfLife() external view returns (uint32);
}
