// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {addressBytes} from "../../src/LeafBytes.sol";
import {stretchesOf} from "../../src/Stretches.sol";
import {Leaf, Stretch} from "../../src/Types.sol";
import {unpack} from "../../src/Unpack.sol";
import {verifyCall} from "../../src/VerifyCall.sol";
import {IProofVerifier} from "../../src/interfaces/IProofVerifier.sol";
import {IStateUpdate} from "../../src/interfaces/IStateUpdate.sol";
import {Base} from "../Base.sol";
import {PlainPacking} from "../PlainPacking.sol";

/// @notice Runs the assembly between two allocations, in memory that is not zero. Reverts if it has touched either.
contract AssemblyUpdates {
    error MemoryOverwritten();

    function expand(bytes calldata packed) external pure returns (bytes memory data) {
        bytes memory earlier = _soil();
        data = unpack(packed);
        _requireIntact(earlier);
    }

    function sum(Leaf[] calldata leaves, uint256 from, uint80 minPot)
        external
        pure
        returns (Stretch[] memory stretches)
    {
        bytes memory earlier = _soil();
        stretches = stretchesOf(leaves[from:], minPot);
        _requireIntact(earlier);
    }

    function callOf(IStateUpdate.Update calldata update, bytes32[] memory path) external pure returns (bytes memory) {
        _soil();
        return verifyCall(update, path);
    }

    function bytesOf(address[] calldata accounts, uint256 from) external pure returns (bytes memory) {
        return addressBytes(accounts[from:]);
    }

    function _soil() private pure returns (bytes memory earlier) {
        earlier = abi.encode(type(uint256).max, type(uint256).max);
        assembly ("memory-safe") {
            for { let i } lt(i, 256) { i := add(i, 1) } { mstore(add(mload(0x40), shl(5, i)), not(0)) }
        }
    }

    /// @dev The new allocation overwrites the result, unless that is allocated too.
    function _requireIntact(bytes memory earlier) private pure {
        bytes memory later = abi.encode(type(uint256).max, type(uint256).max);
        if (keccak256(earlier) != keccak256(later)) revert MemoryOverwritten();
    }
}

/// @notice The same sums without assembly.
contract PlainStretches {
    function sum(Leaf[] calldata leaves, uint256 from, uint80 minPot)
        external
        pure
        returns (Stretch[] memory stretches)
    {
        uint256 count;
        for (uint256 i = from; i < leaves.length; ++i) {
            if (i == from || leaves[i].prover != leaves[i - 1].prover) ++count;
        }
        stretches = new Stretch[](count);
        count = 0;
        for (uint256 i = from; i < leaves.length; ++i) {
            Leaf calldata leaf = leaves[i];
            if (i != from && leaf.prover != leaves[i - 1].prover) ++count;
            Stretch memory stretch = stretches[count];
            stretch.blocks += 1;
            stretch.prover = leaf.prover;
            stretch.proverFees += leaf.proverFees;
            stretch.proverGas += leaf.proverGas;
            if (leaf.proverFees < minPot) stretch.shortfall += minPot - leaf.proverFees;
        }
    }
}

