// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {MarketRules, RefundGas, UpdateRules} from "../src/Parameters.sol";
import {IStateUpdate as I} from "../src/interfaces/IStateUpdate.sol";
import {Defaults} from "./Defaults.sol";
import {Settlement} from "./Settlement.sol";

/// @notice Runs of eight blocks go round three provers (ST-12). A successor has switched the rule on at `BEGIN`, and
/// found a checkpoint of block 4 that is a week old.
contract LedRunsTest is Settlement {
    uint32 private constant LEAD = 24 minutes;
    uint64 private constant BEGIN = START + 7 days;
    address private constant FIRST = address(0xB0);
    address private constant SECOND = address(0xB1);
    address private constant THIRD = address(0xB2);

    function setUp() public {
        vm.warp(START);
        deployTrusting(Defaults.parameters(Defaults.market()));
        enroll(FIRST, 3);
        extend(4);
        lead(LEAD);
    }

    function test_ST12_eachLeaderSettlesItsRunAndEveryProofIsPaid() public {
        extend(32);
        for (uint64 run; run < 4; ++run) {
            address leader = address(uint160(FIRST) + run % 3);
            _refused(unproven(8 * run, 8 * run + 8), leader, BEGIN + LEAD);
            settle(8 * run, 8 * run + 8, leader);
        }
        vm.assertEq(vault.creditOf(prover(0)), 12 * uint256(FEES));
    }

    function test_ST12_theRunOfAnAbsentLeaderOpensAsAWhole() public {
        vm.warp(BEGIN + LEAD - 1);
        extend(8);
        _refused(unproven(0, 8), FIRST, BEGIN + LEAD);
        vm.warp(BEGIN + LEAD);
        settle(0, 8, SUBMITTER);
        assertTip(8);
    }

    function test_ST12_aBacklogLeavesEachLeaderAMomentThatItCannotProlong() public {
        extend(32);
        vm.warp(BEGIN + 2 hours);
        _beyond(unproven(0, 9), 8);
        settle(0, 8, FIRST);
        _refused(unproven(8, 16), SECOND, BEGIN + 2 hours + LEAD / 8);
        settle(8, 9, SECOND);
        settle(9, 16, SUBMITTER);
        assertTip(16);
    }

    function test_ST12_onlyTheLeaderAndItsSenderCanUseItsName() public {
        I.Update memory update = unproven(0, 4);
        update.submitter = FIRST;
        state.nameSender(address(this));
        _refused(update, FIRST, BEGIN + LEAD);
        vm.prank(FIRST);
        state.nameSender(address(this));
        state.submit(update);
        assertTip(4);
    }

    function test_ST10_aSenderOutlastsUpgradesUntilItIsRevoked() public {
        vm.prank(FIRST);
        state.nameSender(address(this));
        lead(LEAD);
        lead(LEAD);
        state.submit(unproven(0, 2));
        vm.prank(FIRST);
        state.nameSender(address(0));
        _refused(unproven(2, 4), FIRST, BEGIN + 14 days + LEAD);
    }

    function test_ST12_namingOtherCheckpointsMovesNoClock() public {
        settle(0, 4, FIRST);
        vm.warp(BEGIN + LEAD);
        extend(8);
        vm.warp(BEGIN + LEAD + 60);
        extend(12);
        I.Update memory update = unproven(4, 8);
        update.checkpoints = chain;
        _refused(update, FIRST, BEGIN + 2 * LEAD);
    }

    function test_ST12_aRegistrationDoesNotTakeARunningLead() public {
        extend(32);
        settle(0, 8, FIRST);
        settle(8, 16, SECOND);
        settle(16, 24, THIRD);
        enroll(address(0xB3), 1);
        _refused(unproven(24, 32), FIRST, BEGIN + LEAD);
    }

    function test_ST12_aLeaderThatLeavesIsReplacedUntilNoneIsLeft() public {
        extend(32);
        _leave(FIRST);
        _refused(unproven(0, 8), THIRD, BEGIN + LEAD);
        _leave(SECOND);
        _leave(THIRD);
        settle(0, 16, SUBMITTER);
        enroll(address(0xB3), 1);
        _refused(unproven(16, 24), address(0xB3), BEGIN + LEAD);
    }

    function test_ST12_oldBlocksHaveNoLeader() public {
        extend(32);
        vm.warp(BEGIN + 5 hours - 1);
        settle(0, 8, FIRST);
        _beyond(unproven(8, 32), 16);
        vm.warp(BEGIN + 5 hours);
        settle(8, 32, SUBMITTER);
        assertTip(32);
    }

    function test_ST12_aTurnHasNoLeader() public {
        vm.warp(BEGIN + 5 hours);
        settle(0, 4, SUBMITTER);
        extend(32);
        settle(4, 32, SUBMITTER);
        assertTip(32);
    }

    function test_ST12_aSuccessorSwitchesTheRuleOff() public {
        lead(0);
        extend(32);
        settle(0, 32, SUBMITTER);
        assertTip(32);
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
        extend(8);
        (I.Update memory won, I.Update memory lost) = (unproven(0, 4), unproven(0, 6));
        vm.prank(FIRST);
        state.submitOrRevert(won);
        lost.tooFew = 2;
        vm.expectRevert(abi.encodeWithSelector(I.ST1_AlreadyProven.selector, 6, 4));
        state.submitOrRevert(lost);
        state.submit(lost);
        assertTip(4);
    }

    function lead(uint32 leadTime) public {
        upgradeTo(UpdateRules(leadTime, new RefundGas[](0)));
    }

    function _leave(address who) private {
        vm.prank(who);
        provers.deregister();
    }

    function _refused(I.Update memory update, address leader, uint256 endsAt) private {
        vm.expectRevert(abi.encodeWithSelector(I.ST12_NotYourRun.selector, leader, endsAt));
        state.submit(update);
    }

    function _beyond(I.Update memory update, uint256 lastBlock) private {
        vm.expectRevert(abi.encodeWithSelector(I.ST12_BeyondRun.selector, lastBlock));
        submitAs(FIRST, update);
    }
}
