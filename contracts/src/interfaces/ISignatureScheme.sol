// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

/// @notice Checks the validators' keys and signatures in place of the registry's built-in scheme (CP-8). The registry
/// still builds the messages and counts the quorum.
/// @dev A scheme must be immutable, because an account that can change its answers can sign for the validators.
interface ISignatureScheme {
    /// @notice Reverts unless the keys are distinct, and each has a valid proof of possession.
    /// @param keys The concatenated keys of a set, at most 24,555 bytes.
    /// @param possessions Their proofs of possession. No certificate covers them, so they must not affect the count.
    /// @return validators The number of keys.
    function checkKeys(bytes calldata keys, bytes calldata possessions) external view returns (uint256 validators);

    /// @notice Checks a certificate's signature.
    /// @param keys Keys that `checkKeys` has accepted.
    /// @param signers Bit i is set if validator i signed. It has a quorum, and no bit beyond the set.
    /// @param message The EIP-712 hash of the digest of a checkpoint, a decision or a change of scheme.
    /// @param signature The signers' signatures, in the scheme's encoding.
    /// @return Whether every validator in `signers` has signed `message`.
    function verify(bytes calldata keys, uint256 signers, bytes32 message, bytes calldata signature)
        external
        view
        returns (bool);
}
