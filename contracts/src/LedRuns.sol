// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {FixedPointMathLib as Math} from "solady/utils/FixedPointMathLib.sol";
import {Bookings} from "./Bookings.sol";
import {Boundaries} from "./Boundaries.sol";
import {MarketRules, Parameters} from "./Parameters.sol";
import {Checkpoint} from "./Types.sol";
import {IBookings} from "./interfaces/IBookings.sol";
import {IStateUpdate} from "./interfaces/IStateUpdate.sol";

/// @title Led runs (ST-12)
/// @notice Asks `Bookings` who may settle the next run, and keeps the accounts that provers have named as senders.
/// @dev The rule has a contract of its own, because the `StateUpdate` contract is near L1's limit of size. This part
/// gives it the clock, which starts with the first checkpoint beyond the tip. ST-2 demands that one, so naming others
/// moves nothing.
abstract contract LedRuns is Boundaries {
    /// @dev Whether a prover has authorized a sender. `isNamed` lets it revoke a sender that it had authorized at the
    /// predecessor.
    struct Sender {
        address account;
        bool isNamed;
    }

    /// @inheritdoc IStateUpdate
    uint32 public immutable leadTime;
    Bookings private immutable _bookings;
    mapping(address prover => Sender) private _senders;

    constructor(uint32 leadTime_, Parameters memory parameters, MarketRules memory rules) {
        leadTime = leadTime_;
        if (leadTime_ != 0) _bookings = new Bookings(provers, leadTime_, parameters, rules);
    }

    /// @inheritdoc IStateUpdate
    function book(address prover) external whileProvable {
        Bookings rule = _bookings;
        if (address(rule) == address(0)) revert ST12_NoLedRuns();
        _publish(rule.book(msg.sender, prover, _tipNumber));
    }

    /// @inheritdoc IStateUpdate
    function nameSender(address sender) external {
        _senders[msg.sender] = Sender({account: sender, isNamed: true});
        emit SenderNamed(msg.sender, sender);
    }

    /// @inheritdoc IStateUpdate
    function bookings() external view returns (IBookings) {
        return _bookings;
    }

    /// @inheritdoc IStateUpdate
    function senderOf(address prover) external view returns (address) {
        Sender storage own = _senders[prover];
        if (own.isNamed || address(_predecessor) == address(0)) return own.account;
        // Neither a wind-down nor a `StateUpdate` contract of the second revision has senders.
        try _predecessor.senderOf(prover) returns (address inherited) {
            return inherited;
        } catch {
            return address(0);
        }
    }

    /// @dev Reverts unless the caller may settle the run now, and books a leader's next run. The caller has checked
    /// that the given checkpoints lead from the tip to block `toNumber` (ST-2). `firstAt` is when the first was
    /// registered.
    function _requireLead(Checkpoint[] calldata named, uint256 firstAt, uint256 toNumber) internal {
        Bookings rule = _bookings;
        // `Bookings` sees by the checkpoint's age that turns have begun, unless an update has come in this one.
        if (address(rule) == address(0) || block.timestamp < _turnEndsAt) return;
        (uint256 tipNumber, uint256 updatedAt, uint256 activatedAt) = (_tipNumber, _updatedAt, _activatedAt);
        // A successor's first leader gets the whole time (ST-10).
        uint256 since = Math.max(_provableSince(named, firstAt, tipNumber), activatedAt);
        _publish(rule.admit(msg.sender, tipNumber, toNumber, since, updatedAt));
    }

    /// @dev Emits a booking from the `StateUpdate` contract, whose events are the only ones that nodes read.
    function _publish(IBookings.Booking memory booking) private {
        if (booking.leader != address(0)) emit RunBooked(booking.leader, booking.deputy, booking.lastBlock);
    }

    /// @dev When the block after the tip got its checkpoint.
    function _provableSince(Checkpoint[] calldata named, uint256 firstAt, uint256 tipNumber)
        private
        view
        returns (uint256)
    {
        uint256 place;
        while (named[place].number <= tipNumber) ++place;
        return place == 0 ? firstAt : _record(named[place].parentId).continuedAt;
    }
}
