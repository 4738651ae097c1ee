// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {CHEATCODES} from "./Base.sol";

/// @notice Keys and signatures of the built-in scheme for tests. forge encodes the EIP-712 data, not the contracts.
library Signers {
    uint256 internal constant ORDER = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141;

    /// @notice Secret key of a test validator. It is small enough for any curve of 256 bits.
    function secret(uint256 seed) internal pure returns (uint256) {
        return uint256(keccak256(abi.encode("validator", seed))) >> 1;
    }

    function publicKey(uint256 secretKey) internal pure returns (bytes memory) {
        return abi.encodePacked(CHEATCODES.addr(secretKey));
    }

    /// @notice The EIP-712 hash of a digest under the type with this name.
    function message(string memory name, bytes32 digest) internal pure returns (bytes32) {
        return CHEATCODES.eip712HashTypedData(
            string.concat(
                '{"types":{"EIP712Domain":[{"name":"name","type":"string"},{"name":"version","type":"string"}],"',
                name,
                '":[{"name":"digest","type":"bytes32"}]},"domain":{"name":"lignum","version":"1"},"primaryType":"',
                name,
                '","message":{"digest":"',
                CHEATCODES.toString(digest),
                '"}}'
            )
        );
    }

    function sign(uint256 secretKey, bytes32 hash) internal pure returns (bytes memory) {
        (uint8 v, bytes32 r, bytes32 s) = CHEATCODES.sign(secretKey, hash);
        return abi.encodePacked(r, s, v);
    }

    /// @notice Keys and proofs of possession of `count` validators, seeded from `first` on.
    function set(uint256 first, uint256 count) internal pure returns (bytes memory keys, bytes memory possessions) {
        for (uint256 i; i < count; ++i) {
            bytes memory key = publicKey(secret(first + i));
            keys = bytes.concat(keys, key);
            possessions = bytes.concat(possessions, sign(secret(first + i), message("Possession", keccak256(key))));
        }
    }

    /// @notice Signatures of a checkpoint's digest by the validators in `bitmap` of the set seeded from `first` on.
    function certify(uint256 first, uint256 bitmap, bytes32 digest) internal pure returns (bytes memory) {
        return signAll(first, bitmap, message("Checkpoint", digest));
    }

    /// @notice The same for a decision's digest.
    function decide(uint256 first, uint256 bitmap, bytes32 digest) internal pure returns (bytes memory) {
        return signAll(first, bitmap, message("Decision", digest));
    }

    function signAll(uint256 first, uint256 bitmap, bytes32 hash) internal pure returns (bytes memory signature) {
        for (uint256 i; bitmap >> i != 0; ++i) {
            if (bitmap >> i & 1 == 1) signature = bytes.concat(signature, sign(secret(first + i), hash));
        }
    }
}
