// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {Poseidon2} from "../src/Poseidon2.sol";
import {Header, ProvenHeader} from "../src/ProvenHeader.sol";
import {Defaults} from "./Defaults.sol";
import {Deploy} from "./Deploy.sol";
import {Settlement} from "./Settlement.sol";

/// @notice The bridge as its users call it.
interface Bridge {
    function deposit() external payable;
    function requestWithdrawal() external;
    function withdraw(Header calldata, address owner, uint256 balance, uint256 withdrawn, uint256[3][] calldata)
        external;
    function inbox() external view returns (bytes32);
    function accountOf(address owner) external view returns (uint256);
    function paid(address owner) external view returns (uint256);
}

/// @dev The rollup's circuit is tested in `test/proofs/circuits/Bridge.slow.test.ts`.
contract BridgeTest is Settlement {
    uint256 private constant DEPTH = 1;
    address private constant ALICE = address(0xA11CE);
    address private constant BOB = address(0xB0B);

    Bridge private bridge;

    function setUp() public {
        deployTrusting(Defaults.parameters());
        bridge = Bridge(Deploy.create("Bridge", abi.encode(registry, DEPTH)));
    }

    function test_chainsTheMessagesAsTheCircuitDoes() public {
        deposit(ALICE, 5);
        deposit(BOB, 7);
        vm.prank(ALICE);
        bridge.requestWithdrawal();
        // The circuit's test has the same value.
        bytes32 expected = 0x0f53401f1e6924d0fc83764335140de45206208ae4124877b0e9faff87dffc2b;
        vm.assertEq(bridge.inbox(), expected);
    }

    function test_ST9_paysEachWithdrawalOnce() public {
        deposit(ALICE, 5 ether);
        Header memory first = settleWith(1, 1 ether, 4 ether);
        withdraw(first, ALICE, 1 ether, 4 ether);
        vm.assertEq(ALICE.balance, 4 ether);
        refuseToPay(first, 1 ether, 4 ether);

        deposit(ALICE, 2 ether);
        Header memory second = settleWith(2, 0, 7 ether);
        withdraw(second, ALICE, 0, 7 ether);
        vm.assertEq(ALICE.balance, 7 ether);
        refuseToPay(first, 1 ether, 4 ether);
        refuseToPay(second, 0, 7 ether);
    }

    function test_ST10_aSuccessorPaysNothingTwice() public {
        deposit(ALICE, 5 ether);
        Header memory header = settleWith(1, 0, 5 ether);
        withdraw(header, ALICE, 0, 5 ether);
        installSuccessor();
        refuseToPay(header, 0, 5 ether);
        refuseToPay(settleWith(2, 0, 5 ether), 0, 5 ether);
    }

    function test_ST9_refusesABlockWithInventedMessages() public {
        deposit(ALICE, 5 ether);
        bytes32 invented = bytes32(uint256(bridge.inbox()) + 1);
        Header memory header = settleHeader(1, bytes32(rootWith(0, 5 ether)), invented);
        vm.expectRevert(abi.encodeWithSignature("UnknownInbox(bytes32)", invented));
        withdraw(header, ALICE, 0, 5 ether);
    }

    function test_ST9_refusesWhatIsNotInTheState() public {
        deposit(ALICE, 5 ether);
        deposit(BOB, 5 ether);
        Header memory header = settleWith(1, 0, 5 ether);
        uint256 root = rootWith(0, 6 ether);
        vm.expectRevert(abi.encodeWithSignature("NotInState(bytes32,bytes32)", root, header.stateRoot));
        withdraw(header, ALICE, 0, 6 ether);
        vm.expectRevert(abi.encodeWithSignature("WrongDepth(uint256,uint256)", 2, DEPTH));
        bridge.withdraw(header, ALICE, 0, 5 ether, new uint256[3][](2));
        ++header.timestamp;
        vm.expectRevert(abi.encodeWithSignature("ST9_NotProven(bytes32)", ProvenHeader.hash(header)));
        withdraw(header, ALICE, 0, 5 ether);
    }

    function test_opensAnAccountWithTheFirstDeposit() public {
        vm.expectRevert(abi.encodeWithSignature("NoAccount()"));
        bridge.requestWithdrawal();
        vm.expectRevert(abi.encodeWithSignature("NothingToDeposit()"));
        bridge.deposit();
        for (uint160 i = 1; i < 4; ++i) {
            deposit(address(i), 1);
            deposit(address(i), 1);
            vm.assertEq(bridge.accountOf(address(i)), i);
        }
        vm.deal(ALICE, 1);
        vm.prank(ALICE);
        vm.expectRevert(abi.encodeWithSignature("NoRoom()"));
        bridge.deposit{value: 1}();
    }

    function deposit(address owner, uint256 amount) private {
        vm.deal(owner, owner.balance + amount);
        vm.prank(owner);
        bridge.deposit{value: amount}();
    }

    function withdraw(Header memory header, address owner, uint256 balance, uint256 withdrawn) private {
        bridge.withdraw(header, owner, balance, withdrawn, siblings());
    }

    function refuseToPay(Header memory header, uint256 balance, uint256 withdrawn) private {
        vm.expectRevert(abi.encodeWithSignature("NothingToPay()"));
        withdraw(header, ALICE, balance, withdrawn);
    }

    function siblings() private pure returns (uint256[3][] memory path) {
        path = new uint256[3][](DEPTH);
        path[0] = [uint256(1), 2, 3];
    }

    /// @notice The state root when Alice has the first account.
    function rootWith(uint256 balance, uint256 withdrawn) private pure returns (uint256) {
        uint256[] memory leaf = new uint256[](2);
        (leaf[0], leaf[1]) = (balance, withdrawn);
        return Poseidon2.rootOf(Poseidon2.hash(leaf), 1, siblings());
    }

    /// @notice Settles a block that took in all messages, after which Alice's account is as stated.
    function settleWith(uint64 number, uint256 balance, uint256 withdrawn) private returns (Header memory) {
        return settleHeader(number, bytes32(rootWith(balance, withdrawn)), bridge.inbox());
    }
}
