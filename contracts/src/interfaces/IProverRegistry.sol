// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

/// @notice The provers that take part in turns (ST-6), each behind a bond.
interface IProverRegistry {
    /// @notice A prover joined the order of turns, at its end.
    /// @param prover Its address, as leaves name it.
    /// @param position Its position in the order, from zero.
    event ProverRegistered(address indexed prover, uint256 position);
    /// @notice A prover left the order of turns. The last one in the order took its place.
    /// @param prover Its address.
    /// @param moved The prover that took its place; zero if it was the last one.
    /// @param unlocksAt L1 time from which its bond can be withdrawn.
    event ProverLeft(address indexed prover, address indexed moved, uint64 unlocksAt);
    /// @notice A prover that left got its bond back.
    /// @param prover Its address.
    /// @param amount Wei.
    event BondReturned(address indexed prover, uint256 amount);

    /// @notice The bond must not be zero. Otherwise one prover could take every turn under many names.
    error ST6_NoBond();
    /// @notice The leave delay must be at least one turn. Otherwise one bond could serve several names within a turn.
    error ST6_LeaveDelayBelowTurn(uint256 leaveDelay, uint256 turnLength);
    /// @notice The value must be exactly the bond.
    error ST6_BondMismatch(uint256 given, uint256 bond);
    /// @notice The prover is already registered.
    error ST6_AlreadyRegistered(address prover);
    /// @notice The prover is not registered.
    error ST6_NotRegistered(address prover);
    /// @notice The prover has left, but its bond has not been withdrawn yet. Withdraw it after `unlocksAt`, then
    /// register again.
    error ST6_StillLeaving(address prover, uint64 unlocksAt);
    /// @notice The prover has no bond to withdraw: it has not left, or was already paid.
    error ST6_NothingToWithdraw(address prover);
    /// @notice The bond can be withdrawn from `unlocksAt` on.
    error ST6_BondLocked(uint64 unlocksAt);
    /// @notice The prover's account refused the payment, and the bond stays here. Make it able to receive ether, then
    /// withdraw again.
    error ST6_PaymentRefused(address prover);

    /// @notice Joins the order of turns with the bond as value. The caller is the prover.
    function register() external payable;

    /// @notice Leaves the order of turns at once. The bond can be withdrawn after `leaveDelay`. The caller is the
    /// prover.
    function deregister() external;

    /// @notice Returns the bond of a prover that left. Anyone may trigger it; the money goes to the prover itself.
    /// @param prover The prover that left.
    function withdraw(address prover) external;

    /// @notice Number of registered provers.
    /// @return Their number.
    function count() external view returns (uint256);

    /// @notice The prover at a position in the order.
    /// @param position Any number; the order wraps around.
    /// @param among Number of positions to wrap around after, so that later registrations are excluded. Positions that
    /// no longer exist wrap around again among the remaining ones.
    /// @return prover The prover; zero if `among` is zero or no prover is registered.
    /// @return since L1 time in seconds since which this answer has been the same; zero without a prover.
    function proverAt(uint256 position, uint256 among) external view returns (address prover, uint40 since);

    /// @notice The provers at consecutive positions, each as `proverAt` gives it.
    /// @param first The first position.
    /// @param length The number of positions.
    /// @param among As for `proverAt`.
    /// @return provers Empty if `among` is zero or no prover is registered.
    /// @return all The number of registered provers.
    function proversFrom(uint64 first, uint256 length, uint256 among)
        external
        view
        returns (address[] memory provers, uint64 all);

    /// @notice Whether a prover takes part in turns.
    /// @param prover Its address.
    /// @return True from registration until it leaves.
    function isRegistered(address prover) external view returns (bool);

    /// @notice When the bond of a prover that left can be withdrawn.
    /// @param prover Its address.
    /// @return L1 time in seconds; zero if it did not leave or was paid.
    function unlocksAt(address prover) external view returns (uint64);

    /// @notice The deposit for a registration.
    /// @return Wei.
    function bond() external view returns (uint256);

    /// @notice Time from leaving to the return of the bond.
    /// @return Seconds.
    function leaveDelay() external view returns (uint256);
}
