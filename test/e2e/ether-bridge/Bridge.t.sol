// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity ^0.8.37;

import {L1Bridge} from "../../../examples/ether-bridge/L1Bridge.sol";
import {L2Bridge} from "../../../examples/ether-bridge/L2Bridge.sol";
import {TwoChains} from "./TwoChains.sol";
import {TrieProof} from "@openzeppelin/contracts/utils/cryptography/TrieProof.sol";
import {ProvenHeader} from "lignum/contracts/src/ProvenHeader.sol";
import {ICheckpointRegistry} from "lignum/contracts/src/interfaces/ICheckpointRegistry.sol";

/// @notice Tries a call when it gets ether, and then refuses the ether.
contract Refuser {
    address private _target;
    bytes private _data;

    function tryCall(address target, bytes memory data) external {
        (_target, _data) = (target, data);
    }

    receive() external payable {
        (bool succeeded,) = _target.call(_data);
        require(succeeded && _target != address(0));
    }
}

contract BridgeTest is TwoChains {
    address private constant ALICE = address(0xa11ce);
    address private constant BOB = address(0xb0b);
    address private constant CAROL = address(0xca401);

    function _twoWithdrawals() private {
        _deposit(ALICE, 5 ether);
        _relay(1);
        _withdraw(ALICE, BOB, 1 ether);
        _withdraw(ALICE, CAROL, 2 ether);
    }

    function _refused(bytes4 reason, Claim memory claim) private {
        vm.expectPartialRevert(reason);
        _pay(claim);
    }

    function test_paysEachWithdrawalOnce() external {
        _twoWithdrawals();
        _pay(_claim(0));
        _refused(L1Bridge.AlreadyPaid.selector, _claim(0));
        _refused(L1Bridge.AlreadyPaid.selector, _claim(0, 1, address(l2)));
        _pay(_claim(1));
        vm.assertEq(BOB.balance, 1 ether);
        vm.assertEq(CAROL.balance, 2 ether);
        vm.assertEq(address(l1).balance, ALICE.balance);
    }

    function test_refusesAFalseRoot() external {
        _twoWithdrawals();
        Claim memory settled = _claim(0, 1, address(l2));
        Claim memory later = _claim(1);
        later.batch.number = 7;
        _refused(ProvenHeader.ST9_NotProven.selector, later);
        later.batch = settled.batch;
        _refused(TrieProof.TrieProofTraversalError.selector, later);
        later.accountProof = settled.accountProof;
        _refused(TrieProof.TrieProofTraversalError.selector, later);
    }

    function test_refusesAnothersProof() external {
        _twoWithdrawals();
        L1Bridge.Withdrawal[4] memory others = [
            withdrawals[0],
            L1Bridge.Withdrawal(1, BOB, l2.inbox()),
            L1Bridge.Withdrawal(2, CAROL, l2.inbox()),
            L1Bridge.Withdrawal(1, CAROL, 0)
        ];
        Claim memory claim = _claim(1);
        for (uint256 i; i < others.length; ++i) {
            claim.withdrawal = others[i];
            vm.expectRevert();
            _pay(claim);
        }
        vm.assertEq(address(l1).balance, 5 ether);
    }

    function test_refusesTheStorageOfAnotherContract() external {
        _twoWithdrawals();
        Claim memory claim = _claim(0, 2, address(rollup));
        vm.expectRevert();
        _pay(claim);
    }

    function test_anInventedDepositFreezesOnlyLaterWithdrawals() external {
        _twoWithdrawals();
        _invent(ALICE, 1000 ether);
        _withdraw(ALICE, BOB, 1 ether);
        Claim memory theft = _claim(2);
        _refused(L1Bridge.UnknownInbox.selector, theft);
        theft.withdrawal.inbox = l1.inbox();
        vm.expectRevert();
        _pay(theft);
        _pay(_claim(0));
        vm.assertEq(BOB.balance, 1 ether);
    }

    function test_refusesWithdrawalsAfterAChangedOrRepeatedDeposit(bool isRepeated) external {
        _deposit(ALICE, 5 ether);
        if (isRepeated) _relay(1);
        _invent(ALICE, isRepeated ? 5 ether : 5 ether + 1);
        _withdraw(ALICE, BOB, 1);
        _refused(L1Bridge.UnknownInbox.selector, _claim(0));
    }

    function test_onlyTheRelayerDeliversAndOnlyTheNextDeposit() external {
        _twoWithdrawals();
        L2Bridge.Deposit[] memory none;
        for (uint256 first; first < 3; first += 2) {
            vm.expectPartialRevert(L2Bridge.NotNext.selector);
            l2.deliver(first, none);
        }
        vm.expectPartialRevert(L2Bridge.NotRelayer.selector);
        vm.prank(ALICE, ALICE);
        l2.deliver(1, none);
    }

    function test_aRecipientCanNeitherRefuseNorBePaidTwice() external {
        Refuser refuser = new Refuser();
        _deposit(address(refuser), 1 ether);
        _deposit(ALICE, 5 ether);
        _relay(2);
        vm.assertEq(address(refuser).balance, 1 ether);
        _withdraw(ALICE, address(refuser), 2 ether);
        Claim memory c = _claim(0);
        refuser.tryCall(address(l1), abi.encodeCall(l1.pay, (c.withdrawal, c.batch, c.accountProof, c.storageProof)));
        _pay(c);
        vm.assertEq(address(refuser).balance, 3 ether);
        vm.assertEq(address(l1).balance, 4 ether);
    }

    function test_plainTransfersWorkOnlyFromAccountsWithAKey() external {
        vm.deal(ALICE, 2 ether);
        vm.deal(address(this), 2 ether);
        address[2] memory bridges = [address(l1), address(l2)];
        for (uint256 i; i < 2; ++i) {
            (bool succeeded,) = bridges[i].call{value: 1 ether}("");
            require(!succeeded);
            vm.prank(ALICE, ALICE);
            (succeeded,) = bridges[i].call{value: 1 ether}("");
            require(succeeded);
        }
        require(
            l1.depositsFrom(0, 9)[0].to == ALICE && l1.depositsFrom(1, 9).length + l1.depositsFrom(5, 9).length == 0
        );
        vm.assertEq(l2.amountOf(keccak256(abi.encode(0, ALICE, 0))), 1 ether);
    }

    function test_refusesWhatWouldBeLost() external {
        vm.deal(address(this), 2 ** 97);
        vm.expectPartialRevert(L1Bridge.DepositTooSmall.selector);
        l1.deposit{value: 0.001 ether - 1}(ALICE);
        vm.expectPartialRevert(L1Bridge.NoRecipient.selector);
        l1.deposit{value: 1 ether}(address(l2));
        vm.expectPartialRevert(L1Bridge.NoRecipient.selector);
        l1.deposit{value: 1 ether}(address(0));
        vm.expectRevert();
        l1.deposit{value: 2 ** 96}(ALICE);
        vm.expectPartialRevert(L2Bridge.NoRecipient.selector);
        l2.withdraw{value: 1}(address(0));
        vm.expectPartialRevert(L2Bridge.NoAmount.selector);
        l2.withdraw(ALICE);
    }

    function test_deploysOnlyOnTestChains() external {
        vm.chainId(1);
        vm.expectPartialRevert(L1Bridge.NotATestChain.selector);
        new L1Bridge(ICheckpointRegistry(address(rollup)), address(l2));
    }

    /// @dev A search found these recipients, whose paths share four bytes. So both leaves have less than 32 bytes.
    function test_paysFromInlineNodes() external {
        address[2] memory recipients = [address(0x136a7), address(0x2d50c)];
        vm.deal(address(l1), 2);
        vm.deal(ALICE, 2);
        _withdraw(ALICE, recipients[0], 1);
        _withdraw(ALICE, recipients[1], 1);
        for (uint256 id; id < 2; ++id) {
            Claim memory claim = _claim(id);
            vm.assertEq(claim.inlineNodes, 1);
            vm.assertEq(claim.storageRoot, 0x6e671d8e333c0c1c47ec75a3525f3c7da8df3984008706bf5667efdfae585e6c);
            _pay(claim);
            vm.assertEq(recipients[id].balance, 1);
        }
    }

    /// @dev Here and above, the storage root is the one that `geth dump` shows for a genesis with the same storage.
    function test_paysFromATrieWithTenThousandEntries() external {
        vm.deal(address(l1), 1 ether);
        vm.deal(ALICE, 1 ether);
        for (uint256 id; id < 10_000; ++id) {
            _withdraw(ALICE, BOB, id + 1);
        }
        Claim memory claim = _claim(7_777);
        vm.assertEq(claim.storageRoot, 0xc760a6ccfc8c28775904d3c2e84a95be3c7017d1016c4c24be6c684b01895d70);
        vm.assertGe(claim.storageProof.length, 4);
        _pay(claim);
        vm.assertEq(BOB.balance, 7_778);
    }
}
