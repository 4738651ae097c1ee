// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {MarketRules} from "../src/Parameters.sol";
import {IStateUpdate as I} from "../src/interfaces/IStateUpdate.sol";
import {BookedRuns} from "./BookedRuns.sol";
import {Defaults} from "./Defaults.sol";

/// @notice Who may settle a booked run, and when (ST-12).
contract LedRunsTest is BookedRuns {
    function test_ST12_eachLeaderSettlesItsRunAndEveryProofIsPaid() public {
        extend(40);
        for (uint64 run = 1; run < 5; ++run) {
            address leader = address(uint160(FIRST) + (run - 1) % 3);
            refused(unproven(8 * run, 8 * run + 8), leader, BEGIN + LEAD + (run == 1 ? 0 : DEPUTY));
            settle(8 * run, 8 * run + 8, leader);
        }
        vm.assertEq(vault.creditOf(prover(0)), 15 * uint256(FEES));
    }

    function test_ST12_aRunWithoutADeputyOpensAtTheEndOfTheLead() public {
        vm.warp(BEGIN + LEAD - 1);
        extend(16);
        refused(unproven(8, 16), FIRST, BEGIN + LEAD);
        vm.warp(BEGIN + LEAD);
        settle(8, 16, SUBMITTER);
        assertTip(16);
    }

    function test_ST12_aLateRunGoesToTheDeputyAndThenToAll() public {
        extend(32);
        settle(8, 16, FIRST);
        vm.warp(BEGIN + LEAD - 1);
        refusedAs(FIRST, unproven(16, 20), SECOND, BEGIN + LEAD + DEPUTY);
        vm.warp(BEGIN + LEAD);
        settle(16, 20, FIRST);
        vm.warp(BEGIN + LEAD + DEPUTY - 1);
        refusedAs(THIRD, unproven(20, 24), SECOND, BEGIN + LEAD + DEPUTY);
        vm.warp(BEGIN + LEAD + DEPUTY);
        settle(20, 24, THIRD);
        assertTip(24);
    }

    function test_ST12_theDeputysSenderMaySettleInItsTime() public {
        extend(24);
        settle(8, 16, FIRST);
        vm.prank(FIRST);
        state.nameSender(address(this));
        refused(unproven(16, 24), SECOND, BEGIN + LEAD + DEPUTY);
        vm.warp(BEGIN + LEAD);
        state.submit(unproven(16, 24));
        assertLine(line(THIRD, FIRST));
    }

    function test_ST12_aBacklogLeavesEachLeaderAMomentThatItCannotProlong() public {
        extend(32);
        vm.warp(BEGIN + 2 hours);
        beyond(unproven(8, 17), 16);
        settle(8, 16, FIRST);
        refused(unproven(16, 24), SECOND, BEGIN + 2 hours + LEAD / 4 + DEPUTY);
        settle(16, 17, SECOND);
        settle(17, 24, SUBMITTER);
        assertTip(24);
    }

    function test_ST12_onlyTheLeaderAndItsSenderCanUseItsName() public {
        I.Update memory update = unproven(8, 12);
        update.submitter = FIRST;
        state.nameSender(address(this));
        refused(update, FIRST, BEGIN + LEAD);
        vm.prank(FIRST);
        state.nameSender(address(this));
        state.submit(update);
        assertTip(12);
    }

    function test_ST10_aSenderOutlastsUpgradesUntilItIsRevoked() public {
        vm.prank(FIRST);
        state.nameSender(address(this));
        lead(LEAD);
        lead(LEAD);
        state.book(FIRST);
        extend(24);
        settle(8, 16, SUBMITTER);
        state.submit(unproven(16, 18));
        vm.prank(FIRST);
        state.nameSender(address(0));
        refused(unproven(18, 20), FIRST, BEGIN + 14 days + LEAD);
    }

    function test_ST12_namingOtherCheckpointsMovesNoClock() public {
        settle(8, 12, FIRST);
        vm.warp(BEGIN + LEAD);
        extend(16);
        vm.warp(BEGIN + LEAD + 60);
        extend(20);
        I.Update memory update = unproven(12, 16);
        update.checkpoints = chain;
        refused(update, FIRST, BEGIN + 2 * LEAD);
    }

    function test_ST12_theDeputyOfALeaderThatLeavesLeadsAtOnce() public {
        extend(32);
        settle(8, 16, FIRST);
        leave(SECOND);
        refused(unproven(16, 24), FIRST, BEGIN + LEAD);
        refusedAs(SECOND, unproven(16, 24), FIRST, BEGIN + LEAD);
        settle(16, 24, FIRST);
        assertLine(line(THIRD, FIRST));
    }

    function test_ST12_aDeputyThatLeavesHasNoTime() public {
        extend(32);
        settle(8, 16, FIRST);
        leave(FIRST);
        refused(unproven(16, 24), SECOND, BEGIN + LEAD);
        leave(SECOND);
        settle(16, 24, SUBMITTER);
        assertTip(24);
    }

    function test_ST12_withoutProversAnUpdateMayCrossRuns() public {
        extend(32);
        leave(FIRST);
        leave(SECOND);
        beyond(unproven(8, 32), 16);
        leave(THIRD);
        settle(8, 32, SUBMITTER);
        assertTip(32);
    }

    function test_ST12_oldBlocksHaveNoLeader() public {
        extend(40);
        vm.warp(BEGIN + 5 hours - 1);
        settle(8, 16, FIRST);
        beyond(unproven(16, 40), 24);
        vm.warp(BEGIN + 5 hours);
        settle(16, 40, SUBMITTER);
        assertTip(40);
    }

    function test_ST12_aTurnHasNoLeader() public {
        vm.warp(BEGIN + 5 hours);
        settle(8, 12, SUBMITTER);
        extend(40);
        settle(12, 40, SUBMITTER);
        assertTip(40);
    }

    function test_ST12_aSuccessorSwitchesTheRuleOff() public {
        lead(0);
        extend(32);
        settle(8, 32, SUBMITTER);
        assertTip(32);
        vm.assertEq(address(state.bookings()), address(0));
        vm.expectRevert(abi.encodeWithSelector(I.ST12_NoLedRuns.selector));
        book(FIRST);
    }

    function test_ST12_needsRunsAndNoAssignedBlocks() public {
        MarketRules memory rules;
        for (uint256 i; i < 2; ++i) {
            deployTrusting(Defaults.parameters(rules));
            vm.expectRevert(abi.encodeWithSelector(I.ST12_RulesConflict.selector));
            this.lead(LEAD);
            (rules.updateBlocks, rules.assignedBlocks) = (8, true);
        }
    }

    function test_ST1_aLostRaceRevertsOnlyIfAsked() public {
        extend(16);
        (I.Update memory won, I.Update memory lost) = (unproven(8, 12), unproven(8, 14));
        vm.prank(FIRST);
        state.submitOrRevert(won);
        lost.tooFew = 2;
        vm.expectRevert(abi.encodeWithSelector(I.ST1_AlreadyProven.selector, 14, 12));
        state.submitOrRevert(lost);
        state.submit(lost);
        assertTip(12);
    }

    function beyond(I.Update memory update, uint256 lastBlock) private {
        vm.expectRevert(abi.encodeWithSelector(I.ST12_BeyondRun.selector, lastBlock));
        submitAs(FIRST, update);
    }
}
