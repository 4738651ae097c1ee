// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {Poseidon2} from "../src/Poseidon2.sol";
import {Header, ProvenHeader} from "../src/ProvenHeader.sol";
import {Checkpoint, checkpointId} from "../src/Types.sol";
import {IStateUpdate as I} from "../src/interfaces/IStateUpdate.sol";
import {Defaults} from "./Defaults.sol";
import {Deploy} from "./Deploy.sol";
import {Settlement} from "./Settlement.sol";
import {Bridge} from "./Withdrawals.t.sol";

/// @notice The verifier accepts everything, and the validators are honest.
contract FalseTipTest is Settlement {
    address private constant THIEF = address(0xBAD);
    address private constant OWNER = address(0xA11CE);

    Bridge private bridge;

    function setUp() public {
        vm.warp(START);
        deployTrusting(Defaults.parameters());
        bridge = Bridge(Deploy.create("Withdrawals", abi.encode(registry, 3)));
        vm.deal(address(bridge), 10 ether);
    }

    function test_ST9_aBridgeRefusesAnInventedBlock() public {
        extend(4);
        Header memory invented = forge(1);
        refuseToPay(invented);
        installSuccessor();
        refuseToPay(invented);
    }

    function test_ST9_aForgedUpdateToACheckpointOpensOnlyTheCertifiedBlock() public {
        extend(2);
        Header memory invented = inventedHeader();
        I.Update memory update = unproven(0, 2);
        update.leaves[0].blockHash = ProvenHeader.hash(invented);
        submit(update);
        refuseToPay(invented);
        vm.assertTrue(isOpen(2));
    }

    function test_ST9_aForgedUpdateDoesNotCloseAnOpenBlock() public {
        extend(4);
        settle(0, 4, SUBMITTER);
        extend(8);
        I.Update memory forged = unproven(4, 5);
        forged.leaves[0].blockHash = blockHash(4);
        submit(forged);
        (bool proven, uint64 number,) = state.boundary(blockHash(4));
        vm.assertTrue(proven && number == 4);
    }

    function test_ST11_aSuccessorShowsThatItSkipsProofs() public {
        Checkpoint memory far = extend(2000);
        I plain = nameSuccessor(genesis);
        (bytes32 id, uint64 number) = plain.resumeAt();
        vm.assertTrue(id == 0 && number == 0);
        vm.recordLogs();
        I skipping = nameSuccessor(far);
        vm.assertEq(vm.getRecordedLogs()[0].topics[0], I.ResumePlanned.selector);
        (id, number) = skipping.resumeAt();
        vm.assertTrue(id == checkpointId(far) && number == 2000);
        vm.assertTrue(address(plain).codehash != address(skipping).codehash);
    }

    function test_ST2_aLaterCheckpointDoesNotHideTheOneAtEnd() public {
        extend(2);
        extend(4);
        I.Update memory update = unproven(0, 2);
        update.checkpoints = passed(4);
        update.leaves[1].blockHash = blockHash(9);
        vm.expectRevert(abi.encodeWithSelector(I.ST2_NotThroughCheckpoint.selector, blockHash(9), blockHash(2)));
        state.submit(update);
    }

    function test_ST9_anUpdateOpensTheNewestCheckpointThatItPasses() public {
        extend(2);
        extend(4);
        extend(8);
        settle(0, 5, SUBMITTER);
        vm.assertTrue(!isOpen(2) && isOpen(4) && !isOpen(5) && !isOpen(8));
        settle(5, 7, SUBMITTER);
        vm.assertTrue(!isOpen(7) && !isOpen(8));
        settle(7, 8, SUBMITTER);
        vm.assertTrue(isOpen(4) && isOpen(8));
    }

    function test_ST10_openBlocksOutlastUpgrades_butNoRecovery() public {
        extend(2);
        extend(4);
        Checkpoint memory last = extend(8);
        settle(0, 3, SUBMITTER);
        installSuccessor();
        settle(3, 6, SUBMITTER);
        installSuccessor();
        installSuccessor();
        vm.assertTrue(isOpen(2) && !isOpen(3) && isOpen(4) && !isOpen(6) && !isOpen(8));

        I.Update memory forged = unproven(6, 7);
        forged.leaves[0].blockHash = blockHash(4);
        submit(forged);
        (bool proven, uint64 number,) = state.boundary(blockHash(4));
        vm.assertTrue(proven && number == 4);

        nameSuccessor(last);
        registry.installSuccessor();
        installSuccessor();
        vm.assertFalse(isOpen(2) || isOpen(4) || isOpen(8));
    }

    function test_ST9_aFixedStateUpdateOpensNoBlockOfASuccessor() public {
        I trusted = state;
        Header memory before = settleHeader(1, 0, 0);
        installSuccessor();
        Header memory later = settleHeader(2, 0, 0);
        this.openIn(trusted, before);
        this.openIn(state, later);
        vm.expectRevert(abi.encodeWithSelector(ProvenHeader.ST9_NotProven.selector, ProvenHeader.hash(later)));
        this.openIn(trusted, later);
    }

    function openIn(I stateUpdate, Header memory header) external view {
        ProvenHeader.requireProven(header, stateUpdate);
    }

    function test_ST11_aRecoveryPaysNoFeeAndNoWithdrawalTwice() public {
        Header memory before = settleHeader(1, rootWith(OWNER, 2 ether), 0);
        chain.push(head);
        withdraw(before, OWNER, 2 ether);
        Checkpoint memory real = extend(4);
        // One invented block takes the fees of three.
        I.Update memory update = unproven(1, 2);
        (update.from, update.leaves[0].proverFees) = (ProvenHeader.hash(before), 3 * FEES);
        update.leaves[0].blockHash = ProvenHeader.hash(inventedHeader());
        submit(update);

        I next = nameSuccessor(real);
        registry.installSuccessor();
        state = next;
        assertTip(4);
        vm.assertTrue(!isOpen(4));
        refuseToPay(inventedHeader());
        vm.expectRevert(abi.encodeWithSelector(I.ST1_FromIsNotABoundary.selector, blockHash(2)));
        update.from = blockHash(2);
        state.submit(update);

        Header memory later = settleHeader(5, rootWith(OWNER, 3 ether), 0);
        withdraw(later, OWNER, 3 ether);
        vm.assertEq(OWNER.balance, 3 ether);
        vm.assertEq(vault.unallocated(), 1000 ether - 5 * FEES);
    }

    function test_ST11_aSuccessorDoesNotResumeBeforeTheTip() public {
        Checkpoint memory early = extend(2);
        extend(4);
        forge(3);
        nameSuccessor(early);
        vm.expectRevert(abi.encodeWithSelector(I.ST11_CannotResume.selector, checkpointId(early), 3));
        registry.installSuccessor();
    }

    function test_ST11_aSuccessorMayResumeAtTheTipsNumber() public {
        Checkpoint memory real = extend(2);
        extend(4);
        settle(0, 2, SUBMITTER);
        I next = nameSuccessor(real);
        registry.installSuccessor();
        state = next;
        assertTip(2);
    }

    function test_ST11_aSuccessorDoesNotResumeAtARevertedCheckpoint() public {
        Checkpoint memory real = extend(4);
        forge(1);
        vm.warp(START + 2 days);
        state.announceRevert();
        nameSuccessor(real);
        revertChain();
        vm.expectRevert(abi.encodeWithSelector(I.ST11_CannotResume.selector, checkpointId(real), 1));
        registry.installSuccessor();
    }

    /// @dev Settles blocks of which the last is invented.
    function forge(uint64 to) private returns (Header memory invented) {
        invented = inventedHeader();
        I.Update memory update = unproven(0, to);
        update.leaves[to - 1].blockHash = ProvenHeader.hash(invented);
        submit(update);
    }

    function isOpen(uint64 number) private view returns (bool proven) {
        (proven,,) = state.boundary(blockHash(number));
    }

    function refuseToPay(Header memory header) private {
        vm.expectRevert(abi.encodeWithSignature("ST9_NotProven(bytes32)", ProvenHeader.hash(header)));
        withdraw(header, THIEF, 10 ether);
    }

    function withdraw(Header memory header, address owner, uint256 balance) private {
        bridge.withdraw(header, 0, owner, balance, new uint256[3][](3));
    }

    function inventedHeader() private pure returns (Header memory header) {
        header.stateRoot = rootWith(THIEF, 10 ether);
    }

    function rootWith(address owner, uint256 balance) private pure returns (bytes32) {
        uint256[] memory account = new uint256[](3);
        (account[0], account[1]) = (uint160(owner), balance);
        return bytes32(Poseidon2.rootOf(Poseidon2.hash(account), 0, new uint256[3][](3)));
    }
}
