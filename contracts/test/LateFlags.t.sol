// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {Parameters} from "../src/Parameters.sol";
import {IFeeSignal} from "../src/interfaces/IFeeSignal.sol";
import {Defaults} from "./Defaults.sol";
import {Deploy} from "./Deploy.sol";
import {Settlement} from "./Settlement.sol";

/// @notice Flags count only while blocks are late (FM-7). Two provers have half of all reputation each.
contract LateFlagsTest is Settlement {
    uint64 private constant IDLE = 10 minutes;

    IFeeSignal private signal;

    function setUp() public {
        vm.warp(START);
        Parameters memory parameters = Defaults.parameters(Defaults.market());
        parameters.minUpdates = 1;
        deployTrusting(parameters);
        signal = Deploy.feeSignal(vault, provers, parameters);
        enroll(prover(0), 2);
        extend(2);
        settle(0, 2, SUBMITTER);
    }

    function test_FM7_anIdleRollupIsNotLate() public {
        vm.warp(START + 1 days);
        _refused(prover(0));
    }

    function test_FM7_flagsCountFromSignalIdleOn() public {
        vm.assertEq(signal.signalIdle(), IDLE);
        vm.warp(START + 60);
        extend(4);
        vm.warp(START + 60 + IDLE - 1);
        _refused(prover(0));
        vm.warp(START + 60 + IDLE);
        _flag(prover(0));
        _flag(prover(1));
        vm.assertEq(signal.multiplier(), 1_250_000);
    }

    function test_FM7_anyUpdateEndsTheFlagging() public {
        extend(4);
        vm.warp(START + IDLE);
        _flag(prover(0));
        settle(2, 3, address(0xC0));
        _refused(prover(1));
        vm.assertEq(signal.multiplier(), 1_000_000);
        // The first flag still counts in its epoch.
        vm.warp(START + 2 * IDLE);
        _flag(prover(1));
        vm.assertEq(signal.multiplier(), 1_250_000);
    }

    function test_FM7_followsTheSuccessorsClock() public {
        extend(4);
        installSuccessor();
        _refused(prover(0));
        vm.warp(START + 7 days + IDLE);
        _flag(prover(0));
        vm.assertTrue(signal.hasFlagged(prover(0)));
    }

    function test_FM8_aPetitionOfThreeFifthsIsCarriedAndRaisesNothing() public {
        vm.recordLogs();
        _petition(prover(0));
        vm.assertEq(vm.getRecordedLogs().length, 1);
        vm.expectEmit(true, true, true, true, address(signal));
        emit IFeeSignal.PetitionCarried(uint40(START / 6 hours));
        _petition(prover(1));
        vm.assertEq(signal.multiplier(), 1_000_000);
        _refused(prover(0));
    }

    function test_FM8_aProverSignsOnceInARound() public {
        _petition(prover(0));
        uint256 round = START / 6 hours;
        vm.warp((round + 1) * 6 hours - 1);
        vm.expectRevert(abi.encodeWithSelector(IFeeSignal.FM8_AlreadyPetitioned.selector, round));
        _petition(prover(0));
        vm.warp((round + 1) * 6 hours);
        vm.recordLogs();
        _petition(prover(0));
        vm.assertEq(vm.getRecordedLogs().length, 1);
    }

    function test_FM8_aSignerNeedsABondAndReputation() public {
        vm.expectRevert(abi.encodeWithSelector(IFeeSignal.FM3_NotRegistered.selector, SUBMITTER));
        _petition(SUBMITTER);
        vm.warp(START + 1000 days);
        vm.expectRevert(abi.encodeWithSelector(IFeeSignal.FM3_NoReputation.selector));
        _petition(prover(0));
    }

    function test_gas_flag() public {
        extend(4);
        vm.warp(START + IDLE);
        _flag(prover(0));
        assertGasBelow("Market", "flag while blocks are late", 110_000);
    }

    function _petition(address who) private {
        vm.prank(who);
        signal.petition();
    }

    function _flag(address who) private {
        vm.prank(who);
        signal.flag();
    }

    function _refused(address who) private {
        vm.expectRevert(abi.encodeWithSelector(IFeeSignal.FM7_BlocksOnTime.selector));
        _flag(who);
    }
}
