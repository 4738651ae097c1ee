// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {MarketRules, RefundGas, UpdateRules} from "../src/Parameters.sol";
import {IBookings} from "../src/interfaces/IBookings.sol";
import {IStateUpdate as I} from "../src/interfaces/IStateUpdate.sol";
import {Recording} from "./Base.sol";
import {BookedRuns} from "./BookedRuns.sol";
import {Defaults} from "./Defaults.sol";

/// @notice Who gets which run, and with which deputy (ST-12).
contract BookingsTest is BookedRuns {
    address private constant FOURTH = address(0xB3);

    function test_ST12_aBookingTakesTheFirstFreeRun() public {
        enroll(FOURTH, 1);
        vm.expectEmit(true, true, true, true, address(state));
        emit I.RunBooked(FOURTH, THIRD, 40);
        book(FOURTH);
        (IBookings.Booking[] memory page, uint256 length) = state.bookings().line(2, 1);
        vm.assertEq(length, 4);
        vm.assertEq(page.length, 1);
        vm.assertEq(page[0].leader, THIRD);
        vm.assertEq(page[0].lastBlock, 32);
        (page,) = state.bookings().line(5, 1);
        vm.assertEq(page.length, 0);
    }

    function test_ST12_theRunAfterTheTipCanBeBookedWhileNothingIsProvable() public {
        settle(8, 12, FIRST);
        lead(LEAD);
        vm.expectEmit(true, true, true, true, address(state));
        emit I.RunBooked(SECOND, address(0), 16);
        book(SECOND);
        _cannotBook(SECOND, SECOND, abi.encodeWithSelector(I.ST12_AlreadyBooked.selector, 16));
    }

    function test_ST12_noBookingTakesARunForWhichACheckpointWaits() public {
        lead(LEAD);
        extend(16);
        vm.expectEmit(true, true, true, true, address(state));
        emit I.RunBooked(FIRST, address(0), 24);
        book(FIRST);
        assertLine(abi.encode(FIRST));
        settle(8, 16, SUBMITTER);
        assertTip(16);
    }

    function test_ST12_onlyTheUpdateThatEndsALeadersRunBooksAnother() public {
        extend(16);
        settle(8, 15, FIRST);
        assertLine(line(FIRST, SECOND, THIRD));
        I.Update memory update = unproven(15, 16);
        vm.expectEmit(true, true, true, true, address(state));
        emit I.RunBooked(FIRST, THIRD, 40);
        submitAs(FIRST, update);
        assertLine(line(SECOND, THIRD, FIRST));
    }

    function test_ST12_aLoneLeaderKeepsEveryRunEvenIfItIsLate() public {
        lead(LEAD);
        book(FIRST);
        extend(32);
        settle(8, 16, SUBMITTER);
        vm.warp(block.timestamp + 2 * LEAD);
        I.Update memory update = unproven(16, 24);
        vm.expectEmit(true, true, true, true, address(state));
        emit I.RunBooked(FIRST, address(0), 32);
        submitAs(FIRST, update);
    }

    function test_ST12_aNamedSenderEarnsTheBookingUntilTheRunOpens() public {
        extend(24);
        vm.prank(FIRST);
        state.nameSender(address(this));
        vm.prank(SECOND);
        state.nameSender(address(this));
        state.submit(unproven(8, 16));
        vm.warp(BEGIN + LEAD + DEPUTY);
        state.submit(unproven(16, 24));
        assertLine(line(THIRD, FIRST));
    }

    function test_ST12_aMissEndsTheBookingsUntilTheProverBooksAgain() public {
        extend(16);
        _cannotBook(FIRST, FIRST, abi.encodeWithSelector(I.ST12_AlreadyBooked.selector, 16));
        vm.warp(BEGIN + LEAD);
        I.Update memory update = unproven(8, 16);
        update.submitter = FIRST;
        state.submit(update);
        assertLine(line(SECOND, THIRD));
        book(FIRST);
        assertLine(line(SECOND, THIRD, FIRST));
    }

    function test_ST12_onlyARegisteredProverOrItsSenderBooks() public {
        _cannotBook(FOURTH, FOURTH, abi.encodeWithSelector(I.ST12_NotRegistered.selector, FOURTH));
        enroll(FOURTH, 1);
        _cannotBook(FIRST, FOURTH, abi.encodeWithSelector(I.ST12_NotTheProver.selector, FOURTH));
        vm.prank(FOURTH);
        state.nameSender(address(this));
        state.book(FOURTH);
        _cannotBook(address(this), FOURTH, abi.encodeWithSelector(I.ST12_AlreadyBooked.selector, 40));
    }

    function test_ST12_theProversAheadTakeTurnsAsDeputy() public {
        extend(104);
        uint256[3] memory asDeputyOfFirst;
        for (uint64 run = 1; run < 13; ++run) {
            settle(8 * run, 8 * run + 8, address(uint160(FIRST) + (run - 1) % 3));
            (IBookings.Booking[] memory last,) = state.bookings().line(2, 1);
            if (last[0].leader == FIRST) ++asDeputyOfFirst[uint160(last[0].deputy) - uint160(FIRST)];
        }
        vm.assertEq(asDeputyOfFirst[1], 2);
        vm.assertEq(asDeputyOfFirst[2], 2);
    }

    function test_ST12_aProverThatOnlyBooksGetsEachWorkingProverAsItsDeputy() public {
        enroll(FOURTH, 2);
        book(FOURTH);
        book(address(0xB4));
        extend(200);
        uint256[5] memory roles;
        for (uint64 run = 1; run < 21; ++run) {
            (IBookings.Booking[] memory line_,) = state.bookings().line(0, 5);
            (address leader, address deputy) = (line_[0].leader, line_[0].deputy);
            if (leader <= THIRD) {
                settle(8 * run, 8 * run + 8, leader);
                continue;
            }
            if (run > 5) ++roles[uint160(deputy) - uint160(FIRST)];
            vm.warp(block.timestamp + LEAD + DEPUTY);
            settle(8 * run, 8 * run + 8, SUBMITTER);
            book(leader);
        }
        vm.assertEq(abi.encode(roles), abi.encode(2, 2, 2, 0, 0));
    }

    function test_ST12_aDrawnProverThatHasNotEarnedItsBookingPassesTheRoleOn() public {
        extend(24);
        I.Update memory update = unproven(8, 16);
        // The draw falls on the third prover, which stays because its own deputy is the new leader.
        vm.expectEmit(true, true, true, true, address(state));
        emit I.RunBooked(FIRST, THIRD, 40);
        submitAs(FIRST, update);
        update = unproven(16, 24);
        // And now it passes the role on.
        vm.expectEmit(true, true, true, true, address(state));
        emit I.RunBooked(SECOND, FIRST, 48);
        submitAs(SECOND, update);
    }

    function test_ST12_proversBookAgainAfterATurn() public {
        extend(64);
        vm.warp(BEGIN + 5 hours);
        settle(8, 44, SUBMITTER);
        assertLine("");
        vm.expectEmit(true, true, true, true, address(state));
        emit I.RunBooked(THIRD, address(0), 56);
        book(THIRD);
    }

    function test_CP4_bookingsOutlastARevert() public {
        vm.warp(BEGIN + 30 days);
        state.announceRevert();
        vm.warp(BEGIN + 31 days);
        revertChain();
        assertLine(line(FIRST, SECOND, THIRD));
    }

    /// @dev The ring has 32 slots. A revert in the middle takes back checkpoints, and no booking.
    function test_ST12_aLineThatIsLongerThanTheRingKeepsEveryBooking() public {
        enroll(FOURTH, 37);
        for (uint160 i; i < 37; ++i) {
            book(address(uint160(FOURTH) + i));
        }
        for (uint64 run = 1; run < 90; ++run) {
            if (run == 45) _revertCheckpoint(8 * run + 3);
            (IBookings.Booking[] memory before,) = state.bookings().line(0, 40);
            vm.assertEq(before[0].leader, address(uint160(FIRST) + (run - 1) % 40));
            extend(8 * run + 8);
            settle(8 * run, 8 * run + 8, before[0].leader);
            (IBookings.Booking[] memory page, uint256 length) = state.bookings().line(0, 40);
            vm.assertEq(length, 40);
            for (uint256 i; i < 39; ++i) {
                vm.assertEq(abi.encode(page[i]), abi.encode(before[i + 1]));
            }
            vm.assertEq(page[39].leader, before[0].leader);
        }
    }

    function test_ST12_aFreeRunDoesNotInheritTheBookingInItsSlot() public {
        extend(8 * 34);
        vm.warp(BEGIN + 5 hours);
        settle(8, 8 * 33, SUBMITTER);
        vm.warp(block.timestamp + 1 hours);
        assertLine("");
        // The slot of this run still has the first prover's booking.
        book(SECOND);
        assertLine(abi.encode(SECOND));
    }

    function test_ST10_onlyTheStateUpdateInOfficeTakesBookings() public {
        I predecessor = state;
        lead(LEAD);
        assertLine("");
        vm.expectRevert(abi.encodeWithSelector(I.ST10_NotInOffice.selector));
        predecessor.book(FOURTH);
    }

    function test_ST12_onlyTheStateUpdateChangesItsBookings() public {
        enroll(FOURTH, 1);
        _refusedByBookings(abi.encodeWithSignature("book(address,address,uint256)", FOURTH, FOURTH, 8));
        string memory admit = "admit(address,uint256,uint256,uint256,uint256)";
        _refusedByBookings(abi.encodeWithSignature(admit, FIRST, 8, 16, BEGIN, BEGIN));
    }

    /// @dev The target lag is 30 minutes.
    function test_ST12_theDeputysTimeEndsBeforeFlagsCountAndBonusesBegin() public {
        vm.assertEq(_deputyTime(24 minutes, 28 minutes), 3 minutes);
        vm.assertEq(_deputyTime(24 minutes, 26 minutes), 90 seconds);
        vm.assertEq(_deputyTime(24 minutes, 24 minutes), 3 minutes);
        vm.assertEq(_deputyTime(28 minutes, 1 hours), 90 seconds);
        vm.assertEq(_deputyTime(48 minutes, 0), 6 minutes);
    }

    /// @dev Without a fund, led runs have no stretches (RW-14), so the booking is the only difference.
    function test_gas_ledUpdate() public {
        uint256 open = _gasOfUpdate(0, "8 blocks, open race");
        uint256 led = _gasOfUpdate(LEAD, "8 blocks, led");
        vm.assertLt(led - open, 50_000, "what a booking adds");
    }

    function test_gas_theStateUpdateHasRoomForLaterRevisions() public view {
        vm.assertLt(999, 24_576 - address(state).code.length, "spare bytes of code");
    }

    /// @dev The ring is the first variable of `Bookings`.
    /// forge-config: default.isolate = false
    function test_ST12_aLineAsLongAsTheRingTakesNoNewSlot() public {
        enroll(FOURTH, 29);
        for (uint160 i; i < 29; ++i) {
            book(address(uint160(FOURTH) + i));
        }
        Recording cheats = Recording(address(vm));
        extend(16);
        I.Update memory update = unproven(8, 16);
        cheats.record();
        submitAs(FIRST, update);
        (, bytes32[] memory writes) = cheats.accesses(address(state.bookings()));
        vm.assertLt(uint256(writes[0]), 32, "the slot of the booking");
    }

    function test_gas_booking() public {
        enroll(FOURTH, 1);
        book(FOURTH);
        vm.snapshotGasLastCall("Bookings", "first booking");
    }

    /// @dev The last update draws a deputy that has earned its booking, as most do.
    function _gasOfUpdate(uint32 leadTime, string memory name) private returns (uint256) {
        MarketRules memory rules = Defaults.market();
        (rules.refundMaxBaseFee, rules.minPot) = (0, 0);
        deployTrusting(Defaults.parameters(rules));
        enroll(FIRST, 3);
        lead(leadTime);
        for (uint160 i; i < 3 && leadTime != 0; ++i) {
            book(address(uint160(FIRST) + i));
        }
        for (uint64 run; run < 7; ++run) {
            extend(8 * run + 8);
            settle(8 * run, 8 * run + 8, address(uint160(FIRST) + run % 3));
        }
        return vm.snapshotGasLastCall("Bookings", name);
    }

    function _revertCheckpoint(uint64 number) private {
        extend(number);
        vm.warp(block.timestamp + 2 days);
        state.announceRevert();
        vm.warp(block.timestamp + 1 hours);
        revertChain();
    }

    function _deputyTime(uint32 leadTime, uint32 signalIdle) private returns (uint256) {
        MarketRules memory rules = Defaults.market();
        rules.signalIdle = signalIdle;
        deployTrusting(Defaults.parameters(rules));
        upgradeTo(UpdateRules(leadTime, new RefundGas[](0)));
        return state.bookings().deputyTime();
    }

    function _cannotBook(address sender, address who, bytes memory reason) private {
        vm.expectRevert(reason);
        vm.prank(sender);
        state.book(who);
    }

    function _refusedByBookings(bytes memory call) private {
        (bool succeeded, bytes memory reason) = address(state.bookings()).call(call);
        vm.assertFalse(succeeded);
        vm.assertEq(reason, abi.encodeWithSelector(I.ST12_OnlyStateUpdate.selector));
    }
}
