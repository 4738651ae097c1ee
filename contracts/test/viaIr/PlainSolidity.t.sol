// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {leafBytes} from "../../src/LeafBytes.sol";
import {Leaf} from "../../src/Types.sol";
import {WorkVerifier} from "../../src/WorkVerifier.sol";
import {IProofVerifier} from "../../src/interfaces/IProofVerifier.sol";
import {Base} from "../Base.sol";

error Root(bytes32 work, address submitter, bytes proof);

/// @notice Reverts with the root, and with values that it has kept in memory and on the stack meanwhile.
contract AssemblyTree is WorkVerifier {
    bytes32 public verifyingKeysHash;

    function _verify(bytes32, bytes32, bytes32, bytes32 work, address submitter, bytes calldata proof)
        internal
        pure
        override
        returns (bool)
    {
        revert Root(work, submitter, proof);
    }

    function bytesOf(Leaf[] calldata leaves, uint256 from) external pure returns (bytes memory) {
        return leafBytes(leaves[from:]);
    }
}

/// @notice The same tree without assembly.
contract PlainTree {
    function verify(
        address submitter,
        bytes32,
        Leaf[] calldata leaves,
        address[] calldata mergers,
        bytes32[] calldata,
        bytes calldata proof
    ) external pure returns (bool) {
        bytes32[] memory roots = new bytes32[](leaves.length);
        uint256 open;
        uint256 merged;
        for (uint256 i; i < leaves.length; ++i) {
            Leaf calldata leaf = leaves[i];
            roots[open++] = sha256(abi.encodePacked(leaf.blockHash, leaf.prover, leaf.proverFees, leaf.proverGas)) >> 8;
            for (uint256 left = uint8(proof[i]); left != 0; --left) {
                if (open < 2) revert WorkVerifier.ST3_NotATree();
                --open;
                roots[open - 1] = sha256(abi.encodePacked(roots[open - 1], roots[open], mergers[merged++])) >> 8;
            }
        }
        if (open != 1) revert WorkVerifier.ST3_NotATree();
        revert Root(roots[0], submitter, proof[leaves.length:]);
    }
}

/// @notice Compares the assembly of `WorkVerifier` and `LeafBytes` with plain Solidity.
/// forge-config: default.isolate = false
contract PlainSolidityTest is Base {
    AssemblyTree private fast = new AssemblyTree();
    PlainTree private plain = new PlainTree();

    function testFuzz_RW3_everyTreeHasThePlainRoot(bytes32 seed, uint8 size) public view {
        uint256 count = 1 + uint256(size);
        vm.assertEq(bytes32(bytes4(_same(_call(seed, count, _tree(seed, count))))), bytes32(Root.selector));
    }

    function testFuzz_ST3_anyMergeBytesGiveThePlainAnswer(bytes32 seed, uint8 size, uint8 place, uint8 value)
        public
        view
    {
        uint256 count = 1 + uint256(size % 12);
        bytes memory merges = _tree(seed, count);
        merges[place % count] = bytes1(value);
        _same(_call(seed, count, merges));
        for (uint256 i; i < count; ++i) {
            merges[i] = bytes1(uint8(seed[i]) % 3);
        }
        _same(_call(seed, count, merges));
    }

    /// @dev Flips each bit of two leaves and their merger. A bit beyond a field's type must be refused.
    function test_ST3_everyBitOfALeafOrMergerCountsAsInPlainSolidity() public view {
        bytes memory data = _call(0, 2, hex"0001");
        bytes32 clean = keccak256(_same(data));
        uint256 leavesAt = 4 + 7 * 32;
        uint256 refused;
        for (uint256 bit; bit < 10 * 256; ++bit) {
            // The ninth word is the number of mergers.
            if (bit / 256 == 8) continue;
            bytes1 mask = bytes1(uint8(1 << bit % 8));
            data[leavesAt + bit / 8] ^= mask;
            bytes memory answer = _same(data);
            vm.assertTrue(keccak256(answer) != clean);
            if (answer.length == 0) ++refused;
            data[leavesAt + bit / 8] ^= mask;
        }
        vm.assertEq(refused, 2 * (96 + 160 + 192) + 96);
    }

    /// @dev The precompile fails when the gas runs out. No limit may give another root.
    function test_ST3_tooLittleGasGivesNoOtherRoot() public view {
        bytes memory data = _call(0, 3, hex"000002");
        bytes32 right = keccak256(_same(data));
        uint256 answered;
        for (uint256 limit; limit < 8_000; limit += 7) {
            (, bytes memory answer) = address(fast).staticcall{gas: limit}(data);
            if (answer.length == 0) continue;
            vm.assertEq(keccak256(answer), right);
            ++answered;
        }
        vm.assertTrue(answered != 0);
    }

    function testFuzz_RW4_leafBytesAreTheEncodedLeaves(bytes32 seed, uint8 count, uint8 start) public view {
        Leaf[] memory leaves = _leaves(seed, count % 20);
        uint256 from = start % (leaves.length + 1);
        bytes memory expected;
        for (uint256 i = from; i < leaves.length; ++i) {
            expected = bytes.concat(expected, abi.encode(leaves[i]));
        }
        vm.assertEq(fast.bytesOf(leaves, from), expected);
    }

    /// @dev Returns the data with which both have reverted.
    function _same(bytes memory data) private view returns (bytes memory answer) {
        (, answer) = address(fast).staticcall(data);
        (, bytes memory expected) = address(plain).staticcall(data);
        vm.assertEq(answer, expected);
    }

    function _call(bytes32 seed, uint256 count, bytes memory merges) private pure returns (bytes memory) {
        address[] memory mergers = new address[](count - 1);
        for (uint256 i; i < mergers.length; ++i) {
            mergers[i] = address(uint160(_draw(seed, "merger", i)));
        }
        bytes memory proof = bytes.concat(merges, seed);
        return abi.encodeCall(
            IProofVerifier.verify, (address(0x5B), seed, _leaves(seed, count), mergers, new bytes32[](0), proof)
        );
    }

    function _leaves(bytes32 seed, uint256 count) private pure returns (Leaf[] memory leaves) {
        leaves = new Leaf[](count);
        for (uint256 i; i < count; ++i) {
            uint256 word = _draw(seed, "fields", i);
            bytes32 blockHash = bytes32(_draw(seed, "hash", i));
            leaves[i] = Leaf(blockHash, address(uint160(word)), uint96(word >> 160), uint64(_draw(seed, "gas", i)));
        }
    }

    /// @dev The merges of a random tree. One seed in four gives the deepest stack.
    function _tree(bytes32 seed, uint256 count) private pure returns (bytes memory merges) {
        merges = new bytes(count);
        uint256 open;
        for (uint256 i; i < count; ++i) {
            uint256 closed = uint256(seed) % 4 == 0 ? 0 : _draw(seed, "tree", i) % (open + 1);
            if (i == count - 1) closed = open;
            merges[i] = bytes1(uint8(closed));
            open = open + 1 - closed;
        }
    }

    function _draw(bytes32 seed, bytes32 name, uint256 index) private pure returns (uint256) {
        return uint256(keccak256(abi.encode(seed, name, index)));
    }
}
