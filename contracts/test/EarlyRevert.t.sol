// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {Checkpoint, checkpointId} from "../src/Types.sol";
import {ICheckpointRegistry as Registry} from "../src/interfaces/ICheckpointRegistry.sol";
import {IStateUpdate as I} from "../src/interfaces/IStateUpdate.sol";
import {Defaults} from "./Defaults.sol";
import {Settlement} from "./Settlement.sol";

/// @notice The governor's early revert (CP-7). Block 3 is settled, and block 6 has had a checkpoint for a second.
contract EarlyRevertTest is Settlement {
    address private constant SAFE = address(0x5AFE);
    uint64 private constant TURN = 30 minutes;
    uint64 private constant NOW = START + 1;
    uint64 private constant FOREVER = type(uint64).max;

    function setUp() public {
        vm.warp(START);
        firstGovernor = SAFE;
        deployTrusting(Defaults.parameters());
        extend(3);
        extend(6);
        settle(0, 3, SUBMITTER);
        vm.warp(NOW);
    }

    function test_CP7_theNoticeStays_andSettledBlocksStay() public {
        vm.expectEmit(true, true, true, true, address(state));
        emit I.RevertAnnounced(3, NOW + TURN);
        _announce(3, 0, NOW);
        (Checkpoint memory fallbackTo, Checkpoint memory oldest) = aroundTip();
        vm.warp(NOW + TURN);
        vm.expectRevert(abi.encodeWithSelector(I.CP4_NotDue.selector, NOW + TURN));
        state.revertUnproven(fallbackTo, oldest);
        vm.warp(NOW + TURN + 1);
        state.revertUnproven(fallbackTo, oldest);

        vm.assertEq(registry.headId(), checkpointId(fallbackTo));
        vm.assertFalse(registry.isLive(checkpointId(oldest)));
        (bool proven,,) = state.boundary(blockHash(3));
        vm.assertTrue(proven);
    }

    function test_CP7_anyUpdateCancelsIt_andOutdatesTheDecision() public {
        _announce(3, 0, FOREVER);
        settle(3, 4, SUBMITTER);
        vm.assertEq(state.revertDueAt(), 0);
        vm.warp(NOW + 1);
        vm.expectRevert(abi.encodeWithSelector(I.CP7_DecisionOutdated.selector));
        _announce(3, 0, FOREVER);
        vm.expectRevert(abi.encodeWithSelector(I.CP7_DecisionOutdated.selector));
        _announce(5, 0, FOREVER);
        _announce(4, 0, FOREVER);
    }

    function test_CP7_aDecisionDoesNotReachTheCheckpointsAfterARevert() public {
        _announce(3, 0, FOREVER);
        vm.warp(NOW + TURN + 1);
        revertChain();
        extend(7);
        vm.warp(NOW + TURN + 2);
        vm.expectRevert(abi.encodeWithSelector(I.CP7_DecisionOutdated.selector));
        _announce(3, 0, FOREVER);
        vm.expectRevert(abi.encodeWithSelector(I.CP7_DecisionOutdated.selector));
        _announce(3, 2, FOREVER);
        _announce(3, 1, FOREVER);
    }

    function test_CP7_aDecisionExpires() public {
        vm.expectRevert(abi.encodeWithSelector(Registry.CP3_DecisionExpired.selector, NOW - 1));
        _announce(3, 0, NOW - 1);
    }

    function test_CP7_onlyTheGovernorDecides() public {
        vm.expectRevert(abi.encodeWithSelector(Registry.CP5_OnlyGovernor.selector, SAFE));
        state.announceEarlyRevert(3, 0, FOREVER);
    }

    function test_CP7_withoutAGovernor_theZeroAddressDecidesNothing() public {
        firstGovernor = address(0);
        delete chain;
        deployTrusting(Defaults.parameters());
        extend(3);
        vm.warp(NOW + 1);
        vm.expectRevert(abi.encodeWithSelector(Registry.CP5_OnlyGovernor.selector, address(0)));
        vm.prank(address(0));
        state.announceEarlyRevert(0, 0, FOREVER);
    }

    function test_CP7_theGovernorCannotPutARevertOff() public {
        _announce(3, 0, FOREVER);
        vm.warp(NOW + 60);
        vm.expectRevert(abi.encodeWithSelector(I.CP4_AlreadyAnnounced.selector, NOW + TURN));
        _announce(3, 0, FOREVER);
    }

    /// @dev The contract tells by their times whether an update has cancelled an announcement.
    function test_CP7_noAnnouncementInTheSecondOfAnUpdate() public {
        settle(3, 4, SUBMITTER);
        vm.expectRevert(abi.encodeWithSelector(I.CP4_NotDue.selector, NOW));
        _announce(4, 0, FOREVER);
    }

    function test_CP7_needsAnUnprovenCheckpointAndAVerifier() public {
        settle(3, 6, SUBMITTER);
        vm.warp(NOW + 1);
        vm.expectRevert(abi.encodeWithSelector(I.CP4_NothingUnproven.selector));
        _announce(6, 0, FOREVER);
        extend(9);
        vm.warp(NOW + 2);
        for (uint8 system = 1; system <= 2; ++system) {
            vm.prank(SAFE);
            registry.switchOff(address(state), system, FOREVER, 0, "");
        }
        vm.expectRevert(abi.encodeWithSelector(I.ST11_NoVerifier.selector));
        _announce(6, 0, FOREVER);
    }

    function _announce(uint64 tipNumber, uint32 generation, uint64 validUntil) private {
        vm.prank(SAFE);
        state.announceEarlyRevert(tipNumber, generation, validUntil);
    }
}
