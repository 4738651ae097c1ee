// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity ^0.8.37;

import {L1Bridge} from "../../../examples/ether-bridge/L1Bridge.sol";
import {L2Bridge} from "../../../examples/ether-bridge/L2Bridge.sol";
import {TrieBuilder} from "./TrieBuilder.sol";
import {KeccakHeader} from "lignum/contracts/src/KeccakHeader.sol";
import {Header} from "lignum/contracts/src/ProvenHeader.sol";
import {ICheckpointRegistry} from "lignum/contracts/src/interfaces/ICheckpointRegistry.sol";
import {LibRLP} from "solady/utils/LibRLP.sol";

interface Vm {
    function assertEq(uint256, uint256) external pure;
    function assertEq(bytes32, bytes32) external pure;
    function assertGe(uint256, uint256) external pure;
    function chainId(uint256) external;
    function deal(address, uint256) external;
    function expectPartialRevert(bytes4) external;
    function expectRevert() external;
    function load(address, bytes32) external view returns (bytes32);
    function prank(address sender, address origin) external;
}

/// @notice A STAND-IN for the registry and the state update. `Bridge.heavy.test.ts` has the real ones.
contract Rollup {
    mapping(bytes32 => bool) private _isOpen;

    function settle(Header memory header) external {
        _isOpen[KeccakHeader.hash(header)] = true;
    }

    function stateUpdate() external view returns (address) {
        return address(this);
    }

    function boundary(bytes32 hash) external view returns (bool, uint64, uint184) {
        return (_isOpen[hash], 0, 0);
    }
}

/// @notice Both bridges in one EVM. This contract is the relayer. The proofs are of the L2 bridge's real storage.
abstract contract TwoChains {
    using LibRLP for LibRLP.List;

    struct Claim {
        L1Bridge.Withdrawal withdrawal;
        Header batch;
        bytes[] accountProof;
        bytes[] storageProof;
        uint256 inlineNodes;
        bytes32 storageRoot;
    }

    Vm internal constant vm = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));
    uint256 internal constant RESERVE = 2 ** 128;

    Rollup internal rollup = new Rollup();
    L2Bridge internal l2 = new L2Bridge(address(this));
    L1Bridge internal l1 = new L1Bridge(ICheckpointRegistry(address(rollup)), address(l2));
    L1Bridge.Withdrawal[] internal withdrawals;

    constructor() {
        vm.deal(address(l2), RESERVE);
    }

    function _deposit(address to, uint256 amount) internal {
        vm.deal(address(this), amount);
        l1.deposit{value: amount}(to);
    }

    function _relay(uint256 most) internal {
        uint256 first = l2.deliveredCount();
        l2.deliver(first, abi.decode(abi.encode(l1.depositsFrom(first, most)), (L2Bridge.Deposit[])));
    }

    function _invent(address to, uint96 amount) internal {
        L2Bridge.Deposit[] memory deposits = new L2Bridge.Deposit[](1);
        deposits[0] = L2Bridge.Deposit(to, amount);
        l2.deliver(l2.deliveredCount(), deposits);
    }

    function _withdraw(address from, address to, uint256 amount) internal {
        withdrawals.push(L1Bridge.Withdrawal(l2.withdrawalCount(), to, l2.inbox()));
        vm.prank(from, from);
        l2.withdraw{value: amount}(to);
    }

    function _slotOf(L1Bridge.Withdrawal memory withdrawal) internal pure returns (bytes32) {
        return keccak256(abi.encode(keccak256(abi.encode(withdrawal)), 0));
    }

    /// @dev Settles a state with the first `count` withdrawals, and proves one. `owner` has that storage.
    function _claim(uint256 id, uint256 count, address owner) internal returns (Claim memory claim) {
        TrieBuilder.Entry[] memory slots = new TrieBuilder.Entry[](count);
        for (uint256 i; i < count; ++i) {
            bytes32 slot = _slotOf(withdrawals[i]);
            slots[i] =
                TrieBuilder.Entry(keccak256(abi.encode(slot)), LibRLP.encode(uint256(vm.load(address(l2), slot))));
        }
        claim.withdrawal = withdrawals[id];
        TrieBuilder.Proof memory proof;
        (claim.storageRoot, proof) = TrieBuilder.prove(slots, keccak256(abi.encode(_slotOf(claim.withdrawal))));
        (claim.storageProof, claim.inlineNodes) = (proof.nodes, proof.inlineNodes);

        LibRLP.List memory fields = LibRLP.p(1).p(address(l2).balance).p(abi.encode(claim.storageRoot));
        TrieBuilder.Entry[] memory accounts = new TrieBuilder.Entry[](2);
        accounts[0] =
            TrieBuilder.Entry(keccak256(abi.encodePacked(owner)), fields.p(abi.encode(owner.codehash)).encode());
        accounts[1] = TrieBuilder.Entry(keccak256("another account"), accounts[0].value);
        (claim.batch.stateRoot, proof) = TrieBuilder.prove(accounts, accounts[0].path);
        claim.accountProof = proof.nodes;
        rollup.settle(claim.batch);
    }

    function _claim(uint256 id) internal returns (Claim memory) {
        return _claim(id, withdrawals.length, address(l2));
    }

    function _pay(Claim memory claim) internal {
        l1.pay(claim.withdrawal, claim.batch, claim.accountProof, claim.storageProof);
    }
}