/// @notice Compares the assembly of `Unpack`, `Stretches` and `VerifyCall` with plain Solidity.
/// forge-config: default.isolate = false
contract PlainUpdatesTest is Base {
    AssemblyUpdates private fast = new AssemblyUpdates();
    PlainPacking private packing = new PlainPacking();
    PlainStretches private plain = new PlainStretches();

    function testFuzz_ST13_wellFormedItemsExpandAsInPlainSolidity(bytes32 seed) public view {
        vm.assertTrue(_expandsAlike(_items(seed)));
    }

    function testFuzz_ST13_damagedItemsGiveThePlainAnswer(bytes32 seed, uint16 place, uint8 value) public view {
        bytes memory packed = _items(seed);
        packed[place % packed.length] = bytes1(value);
        _expandsAlike(packed);
        _expandsAlike(this.startOf(_items(seed), place % packed.length));
    }

    function testFuzz_ST13_anyBytesGiveThePlainAnswer(bytes calldata packed) public view {
        _expandsAlike(packed[:packed.length % 48]);
    }

    function test_ST13_aCallThatIsCutOffOrRefersToNothingIsRefused() public view {
        vm.assertTrue(_expandsAlike(hex"01020304"));
        vm.assertFalse(_expandsAlike(""));
        vm.assertFalse(_expandsAlike(hex"010203"));
        vm.assertFalse(_expandsAlike(hex"0102030402ff"));
        vm.assertFalse(_expandsAlike(hex"0102030422"));
        vm.assertTrue(_expandsAlike(hex"0102030400ff"));
        vm.assertTrue(_expandsAlike(hex"010203042100"));
        vm.assertFalse(_expandsAlike(hex"0102030421"));
        // The prover of the leaf before is the third word from the end.
        vm.assertTrue(_expandsAlike(bytes.concat(hex"01020304010700002101", new bytes(47))));
        vm.assertFalse(_expandsAlike(bytes.concat(hex"01020304010700002101", new bytes(46))));
        vm.assertFalse(_expandsAlike(bytes.concat(hex"0102030400002101", new bytes(47))));
        vm.assertFalse(_expandsAlike(bytes.concat(hex"0102030400002101")));
        vm.assertFalse(_expandsAlike(bytes.concat(hex"01020304002101", new bytes(32), hex"ff", new bytes(14))));
    }

    function testFuzz_RW14_stretchesHaveThePlainSums(bytes32 seed, uint8 count, uint8 start, uint80 minPot)
        public
        view
    {
        Leaf[] memory leaves = _leaves(seed, count % 40);
        bytes memory data = abi.encodeCall(plain.sum, (leaves, start % (leaves.length + 1), minPot));
        // Calldata goes on with a further leaf of the last prover, which is not in the list.
        if (leaves.length != 0) data = bytes.concat(data, abi.encode(leaves[leaves.length - 1]));
        vm.assertTrue(_isAlike(address(plain), data));
    }

    /// @dev Flips each bit of two leaves of one prover. A bit beyond a field's type must be refused.
    function test_RW14_everyBitOfALeafCountsAsInPlainSolidity() public view {
        Leaf[] memory leaves = new Leaf[](2);
        (leaves[0], leaves[1]) = (Leaf(0, address(0xA0), 5, 7), Leaf(0, address(0xA0), 11, 13));
        bytes memory data = abi.encodeCall(plain.sum, (leaves, 0, 1_000));
        uint256 leavesAt = 4 + 4 * 32;
        uint256 refused;
        for (uint256 bit; bit < 8 * 256; ++bit) {
            bytes1 mask = bytes1(uint8(1 << bit % 8));
            data[leavesAt + bit / 8] ^= mask;
            if (!_isAlike(address(plain), data)) ++refused;
            data[leavesAt + bit / 8] ^= mask;
        }
        vm.assertEq(refused, 2 * (96 + 160 + 192));
    }

    function testFuzz_ST3_theVerifiersCallIsTheCompilers(
        bytes32 seed,
        address[] memory mergers,
        bytes32[] memory path,
        bytes memory proof
    ) public view {
        IStateUpdate.Update memory update;
        (update.submitter, update.from) = (address(bytes20(seed)), seed);
        (update.leaves, update.mergers, update.proof) = (_leaves(seed, uint256(seed) % 20), mergers, proof);
        vm.assertEq(
            fast.callOf(update, path),
            abi.encodeCall(IProofVerifier.verify, (update.submitter, seed, update.leaves, mergers, path, proof))
        );
    }

    function testFuzz_RW3_addressBytesAreTheEncodedAddresses(address[] calldata accounts, uint8 start) public view {
        uint256 from = start % (accounts.length + 1);
        vm.assertEq(fast.bytesOf(accounts, from), abi.encodePacked(accounts[from:]));
    }

    function startOf(bytes calldata data, uint256 length) external pure returns (bytes memory) {
        return data[:length];
    }

    /// @dev Calldata goes on after the packed call, with bytes that must not be read.
    function _expandsAlike(bytes memory packed) private view returns (bool) {
        bytes memory data = abi.encodePacked(packing.expand.selector, uint256(32), packed.length, packed, ~uint256(0));
        return _isAlike(address(packing), data);
    }

    /// @dev Requires the same answer of both contracts. Returns whether they have accepted the call.
    function _isAlike(address other, bytes memory data) private view returns (bool) {
        (bool succeeded, bytes memory answer) = address(fast).staticcall(data);
        (bool shouldSucceed, bytes memory expected) = other.staticcall(data);
        vm.assertTrue(succeeded == shouldSucceed);
        vm.assertEq(answer, expected);
        return succeeded;
    }

    /// @dev A selector, three words, and up to 15 random items.
    function _items(bytes32 seed) private pure returns (bytes memory packed) {
        packed = abi.encodePacked(bytes4(seed), hex"20", seed, hex"0107", hex"00");
        uint256 words = 3;
        for (uint256 i; i < uint256(seed) % 16; ++i) {
            uint256 drawn = uint256(keccak256(abi.encode(seed, i)));
            uint256 size = drawn >> 128;
            if (drawn % 3 == 0) {
                packed = abi.encodePacked(packed, uint8(size % 33), _noise(drawn, size % 33));
                words += 1;
            } else if (drawn % 3 == 1) {
                packed = abi.encodePacked(packed, hex"21", uint8(size % 5));
                for (uint256 j; j < size % 5; ++j) {
                    bytes memory leaf = _noise(drawn ^ j, 47);
                    leaf[32] = bytes1(uint8(uint8(leaf[32]) % ((words + 1) / 4)));
                    packed = bytes.concat(packed, leaf);
                    words += 4;
                }
            } else {
                uint256 repeats = 1 + size % (drawn % 5 == 0 ? 222 : 4);
                packed = abi.encodePacked(packed, uint8(33 + repeats));
                words += repeats;
            }
        }
    }

    function _noise(uint256 seed, uint256 length) private pure returns (bytes memory noise) {
        noise = new bytes(length);
        for (uint256 i; i < length; ++i) {
            noise[i] = keccak256(abi.encode(seed, i))[0];
        }
    }

    /// @dev Leaves of three provers, with amounts of every length.
    function _leaves(bytes32 seed, uint256 count) private pure returns (Leaf[] memory leaves) {
        leaves = new Leaf[](count);
        for (uint256 i; i < count; ++i) {
            uint256 drawn = uint256(keccak256(abi.encode(seed, i)));
            address prover = address(type(uint160).max / 2 * uint160(drawn % 3));
            leaves[i] = Leaf(bytes32(drawn), prover, uint96(drawn >> 160) >> drawn % 97, uint64(drawn >> 96));
        }
    }
}
