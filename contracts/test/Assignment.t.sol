// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {MarketRules} from "../src/Parameters.sol";
import {IRewardVault as V} from "../src/interfaces/IRewardVault.sol";
import {IStateUpdate as I} from "../src/interfaces/IStateUpdate.sol";
import {Defaults} from "./Defaults.sol";
import {Settlement} from "./Settlement.sol";

/// @notice Assigned blocks (RW-13). Three provers are registered, and block 1 is settled.
contract AssignmentTest is Settlement {
    address private constant FIRST = address(0xB0);
    address private constant SECOND = address(0xB1);
    address private constant THIRD = address(0xB2);
    address private constant RACER = address(0xC0);
    /// @dev The leaf and merge shares of a block.
    uint256 private constant PAY = uint256(FEES) * 3 / 4;

    /// @dev The validators certify no fees for so many blocks.
    uint64 private emptyBlocks;

    function setUp() public {
        vm.warp(START);
        MarketRules memory rules = Defaults.market();
        rules.assignedBlocks = true;
        deployTrusting(Defaults.parameters(rules));
        enroll(FIRST, 3);
        extend(1);
        settle(0, 1, SUBMITTER);
    }

    function test_RW13_theFirstUpdateHasNoAssignees() public view {
        vm.assertEq(vault.creditOf(prover(1)), PAY);
        vm.assertEq(vault.assignees(), 3);
    }

    function test_RW13_blocksGoRoundTheProvers() public {
        I.Update memory update = _provenBy(RACER, 4);
        for (uint160 i; i < 4; ++i) {
            update.leaves[i].prover = address(uint160(FIRST) + (2 + i) % 3);
        }
        submit(update);
        vm.assertEq(vault.creditOf(FIRST), PAY);
        vm.assertEq(vault.creditOf(SECOND), PAY);
        vm.assertEq(vault.creditOf(THIRD), 2 * PAY);
    }

    function test_RW13_aSubstitutesFeesGoToTheReserve() public {
        uint256 reserve = vault.protocolReserve();
        I.Update memory update = _provenBy(RACER, 1);
        vm.expectEmit(true, true, true, true, address(vault));
        emit V.Substituted(2, THIRD, RACER);
        submitAs(RACER, update);
        assertTip(2);
        vm.assertEq(vault.creditOf(RACER), 0);
        vm.assertEq(vault.creditOf(THIRD), 0);
        vm.assertEq(vault.protocolReserve(), reserve + FEES);
    }

    function test_RW13_aProverOfAllBlocksEarnsOnlyItsOwn() public {
        submit(_provenBy(FIRST, 6));
        vm.assertEq(vault.creditOf(FIRST), 2 * PAY);
    }

    function test_RW13_aSubstituteEarnsTheAgeBonus() public {
        I.Update memory update = _provenBy(RACER, 1);
        vm.warp(START + 30 minutes + 3 hours);
        submit(update);
        uint256 bonus = uint256(state.bonusCap()) * 3 hours / state.bonusRamp();
        vm.assertEq(vault.creditOf(RACER), bonus * 3 / 4);
    }

    function test_RW13_theFundFillsNoPotOfASubstitute() public {
        fundSettlement(1 ether);
        emptyBlocks = 2;
        I.Update memory update = _provenBy(THIRD, 2);
        (update.leaves[0].proverFees, update.leaves[1].proverFees) = (0, 0);
        submit(update);
        vm.assertEq(vault.settlementFund(), 1 ether - Defaults.market().minPot);
    }

    function test_RW13_theVaultOwesASubstituteNothing() public {
        extend(2000);
        I.Update memory update = unproven(1, 3);
        (update.leaves[0].prover, update.leaves[1].prover) = (RACER, FIRST);
        update.leaves[0].proverFees = 1500 ether;
        submit(update);
        (address creditor, uint96 debt) = vault.debtOf(2);
        vm.assertEq(creditor, address(0));
        (creditor, debt) = vault.debtOf(3);
        vm.assertEq(creditor, FIRST);
        vm.assertEq(debt, FEES);
        vm.assertEq(vault.owed(), FEES);
    }

    function test_RW13_aRegistrationCountsFromTheNextUpdateOn() public {
        enroll(RACER, 1);
        submit(_provenBy(RACER, 4));
        vm.assertEq(vault.creditOf(RACER), 0);
        vm.assertEq(vault.assignees(), 4);
        submit(_provenBy(RACER, 4));
        vm.assertEq(vault.creditOf(RACER), PAY);
    }

    /// @dev The last prover takes the free place at once. Its own place wraps around to the first prover.
    function test_RW13_theBlocksOfAProverThatLeavesGoToOthers() public {
        vm.prank(SECOND);
        provers.deregister();
        I.Update memory update = _provenBy(FIRST, 3);
        update.leaves[2].prover = THIRD;
        submit(update);
        vm.assertEq(vault.creditOf(FIRST), 2 * PAY);
        vm.assertEq(vault.creditOf(THIRD), PAY);
        vm.assertEq(vault.assignees(), 2);
    }

    function test_RW13_withoutProversEveryProofEarns() public {
        for (uint160 i; i < 3; ++i) {
            vm.prank(address(uint160(FIRST) + i));
            provers.deregister();
        }
        submit(_provenBy(RACER, 3));
        vm.assertEq(vault.creditOf(RACER), 3 * PAY);
    }

    function test_RW13_isOffUnlessItIsChosen() public {
        deployTrusting(Defaults.parameters(Defaults.market()));
        enroll(FIRST, 3);
        submit(_provenBy(RACER, 1));
        submit(_provenBy(RACER, 3));
        vm.assertEq(vault.creditOf(RACER), 4 * PAY);
        vm.assertEq(vault.assignees(), 0);
    }

    function _provenBy(address who, uint64 blocks) private returns (I.Update memory update) {
        (, uint64 tip) = state.tip();
        extend(tip + blocks);
        update = unproven(tip, tip + blocks);
        for (uint256 i; i < blocks; ++i) {
            update.leaves[i].prover = who;
        }
    }

    function totalProverFees(uint64 number) internal view override returns (uint128) {
        return (number - emptyBlocks) * uint128(FEES);
    }
}
