// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {Leaf} from "./Types.sol";
import {IProofVerifier} from "./interfaces/IProofVerifier.sol";
import {IHonkCircuitVerifier, IUltraHonkVerifier} from "./interfaces/IUltraHonkVerifier.sol";

/// @title UltraHonk proofs of merged blocks (ST-3)
/// @notice Provers merge neighbouring proofs until one proof covers a whole update, and turn it into the proof that
/// this contract verifies. It costs the same gas for any number of blocks.
///
/// The proof commits to the work that went into it: a hash tree with a leaf for each block and a node for each merge.
/// This contract computes the same tree from calldata, so provers and mergers cannot be exchanged. Collisions of its
/// hashes, which have 31 bytes, cost 2^124 hashes.
/// @dev `proof` has one byte for each block, then the proof of `circuits/noir/settle.nr`. The byte is the number of
/// merges whose last block that is: 0, 1, 1 stands for (1 2) 3, and 0, 0, 2 for 1 (2 3). `mergers` are in the same
/// order.
contract UltraHonkVerifier is IUltraHonkVerifier {
    IHonkCircuitVerifier private immutable _circuit;
    /// @inheritdoc IProofVerifier
    /// @dev Hash of the generated verifier's code, which contains the keys of all circuits.
    bytes32 public immutable verifyingKeysHash;

    /// @notice Links the generated verifier.
    /// @param circuit The verifier that Barretenberg generated for `circuits/noir/settle.nr`.
    constructor(IHonkCircuitVerifier circuit) {
        if (address(circuit).code.length == 0) revert ST3_NoCode(address(circuit));
        _circuit = circuit;
        verifyingKeysHash = address(circuit).codehash;
    }

    /// @inheritdoc IProofVerifier
    function verify(
        address submitter,
        bytes32 from,
        Leaf[] calldata leaves,
        address[] calldata mergers,
        bytes32[] calldata ancestry,
        bytes calldata proof
    ) external view returns (bool) {
        uint256 count = leaves.length;
        if (mergers.length + 1 != count) revert ST3_MergerCount(mergers.length, count - 1);
        if (proof.length <= count) revert ST3_ProofTooShort(proof.length, count);
        if (ancestry.length > 1) revert ST3_AncestryNotNeeded(ancestry.length - 1);
        bytes32[] memory inputs = new bytes32[](5);
        inputs[3] = _workOf(leaves, mergers, proof[:count]);
        inputs[0] = from;
        inputs[1] = leaves[count - 1].blockHash;
        inputs[2] = ancestry.length == 0 ? inputs[1] : ancestry[0];
        inputs[4] = bytes32(uint256(uint160(submitter)));
        return _circuit.verify(proof[count:], inputs);
    }

    /// @dev The root of the hash tree over blocks and merges. `roots` has those of the subtrees that are not merged
    /// yet.
    function _workOf(Leaf[] calldata leaves, address[] calldata mergers, bytes calldata merges)
        private
        pure
        returns (bytes32)
    {
        bytes32[] memory roots = new bytes32[](leaves.length);
        uint256 open;
        uint256 merged;
        for (uint256 i; i < leaves.length; ++i) {
            Leaf calldata leaf = leaves[i];
            roots[open] = _hash(abi.encodePacked(leaf.blockHash, leaf.prover, leaf.proverFees, leaf.proverGas));
            ++open;
            for (uint256 left = uint8(merges[i]); left != 0; --left) {
                if (open < 2) revert ST3_NotATree();
                --open;
                roots[open - 1] = _hash(abi.encodePacked(roots[open - 1], roots[open], mergers[merged]));
                ++merged;
            }
        }
        if (open != 1) revert ST3_NotATree();
        return roots[0];
    }

    /// @dev Hashes with SHA-256, which circuits can compute, and keeps 31 bytes, because circuits compute with numbers
    /// below 2^254.
    function _hash(bytes memory message) private pure returns (bytes32) {
        return sha256(message) >> 8;
    }
}
