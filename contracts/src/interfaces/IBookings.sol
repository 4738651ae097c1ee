// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

/// @notice The line of provers that have booked a run (ST-12). Provers book with `IStateUpdate.book`.
interface IBookings {
    /// @notice A booked run.
    /// @param leader The prover that may settle it first.
    /// @param deputy The prover that may settle it second; zero for none.
    /// @param lastBlock Number of the run's last block.
    struct Booking {
        address leader;
        address deputy;
        uint64 lastBlock;
    }

    /// @notice Time after the lead in which only the leader and its deputy may settle a run.
    /// @return Seconds.
    function deputyTime() external view returns (uint32);

    /// @notice The bookings of the runs that are not settled yet, in order.
    /// @param skipped How many to leave out at the front.
    /// @param most How many to return at most.
    /// @return page The bookings.
    /// @return length Length of the whole line.
    function line(uint256 skipped, uint256 most) external view returns (Booking[] memory page, uint256 length);
}
