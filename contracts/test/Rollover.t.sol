// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {IRewardVault as V} from "../src/interfaces/IRewardVault.sol";
import {IStateUpdate as I} from "../src/interfaces/IStateUpdate.sol";
import {Defaults} from "./Defaults.sol";
import {Settlement} from "./Settlement.sol";

/// @notice Redundancy shares that roll over (RW-12). A full update has eight blocks.
contract RolloverTest is Settlement {
    uint256 private constant SHARE = uint256(FEES) / 10;

    // Kept here: the optimizer takes the block's time for a constant.
    uint64 private time = START;

    function setUp() public {
        vm.warp(time);
        deployTrusting(Defaults.parameters(Defaults.market()));
        enroll(address(0xB0), 3);
    }

    function test_RW12_expiredSharesStayInTheirReserve() public {
        _open(8);
        uint256 protocolReserve = vault.protocolReserve();
        _expire();
        vm.expectEmit(true, true, true, true, address(vault));
        emit V.RolledOver(8 * SHARE);
        vault.lapse();
        vm.assertEq(vault.redundancyReserve(), 8 * SHARE);
        vm.assertEq(vault.protocolReserve(), protocolReserve);
    }

    function test_RW12_thePrizeGrowsUntilAProofTakesIt() public {
        for (uint256 round = 1; round < 4; ++round) {
            vm.assertEq(_open(8).shares[7], round * SHARE);
            _expire();
        }
        I.Transition memory transition = _open(8);
        bring(own(transition));
        vm.assertEq(vault.creditOf(transition.holder), 4 * 8 * SHARE);
        vm.assertEq(vault.redundancyReserve(), 0);
        _expire();
        vm.assertEq(_open(8).shares[0], SHARE);
    }

    function test_RW12_sharesThatCanStillBeEarnedDoNotRollOver() public {
        I.Transition memory first = _open(8);
        vm.warp(time += 1 hours);
        vm.assertEq(_open(8).shares[0], SHARE);
        bring(own(first));
        vm.assertEq(vault.creditOf(first.holder), 8 * SHARE);
    }

    function test_RW12_thePrizeCanBeEarnedInTheNextWindow() public {
        _open(8);
        _expire();
        I.Transition memory transition = _open(8);
        vm.warp(time += 1 hours);
        bring(own(transition));
        vm.assertEq(vault.creditOf(transition.holder), 2 * 8 * SHARE);
        vm.assertEq(vault.redundancyReserve(), 0);
    }

    function test_RW12_aSmallUpdateGetsOnlyItsPart() public {
        _open(8);
        _expire();
        I.Transition memory small = _open(2);
        bring(own(small));
        vm.assertEq(vault.creditOf(small.holder), 2 * SHARE + 8 * SHARE / 4);
        vm.assertEq(_open(8).shares[0], SHARE + 6 * SHARE / 8);
    }

    function test_RW12_aLargeUpdateGetsNoMoreThanThereIs() public {
        _open(8);
        _expire();
        I.Transition memory large = _open(24);
        bring(own(large));
        uint256 remainder = 8 * SHARE % 24;
        vm.assertEq(vault.creditOf(large.holder), 32 * SHARE - remainder);
        vm.assertEq(vault.redundancyReserve(), remainder);
    }

    function test_RW12_whatAProofDoesNotEarnRollsOverAgain() public {
        _open(8);
        _expire();
        I.Redundancy memory redundancy = own(_open(8));
        redundancy.provers[0] = prover(9);
        bring(redundancy);
        _expire();
        vm.assertEq(_open(8).shares[0], SHARE + 2 * SHARE / 8);
    }

    function _open(uint64 blocks) private returns (I.Transition memory) {
        (, uint64 tip) = state.tip();
        extend(tip + blocks);
        return open(tip, tip + blocks, SUBMITTER);
    }

    function _expire() private {
        vm.warp(time += 2 hours);
    }
}
