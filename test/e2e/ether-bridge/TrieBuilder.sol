// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity ^0.8.37;

import {LibRLP} from "solady/utils/LibRLP.sol";

/// @notice A STAND-IN for geth's trie and `eth_getProof`. The tests compare its roots with those of geth 1.17.12. It
/// encodes with solady, so it shares no code with the verifier.
library TrieBuilder {
    struct Entry {
        /// The hash of the slot or address.
        bytes32 path;
        bytes value;
    }

    struct Proof {
        bytes32 path;
        /// From the root down. As in geth, a node that its parent contains is left out.
        bytes[] nodes;
        uint256 inlineNodes;
    }

    function prove(Entry[] memory entries, bytes32 path) internal pure returns (bytes32 root, Proof memory proof) {
        proof.path = path;
        root = keccak256(_node(entries, 0, proof));
    }

    function _node(Entry[] memory entries, uint256 depth, Proof memory proof) private pure returns (bytes memory node) {
        bytes32 path = entries[0].path;
        uint256 end = 64;
        for (uint256 i = 1; i < entries.length; ++i) {
            while (!_agree(path, entries[i].path, end)) --end;
        }
        if (end == 64) {
            node = _list(bytes.concat(_compact(path, depth, 64, 2), LibRLP.encode(entries[0].value)));
        } else if (end > depth) {
            node = _list(bytes.concat(_compact(path, depth, end, 0), _reference(_node(entries, end, proof))));
        } else {
            for (uint256 nibble; nibble < 16; ++nibble) {
                Entry[] memory below = _withNibble(entries, depth, nibble);
                node =
                    bytes.concat(node, below.length == 0 ? bytes(hex"80") : _reference(_node(below, depth + 1, proof)));
            }
            node = _list(bytes.concat(node, hex"80"));
        }
        if (_agree(path, proof.path, depth)) _prepend(proof, node, depth);
    }

    function _prepend(Proof memory proof, bytes memory node, uint256 depth) private pure {
        if (depth > 0 && node.length < 32) {
            ++proof.inlineNodes;
            return;
        }
        bytes[] memory nodes = new bytes[](proof.nodes.length + 1);
        nodes[0] = node;
        for (uint256 i; i < proof.nodes.length; ++i) {
            nodes[i + 1] = proof.nodes[i];
        }
        proof.nodes = nodes;
    }

    function _withNibble(Entry[] memory all, uint256 depth, uint256 nibble) private pure returns (Entry[] memory some) {
        uint256 count;
        for (uint256 i; i < all.length; ++i) {
            if (_nibble(all[i].path, depth) == nibble) ++count;
        }
        some = new Entry[](count);
        for (uint256 i; count > 0; ++i) {
            if (_nibble(all[i].path, depth) == nibble) some[--count] = all[i];
        }
    }

    function _agree(bytes32 a, bytes32 b, uint256 nibbles) private pure returns (bool) {
        return uint256(a ^ b) >> (256 - 4 * nibbles) == 0;
    }

    function _nibble(bytes32 path, uint256 index) private pure returns (uint256) {
        return (uint256(path) >> (252 - 4 * index)) & 15;
    }

    function _compact(bytes32 path, uint256 from, uint256 to, uint256 flag) private pure returns (bytes memory) {
        bytes memory packed = new bytes((to - from) / 2 + 1);
        packed[0] = bytes1(uint8((to - from) % 2 == 1 ? ((flag + 1) << 4) + _nibble(path, from++) : flag << 4));
        for (uint256 i = 1; i < packed.length; ++i) {
            packed[i] = bytes1(uint8((_nibble(path, from) << 4) + _nibble(path, from + 1)));
            from += 2;
        }
        return LibRLP.encode(packed);
    }

    function _reference(bytes memory node) private pure returns (bytes memory) {
        return node.length < 32 ? node : abi.encodePacked(hex"a0", keccak256(node));
    }

    function _list(bytes memory items) private pure returns (bytes memory) {
        if (items.length < 56) return abi.encodePacked(uint8(0xc0 + items.length), items);
        if (items.length < 256) return abi.encodePacked(hex"f8", uint8(items.length), items);
        return abi.encodePacked(hex"f9", uint16(items.length), items);
    }
}
