// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {MarketRules, RefundGas, UpdateRules} from "../src/Parameters.sol";
import {IBookings} from "../src/interfaces/IBookings.sol";
import {IStateUpdate as I} from "../src/interfaces/IStateUpdate.sol";
import {Defaults} from "./Defaults.sol";
import {Settlement} from "./Settlement.sol";

/// @notice A successor has switched led runs of eight blocks on at `BEGIN`, and found a checkpoint of block 12 that is
/// a week old. Three provers have booked the runs after the first, and that one is settled.
abstract contract BookedRuns is Settlement {
    uint32 internal constant LEAD = 24 minutes;
    uint32 internal constant DEPUTY = 3 minutes;
    uint64 internal constant BEGIN = START + 7 days;
    address internal constant FIRST = address(0xB0);
    address internal constant SECOND = address(0xB1);
    address internal constant THIRD = address(0xB2);

    function setUp() public {
        vm.warp(START);
        MarketRules memory rules = Defaults.market();
        rules.updateInterval = updateInterval();
        deployTrusting(Defaults.parameters(rules));
        enroll(FIRST, 3);
        extend(8);
        extend(12);
        lead(LEAD);
        book(FIRST);
        book(SECOND);
        book(THIRD);
        settle(0, 8, SUBMITTER);
    }

    function updateInterval() internal pure virtual returns (uint32) {
        return 0;
    }

    function lead(uint32 leadTime) public {
        upgradeTo(UpdateRules(leadTime, new RefundGas[](0)));
    }

    function book(address who) internal {
        vm.prank(who);
        state.book(who);
    }

    function leave(address who) internal {
        vm.prank(who);
        provers.deregister();
    }

    function refused(I.Update memory update, address leader, uint256 endsAt) internal {
        refusedAs(address(this), update, leader, endsAt);
    }

    function refusedAs(address sender, I.Update memory update, address leader, uint256 endsAt) internal {
        vm.expectRevert(abi.encodeWithSelector(I.ST12_NotYourRun.selector, leader, endsAt));
        vm.prank(sender);
        state.submit(update);
    }

    function line(address first, address second) internal pure returns (bytes memory) {
        return abi.encode(first, second);
    }

    function line(address first, address second, address third) internal pure returns (bytes memory) {
        return abi.encode(first, second, third);
    }

    /// @notice Compares the leaders of all bookings.
    function assertLine(bytes memory expected) internal view {
        (IBookings.Booking[] memory page,) = state.bookings().line(0, 100);
        bytes memory leaders;
        for (uint256 i; i < page.length; ++i) {
            leaders = bytes.concat(leaders, abi.encode(page[i].leader));
        }
        vm.assertEq(leaders, expected);
    }
}
