// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {LibBit} from "solady/utils/LibBit.sol";
import {LibBytes} from "solady/utils/LibBytes.sol";
import {TypedData} from "./TypedData.sol";
import {ICheckpointRegistry} from "./interfaces/ICheckpointRegistry.sol";

/// @title The registry's built-in signature scheme (CP-2)
/// @notice A key is an address. A certificate has each signer's r, s and v, in the order of the bitmap.
/// @dev The two internal functions are those of `ISignatureScheme`. Only `ecrecover` judges a signature, never the
/// address's code (ERC-1271), so that a node can verify a certificate without trusting an L1 provider.
library Secp256k1 {
    uint256 private constant KEY_LENGTH = 20;
    uint256 private constant SIGNATURE_LENGTH = 65;
    /// @dev Half the order of the curve. Anyone can turn a signature into a second one whose s is above it (EIP-2).
    uint256 private constant MAX_S = 0x7fffffffffffffffffffffffffffffff5d576e7357a4501ddfe92f46681b20a0;

    /// @dev Reverts unless the keys are distinct and proven, and returns their number. A proof of possession keeps a
    /// mistyped address out of the set.
    function checkKeys(bytes memory keys, bytes memory possessions) internal pure returns (uint256 validators) {
        validators = keys.length / KEY_LENGTH;
        if (keys.length % KEY_LENGTH != 0 || possessions.length != validators * SIGNATURE_LENGTH) {
            revert ICheckpointRegistry.CP3_KeysMalformed(keys.length, possessions.length);
        }
        for (uint256 i; i < validators; ++i) {
            address key = _keyAt(keys, i);
            for (uint256 j; j < i; ++j) {
                if (_keyAt(keys, j) == key) revert ICheckpointRegistry.CP3_DuplicateKey(j, i);
            }
            bytes32 message = TypedData.hash(TypedData.POSSESSION, keccak256(abi.encodePacked(key)));
            if (!_isSignedBy(key, message, possessions, i * SIGNATURE_LENGTH)) {
                revert ICheckpointRegistry.CP3_PossessionInvalid(i);
            }
        }
    }

    /// @dev Whether every validator in the bitmap `signers` has signed `message`. The bitmap must fit `keys`.
    function verify(bytes memory keys, uint256 signers, bytes32 message, bytes memory signature)
        internal
        pure
        returns (bool)
    {
        if (signature.length != LibBit.popCount(signers) * SIGNATURE_LENGTH) return false;
        for (uint256 offset; signers != 0; offset += SIGNATURE_LENGTH) {
            if (!_isSignedBy(_keyAt(keys, LibBit.ffs(signers)), message, signature, offset)) return false;
            signers &= signers - 1;
        }
        return true;
    }

    /// @dev Whether the signature that begins at `offset` is by `key`. `ecrecover` returns the zero address for a
    /// malformed signature, so nothing counts as signed by that address.
    function _isSignedBy(address key, bytes32 message, bytes memory signatures, uint256 offset)
        private
        pure
        returns (bool)
    {
        bytes32 r = LibBytes.load(signatures, offset);
        bytes32 s = LibBytes.load(signatures, offset + 32);
        uint8 v = uint8(signatures[offset + 64]);
        return key != address(0) && uint256(s) <= MAX_S && ecrecover(message, v, r, s) == key;
    }

    function _keyAt(bytes memory keys, uint256 index) private pure returns (address) {
        return address(bytes20(LibBytes.load(keys, index * KEY_LENGTH)));
    }
}
