// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

import {IProofVerifier} from "./IProofVerifier.sol";

/// @notice The verifier that Barretenberg generates for one circuit.
interface IHonkCircuitVerifier {
    /// @notice Whether a proof is valid. Most invalid proofs revert.
    /// @param proof The proof.
    /// @param publicInputs The circuit's public inputs, without the pairing points.
    /// @return True if the proof is valid.
    function verify(bytes calldata proof, bytes32[] calldata publicInputs) external view returns (bool);
}

/// @notice Verifies one UltraHonk proof for any number of merged blocks (ST-3).
interface IUltraHonkVerifier is IProofVerifier {
    /// @notice There is no contract at the given address. Deploy the generated verifier first.
    error ST3_NoCode(address circuit);
    /// @notice The proof is too short to say how its blocks were merged.
    error ST3_ProofTooShort(uint256 length, uint256 blocks);
    /// @notice One proof of several blocks takes one merge less than there are blocks. Name the merger of each.
    error ST3_MergerCount(uint256 given, uint256 expected);
    /// @notice The first bytes of the proof do not describe a binary tree over the blocks.
    error ST3_NotATree();
    /// @notice The proof itself leads from the last block to the checkpoint. Name the checkpoint's block only.
    error ST3_AncestryNotNeeded(uint256 steps);
}
