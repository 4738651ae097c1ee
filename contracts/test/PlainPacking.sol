// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {IStateUpdate} from "../src/interfaces/IStateUpdate.sol";

/// @notice The packed form of a call (ST-13), without assembly.
contract PlainPacking {
    uint256 private constant LEAVES = 33;

    /// @notice Packs a call as a node does.
    function pack(bytes calldata data) external pure returns (bytes memory packed) {
        uint256[] memory words = abi.decode(abi.encodePacked(uint256(32), data.length / 32, data[4:]), (uint256[]));
        packed = data[:4];
        for (uint256 i; i < words.length;) {
            (bytes memory item, uint256 count) = _packLeaves(words, i);
            if (count == 0) (item, count) = _packWords(words, i);
            packed = bytes.concat(packed, item);
            i += count;
        }
    }

    function expand(bytes calldata packed) external pure returns (bytes memory) {
        bytes calldata selector = _take(packed, 0, 4);
        bytes memory words;
        for (uint256 place = 4; place < packed.length;) {
            uint256 tag = uint8(packed[place++]);
            if (tag < LEAVES) {
                words = bytes.concat(words, new bytes(32 - tag), _take(packed, place, tag));
                place += tag;
            } else if (tag == LEAVES) {
                uint256 length = 1 + 47 * uint256(uint8(_take(packed, place, 1)[0]));
                words = _withLeaves(words, _take(packed, place, length));
                place += length;
            } else {
                bytes32 last = _wordBefore(words, 1);
                bytes32[] memory copies = new bytes32[](tag - LEAVES);
                for (uint256 i; i < copies.length; ++i) {
                    copies[i] = last;
                }
                words = abi.encodePacked(words, copies);
            }
        }
        return bytes.concat(selector, words);
    }

    /// @dev `item` has the count and the leaves.
    function _withLeaves(bytes memory words, bytes calldata item) private pure returns (bytes memory) {
        for (item = item[1:]; item.length != 0; item = item[47:]) {
            bytes32 prover = _wordBefore(words, 4 * uint256(uint8(item[32])) + 3);
            (uint72 fees, uint40 gas) = (uint72(bytes9(item[33:42])), uint40(bytes5(item[42:47])));
            words = bytes.concat(words, abi.encode(bytes32(item[:32]), prover, fees, gas));
        }
        return words;
    }

    function _take(bytes calldata packed, uint256 place, uint256 length) private pure returns (bytes calldata) {
        if (place + length > packed.length) revert IStateUpdate.ST13_PackedCallInvalid();
        return packed[place:place + length];
    }

    function _wordBefore(bytes memory words, uint256 distance) private pure returns (bytes32 word) {
        if (32 * distance > words.length) revert IStateUpdate.ST13_PackedCallInvalid();
        for (uint256 i; i < 32; ++i) {
            word |= bytes32(words[words.length - 32 * distance + i]) >> (8 * i);
        }
    }

    function _packLeaves(uint256[] memory words, uint256 place)
        private
        pure
        returns (bytes memory item, uint256 count)
    {
        for (uint256 i = place; count < 255 && _isLeaf(words, i); i += 4) {
            uint256 between;
            while (between < 256 && 4 * between + 3 <= i && words[i - 4 * between - 3] != words[i + 1]) ++between;
            if (between == 256 || 4 * between + 3 > i) break;
            item = abi.encodePacked(item, words[i], uint8(between), uint72(words[i + 2]), uint40(words[i + 3]));
            ++count;
        }
        return (abi.encodePacked(uint8(LEAVES), uint8(count), item), 4 * count);
    }

    function _isLeaf(uint256[] memory words, uint256 place) private pure returns (bool) {
        return place + 4 <= words.length && words[place] >> 216 != 0 && words[place + 2] >> 72 == 0
            && words[place + 3] >> 40 == 0;
    }

    function _packWords(uint256[] memory words, uint256 place) private pure returns (bytes memory item, uint256 count) {
        while (
            place != 0 && LEAVES + count < 255 && place + count < words.length
                && words[place + count] == words[place - 1]
        ) {
            ++count;
        }
        if (count != 0) return (abi.encodePacked(uint8(LEAVES + count)), count);
        for (uint256 word = words[place]; word != 0; word >>= 8) {
            item = abi.encodePacked(uint8(word), item);
        }
        return (abi.encodePacked(uint8(item.length), item), 1);
    }
}
