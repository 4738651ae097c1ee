// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {MarketRules} from "../src/Parameters.sol";
import {IRewardVault} from "../src/interfaces/IRewardVault.sol";
import {IStateUpdate as I} from "../src/interfaces/IStateUpdate.sol";
import {Defaults} from "./Defaults.sol";
import {Deploy} from "./Deploy.sol";
import {Settlement} from "./Settlement.sol";
import {Signers} from "./Signers.sol";

interface IWindDown is I {
    function sweep() external;
}

/// @notice The successor that ends a rollup.
/// @dev An isolated call has no base fee.
/// forge-config: default.isolate = false
contract WindDownTest is Settlement {
    address private constant TEAM = address(0x7EA4);

    IWindDown private end;

    function setUp() public {
        vm.warp(START);
        vm.fee(1 gwei);
        deployTrusting(Defaults.parameters());
    }

    /// forge-config: default.fuzz.runs = 24
    function testFuzz_returnsAllThatNoProverHasEarned(bool rollover, bool assigned, uint72 held) public {
        MarketRules memory rules = Defaults.market();
        (rules.rollover, rules.assignedBlocks) = (rollover, assigned);
        deployTrusting(Defaults.parameters(rules));
        fundSettlement(held);
        enroll(prover(1), 2);
        _name();
        settle(0, 4, SUBMITTER);
        (uint256 unearned, uint256 credit) = (_unearned(), vault.creditOf(prover(1)));
        registry.installSuccessor();
        vm.assertEq(_unearned(), vault.redundancyReserve());

        vm.warp(block.timestamp + 2 hours);
        end.sweep();
        vm.assertLt(_unearned(), rules.updateBlocks, "more than the rounding stays");
        vault.claim(TEAM);
        vm.assertEq(TEAM.balance, unearned - _unearned());
        vm.assertEq(vault.creditOf(prover(1)), credit);
        vm.assertEq(vault.owed(), 0);
    }

    function test_RW9_leavesTheMoneyForDebts() public {
        _name();
        registry.installSuccessor();
        // The vault is empty now, so the next state update makes debts.
        installSuccessor();
        extend(40);
        settle(0, 40, SUBMITTER);
        fund(vault.owed() + 1 ether);
        uint256 owed = vault.owed();
        vm.assertTrue(owed != 0);
        _nameAnother();
        registry.installSuccessor();
        vm.assertEq(vault.unallocated(), owed);
        vm.assertEq(vault.owed(), owed);
    }

    function test_ST9_keepsProvenBlocksOpen_andTakesNoOthers() public {
        _name();
        settle(0, 4, SUBMITTER);
        extend(8);
        I.Update memory update = unproven(4, 8);
        registry.installSuccessor();
        (bool proven,,) = end.boundary(blockHash(4));
        vm.assertTrue(proven);
        (proven,,) = end.boundary(blockHash(8));
        vm.assertFalse(proven);
        vm.expectRevert(abi.encodePacked(I.ST11_NoVerifier.selector));
        end.submit(update);
        vm.expectRevert(abi.encodeWithSelector(IRewardVault.RW5_OnlyStateUpdate.selector, state));
        state.submit(update);

        installSuccessor();
        assertTip(4);
    }

    function test_ST10_keepsBlocksOpenThatWereSettledBeforeAnUpgrade() public {
        extend(4);
        extend(8);
        settle(0, 6, SUBMITTER);
        installSuccessor();
        _nameAnother();
        registry.installSuccessor();
        (bool proven,,) = end.boundary(blockHash(4));
        vm.assertTrue(proven);

        installSuccessor();
        (proven,,) = state.boundary(blockHash(4));
        vm.assertTrue(proven);
        vm.assertEq(state.senderOf(prover(1)), address(0));
    }

    function test_ST11_holdsNothingAgainstProvers() public {
        _name();
        state.announceRevert();
        vm.expectEmit(true, true, true, true, address(end));
        emit I.VerifierSwitchedOff(2);
        registry.installSuccessor();
        (bool inFallback,,,) = end.turn();
        vm.assertFalse(inFallback);
        vm.assertEq(end.idleSince() + end.revertDueAt(), 0);
        vm.assertEq(address(end.verifierOf(1)), address(0));
        vm.expectRevert(abi.encodePacked(I.ST11_NoVerifier.selector));
        end.announceRevert();
    }

    function test_ST10_onlyTheRegistryInstallsIt_andOnlyOnce() public {
        _name();
        vm.expectRevert(abi.encodeWithSelector(IRewardVault.RW5_OnlyStateUpdate.selector, end));
        end.sweep();
        vm.expectRevert(abi.encodeWithSelector(I.ST10_OnlyRegistry.selector, this));
        end.takeOffice(state);
        registry.installSuccessor();
        vm.prank(address(registry));
        vm.expectRevert(abi.encodePacked(I.ST10_OnlyOnce.selector));
        end.takeOffice(end);
    }

    function test_needsAnAccountForTheMoney() public {
        vm.expectRevert(abi.encodePacked(I.ST8_NoSubmitter.selector));
        Deploy.create("WindDown", abi.encode(vault, address(0), 2));
    }

    /// @dev Registers block 4, names a wind-down, and waits until it is due.
    function _name() private {
        extend(4);
        _nameAnother();
    }

    function _nameAnother() private {
        end = IWindDown(Deploy.create("WindDown", abi.encode(vault, TEAM, 2)));
        bytes32 digest = registry.successorDigest(address(end), type(uint64).max);
        registry.nameSuccessor(address(end), type(uint64).max, 7, Signers.decide(FIRST_VALIDATOR, 7, digest));
        vm.warp(block.timestamp + 7 days);
    }

    function _unearned() private view returns (uint256) {
        return vault.unallocated() + vault.protocolReserve() + vault.redundancyReserve() + vault.settlementFund();
    }
}
