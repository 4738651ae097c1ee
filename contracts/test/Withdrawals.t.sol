// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {Poseidon2} from "../src/Poseidon2.sol";
import {Header, ProvenHeader} from "../src/ProvenHeader.sol";
import {Defaults} from "./Defaults.sol";
import {Deploy} from "./Deploy.sol";
import {Settlement} from "./Settlement.sol";

/// @notice The example of a bridge as its users call it.
interface Bridge {
    function withdraw(Header calldata, uint256 account, address owner, uint256 balance, uint256[3][] calldata) external;
    function paid(uint256 account) external view returns (uint256);
}

/// @dev Equality of hashes with the rollup's is checked in `test/chains/l1/`, where a real block is proven.
contract WithdrawalsTest is Settlement {
    uint256 private constant DEPTH = 3;
    uint256 private constant ACCOUNT = 27;
    address private constant OWNER = address(0xA11CE);

    Bridge private bridge;

    function setUp() public {
        deployTrusting(Defaults.parameters());
        bridge = Bridge(Deploy.create("Withdrawals", abi.encode(registry, DEPTH)));
        vm.deal(address(bridge), 10 ether);
    }

    function test_ST9_paysEachPartOfABalanceOnce() public {
        Header memory first = settleWith(1, 2 ether);
        bridge.withdraw(first, ACCOUNT, OWNER, 2 ether, siblings());
        vm.assertEq(OWNER.balance, 2 ether);
        vm.expectRevert(abi.encodeWithSignature("NothingToWithdraw()"));
        bridge.withdraw(first, ACCOUNT, OWNER, 2 ether, siblings());

        bridge.withdraw(settleWith(2, 5 ether), ACCOUNT, OWNER, 5 ether, siblings());
        vm.assertEq(OWNER.balance, 5 ether);
        vm.assertEq(bridge.paid(ACCOUNT), 5 ether);
        vm.expectRevert(abi.encodeWithSignature("NothingToWithdraw()"));
        bridge.withdraw(first, ACCOUNT, OWNER, 2 ether, siblings());
    }

    function test_ST10_theBridgeFollowsASuccessor() public {
        Header memory last = settleWith(1, 2 ether);
        installSuccessor();
        bridge.withdraw(last, ACCOUNT, OWNER, 2 ether, siblings());
        bridge.withdraw(settleWith(2, 5 ether), ACCOUNT, OWNER, 5 ether, siblings());
        vm.assertEq(OWNER.balance, 5 ether);
    }

    function test_ST9_refusesWhatNoUpdateEndedAt() public {
        Header memory header = settleWith(1, 2 ether);
        ++header.timestamp;
        vm.expectRevert(abi.encodeWithSignature("ST9_NotProven(bytes32)", ProvenHeader.hash(header)));
        bridge.withdraw(header, ACCOUNT, OWNER, 2 ether, siblings());
    }

    function test_ST9_refusesPathsOfAnotherTree() public {
        Header memory header = settleWith(1, 2 ether);
        vm.expectRevert(abi.encodeWithSignature("WrongDepth(uint256,uint256)", 2, DEPTH));
        bridge.withdraw(header, ACCOUNT, OWNER, 2 ether, new uint256[3][](2));
        vm.expectRevert(abi.encodeWithSignature("NoSuchLeaf(uint256,uint256)", ACCOUNT + 64, DEPTH));
        bridge.withdraw(header, ACCOUNT + 64, OWNER, 2 ether, siblings());
        uint256 root = rootWith(3 ether);
        vm.expectRevert(abi.encodeWithSignature("NotInState(bytes32,bytes32)", root, header.stateRoot));
        bridge.withdraw(header, ACCOUNT, OWNER, 3 ether, siblings());
        uint256[3][] memory same = siblings();
        same[1][2] += ORDER;
        vm.expectRevert(abi.encodeWithSignature("NotInField(uint256)", same[1][2]));
        bridge.withdraw(header, ACCOUNT, OWNER, 2 ether, same);
        same[1][2] = ORDER;
        vm.expectRevert(abi.encodeWithSignature("NotInField(uint256)", ORDER));
        bridge.withdraw(header, ACCOUNT, OWNER, 2 ether, same);
    }

    function test_ST9_aFailedPaymentChangesNothing() public {
        Header memory header = settleWith(1, 20 ether);
        vm.expectRevert(abi.encodeWithSignature("PaymentFailed()"));
        bridge.withdraw(header, ACCOUNT, OWNER, 20 ether, siblings());
        vm.assertEq(bridge.paid(ACCOUNT), 0);
    }

    uint256 private constant ORDER = 21888242871839275222246405745257275088548364400416034343698204186575808495617;

    function siblings() private pure returns (uint256[3][] memory path) {
        path = new uint256[3][](DEPTH);
        for (uint256 level; level < DEPTH; ++level) {
            path[level] = [3 * level, 3 * level + 1, 3 * level + 2];
        }
    }

    function rootWith(uint256 balance) private pure returns (uint256) {
        uint256[] memory leaf = new uint256[](3);
        (leaf[0], leaf[1]) = (uint160(OWNER), balance);
        return Poseidon2.rootOf(Poseidon2.hash(leaf), ACCOUNT, siblings());
    }

    /// @notice Settles a block after which the owner's account has a balance.
    function settleWith(uint64 number, uint256 balance) private returns (Header memory) {
        return settleHeader(number, bytes32(rootWith(balance)), 0);
    }
}
