// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

import {IProverRegistry} from "./IProverRegistry.sol";
import {IReputation} from "./IReputation.sol";

/// @notice Lets provers flag on L1 that the price of proving is too low, and derives a price multiplier from their
/// flags (FM-3). Multipliers and factors are in millionths, shares in basis points of the total reputation.
interface IFeeSignal {
    /// @notice A prover flagged that the price is too low.
    /// @param epoch The epoch that the flag counts in.
    /// @param prover The prover.
    /// @param weight Weight of its flag: its reputation, up to a cap.
    /// @param gathered Total weight of the epoch's flags so far.
    /// @param total The total reputation as of this flag.
    event Flagged(uint40 indexed epoch, address indexed prover, uint256 weight, uint256 gathered, uint256 total);
    /// @notice The flags of an epoch reached the quorum. At most once per epoch.
    /// @param epoch The epoch.
    /// @param multiplier The new multiplier.
    event MultiplierRaised(uint40 indexed epoch, uint64 multiplier);
    /// @notice A prover signed the petition for a higher price (FM-8).
    /// @param round The epoch divided by six.
    /// @param prover The prover.
    /// @param gathered The reputation of the round's signers so far.
    /// @param total The total reputation.
    event Petitioned(uint40 indexed round, address indexed prover, uint256 gathered, uint256 total);
    /// @notice The signers of a round have three fifths of all reputation (FM-8). At most once per round.
    /// @param round The round.
    event PetitionCarried(uint40 indexed round);

    /// @notice At deployment: a voting period must last at least a second.
    error FM3_NoEpoch();
    /// @notice At deployment: `signalQuorum` must be from 1 to 10,000 basis points.
    error FM3_QuorumOutOfRange();
    /// @notice At deployment: `signalCap` must be from 1 to 10,000 basis points.
    error FM3_CapOutOfRange();
    /// @notice At deployment: `signalStep` must be above 1,000,000 millionths, because a raise must raise.
    error FM3_StepOutOfRange();
    /// @notice At deployment: `signalMax` must allow at least one raise.
    error FM3_MaxOutOfRange();
    /// @notice At deployment: `signalDecay` must be from 1 to 999,999 millionths.
    error FM3_DecayOutOfRange();
    /// @notice At deployment: a multiplier of `signalMax` must be back at 1 after 256 voting periods. Choose a smaller
    /// `signalDecay`.
    error FM3_DecayTooSlow();
    /// @notice Only provers with a bond may vote. Register in the prover registry first.
    error FM3_NotRegistered(address prover);
    /// @notice The prover has its own work in too few updates. Prove blocks first.
    error FM3_NotActive(uint256 updates, uint256 minUpdates);
    /// @notice The prover has voted in this voting period. It may do so again in the next one.
    error FM3_AlreadyFlagged(uint256 epoch);
    /// @notice The prover has no reputation left, so its price vote would have no weight. Prove blocks first.
    error FM3_NoReputation();
    /// @notice A price vote counts only after the rollup has waited `signalIdle` for an update. Vote again if it does.
    error FM7_BlocksOnTime();
    /// @notice The prover signed the petition of this round. It may sign the next one, within six voting periods.
    error FM8_AlreadyPetitioned(uint256 round);

    /// @notice Flags that the price of proving is too low. The caller is a registered prover.
    function flag() external;

    /// @notice Asks the provers that do not know their cost to hold their updates back, so that flags count (FM-8).
    function petition() external;

    /// @notice Whether a prover has signed the petition of the current round. Earlier fee signals have no petition.
    /// @param prover The prover.
    /// @return True if it has.
    function hasPetitioned(address prover) external view returns (bool);

    /// @notice The current multiplier of prices.
    /// @return Millionths, from 1,000,000 to `signalMax`.
    function multiplier() external view returns (uint64);

    /// @notice The current epoch: L1 time divided by `signalEpoch`.
    /// @return Its index since 1970.
    function epoch() external view returns (uint40);

    /// @notice Whether a prover has flagged in the current epoch.
    /// @param prover The prover.
    /// @return True if it has.
    function hasFlagged(address prover) external view returns (bool);

    /// @notice The source of reputation.
    /// @return The contract that knows provers' reputation.
    function reputation() external view returns (IReputation);

    /// @notice The provers that may flag, each with a bond.
    /// @return Their registry.
    function provers() external view returns (IProverRegistry);

    /// @notice Length of an epoch.
    /// @return Seconds.
    function signalEpoch() external view returns (uint32);

    /// @notice Number of updates with its own work that a prover needs before it may flag.
    /// @return Their number.
    function minUpdates() external view returns (uint32);

    /// @notice The weight at which the multiplier rises.
    /// @return Basis points of the total reputation.
    function signalQuorum() external view returns (uint16);

    /// @notice The highest weight of one flag.
    /// @return Basis points of the total reputation.
    function signalCap() external view returns (uint16);

    /// @notice The factor by which the multiplier rises at a quorum.
    /// @return Millionths.
    function signalStep() external view returns (uint32);

    /// @notice The highest multiplier.
    /// @return Millionths.
    function signalMax() external view returns (uint32);

    /// @notice Idle time from which flags count (FM-7). The first fee signal of lignum does not have this function.
    /// @return Seconds; zero if flags always count.
    function signalIdle() external view returns (uint32);

    /// @notice The factor by which the multiplier falls in an epoch without a quorum.
    /// @return Millionths.
    function signalDecay() external view returns (uint32);
}
