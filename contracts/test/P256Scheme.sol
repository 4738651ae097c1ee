// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {ISignatureScheme} from "../src/interfaces/ISignatureScheme.sol";

/// @notice A second scheme for tests: ECDSA on P-256 (EIP-7951). A key is x and y, and a signature r and s.
contract P256Scheme is ISignatureScheme {
    error Refused();

    function checkKeys(bytes calldata keys, bytes calldata possessions) external view returns (uint256 validators) {
        validators = keys.length / 64;
        if (keys.length % 64 != 0 || possessions.length != keys.length) revert Refused();
        for (uint256 i; i < keys.length; i += 64) {
            bytes32 hash = keccak256(keys[i:i + 64]);
            if (!_isSigned(hash, possessions[i:i + 64], keys[i:i + 64])) revert Refused();
            for (uint256 j; j < i; j += 64) {
                if (keccak256(keys[j:j + 64]) == hash) revert Refused();
            }
        }
    }

    function verify(bytes calldata keys, uint256 signers, bytes32 message, bytes calldata signature)
        external
        view
        returns (bool)
    {
        for (; signers != 0; signers >>= 1) {
            if (signers & 1 == 1) {
                if (signature.length < 64 || !_isSigned(message, signature[:64], keys[:64])) return false;
                signature = signature[64:];
            }
            keys = keys[64:];
        }
        return signature.length == 0;
    }

    function _isSigned(bytes32 hash, bytes calldata signature, bytes calldata key) private view returns (bool) {
        (, bytes memory result) = address(0x100).staticcall(bytes.concat(hash, signature, key));
        return result.length == 32;
    }
}
