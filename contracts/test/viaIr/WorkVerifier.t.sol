// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {Leaf} from "../../src/Types.sol";
import {WorkVerifier} from "../../src/WorkVerifier.sol";
import {Base} from "../Base.sol";

/// @notice A stand-in whose proof is the root of the work. An empty one always passes.
contract RootVerifier is WorkVerifier {
    bytes32 public verifyingKeysHash;

    function _verify(bytes32, bytes32, bytes32, bytes32 work, address, bytes calldata proof)
        internal
        pure
        override
        returns (bool)
    {
        return proof.length == 0 || bytes32(proof) == work;
    }
}

contract WorkVerifierTest is Base {
    RootVerifier private verifier = new RootVerifier();

    function test_RW3_theWorkIsTheTreeThatTheProofDescribes() public view {
        bytes32 leftFirst = _merge(_merge(_leaf(0), _leaf(1), 0), _leaf(2), 1);
        bytes32 rightFirst = _merge(_leaf(0), _merge(_leaf(1), _leaf(2), 0), 1);
        vm.assertTrue(_verifyThree(2, 0, abi.encodePacked(hex"000101", leftFirst)));
        vm.assertTrue(_verifyThree(2, 0, abi.encodePacked(hex"000002", rightFirst)));
        vm.assertFalse(_verifyThree(2, 0, abi.encodePacked(hex"000002", leftFirst)));
    }

    function test_ST3_everyMergeHasOneMerger() public {
        vm.expectRevert(abi.encodeWithSelector(WorkVerifier.ST3_MergerCount.selector, 3, 2));
        _verifyThree(3, 0, hex"000101");
    }

    function test_ST3_theProofHasAByteForEachBlock() public {
        vm.assertTrue(_verifyThree(2, 0, hex"000101"));
        vm.expectRevert(abi.encodeWithSelector(WorkVerifier.ST3_ProofTooShort.selector, 2, 3));
        _verifyThree(2, 0, hex"0001");
    }

    function test_ST3_theAncestryNamesOnlyTheCheckpointsBlock() public {
        vm.assertTrue(_verifyThree(2, 1, hex"000101"));
        vm.expectRevert(abi.encodeWithSelector(WorkVerifier.ST3_AncestryNotNeeded.selector, 1));
        _verifyThree(2, 2, hex"000101");
    }

    function test_ST3_aMergeNeedsTwoSubtrees() public {
        vm.expectRevert(abi.encodeWithSelector(WorkVerifier.ST3_NotATree.selector));
        _verifyThree(2, 0, hex"010100");
    }

    function test_ST3_noSubtreeIsLeftOver() public {
        vm.expectRevert(abi.encodeWithSelector(WorkVerifier.ST3_NotATree.selector));
        _verifyThree(2, 0, hex"000100");
    }

    function _verifyThree(uint160 merges, uint256 steps, bytes memory proof) private view returns (bool) {
        Leaf[] memory leaves = new Leaf[](3);
        for (uint8 i; i < 3; ++i) {
            leaves[i] = Leaf(bytes32(uint256(i)), address(0xA0), 7, 9);
        }
        address[] memory mergers = new address[](merges);
        for (uint160 i; i < merges; ++i) {
            mergers[i] = address(0xB0 + i);
        }
        return verifier.verify(address(0x5B), 0, leaves, mergers, new bytes32[](steps), proof);
    }

    function _leaf(uint256 blockHash) private pure returns (bytes32) {
        return sha256(abi.encodePacked(blockHash, address(0xA0), uint96(7), uint64(9))) >> 8;
    }

    function _merge(bytes32 left, bytes32 right, uint160 merger) private pure returns (bytes32) {
        return sha256(abi.encodePacked(left, right, address(0xB0 + merger))) >> 8;
    }
}
