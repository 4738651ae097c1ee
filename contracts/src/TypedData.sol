// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

/// @title The EIP-712 data that validators sign (CP-2)
/// @notice Each purpose has its own type, so a signer that accepts only checkpoints cannot sign a decision.
/// @dev The domain has no chain and no contract, because a validator proves possession before its registry exists. The
/// digests of checkpoints and decisions contain both.
library TypedData {
    bytes32 internal constant CHECKPOINT = keccak256("Checkpoint(bytes32 digest)");
    bytes32 internal constant DECISION = keccak256("Decision(bytes32 digest)");
    bytes32 internal constant POSSESSION = keccak256("Possession(bytes32 digest)");

    bytes32 private constant DOMAIN = keccak256(
        // solhint-disable-next-line gas-small-strings
        abi.encode(keccak256("EIP712Domain(string name,string version)"), keccak256("lignum"), keccak256("1"))
    );

    /// @dev Returns the hash that is signed for a digest of one of the types above.
    function hash(bytes32 typeHash, bytes32 digest) internal pure returns (bytes32) {
        return keccak256(abi.encodePacked(hex"1901", DOMAIN, keccak256(abi.encode(typeHash, digest))));
    }
}
