// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

import {Leaf} from "./Types.sol";
import {IProofVerifier} from "./interfaces/IProofVerifier.sol";

/// @title Base of a verifier for merged proofs (ST-3, RW-3)
/// @notice A merged proof commits to the work that went into it: a hash tree with a leaf for each block and a node for
/// each merge. This contract computes the same tree from calldata, so provers, fees and mergers cannot be exchanged.
/// The inheriting contract verifies one proof against the tree's root.
/// @dev `proof` has one byte for each block, then the proof system's own bytes. The byte is the number of merges whose
/// last block that is: 0, 1, 1 stands for (1 2) 3, and 0, 0, 2 for 1 (2 3). `mergers` are in the same order.
abstract contract WorkVerifier is IProofVerifier {
    /// @notice The proof is too short to say how its blocks were merged.
    error ST3_ProofTooShort(uint256 length, uint256 blocks);
    /// @notice One proof of several blocks takes one merge less than there are blocks. Name the merger of each.
    error ST3_MergerCount(uint256 given, uint256 expected);
    /// @notice The first bytes of the proof do not describe a binary tree over the blocks.
    error ST3_NotATree();
    /// @notice The proof itself leads from the last block to the checkpoint. Name the checkpoint's block only.
    error ST3_AncestryNotNeeded(uint256 steps);

    /// @inheritdoc IProofVerifier
    function verify(
        address submitter,
        bytes32 from,
        Leaf[] calldata leaves,
        address[] calldata mergers,
        bytes32[] calldata ancestry,
        bytes calldata proof
    ) external view returns (bool) {
        if (mergers.length + 1 != leaves.length) {
            revert ST3_MergerCount(mergers.length, leaves.length - 1);
        }
        if (proof.length < leaves.length) revert ST3_ProofTooShort(proof.length, leaves.length);
        if (ancestry.length > 1) revert ST3_AncestryNotNeeded(ancestry.length - 1);
        bytes32 to = leaves[leaves.length - 1].blockHash;
        bytes32 work = _workOf(leaves, mergers, proof);
        return _verify(from, to, ancestry.length == 0 ? to : ancestry[0], work, submitter, proof[leaves.length:]);
    }

    /// @notice Whether `proof` is valid for exactly these public values.
    /// @param from Hash of the block before the first one.
    /// @param to Hash of the last block.
    /// @param checkpointBlock Hash of the checkpoint's block. It must be `to`, or descend from it.
    /// @param work Root of the hash tree over blocks and merges.
    /// @param submitter The account that is paid for the submission (ST-8).
    /// @param proof The output of the command's `encode`.
    function _verify(
        bytes32 from,
        bytes32 to,
        bytes32 checkpointBlock,
        bytes32 work,
        address submitter,
        bytes calldata proof
    ) internal view virtual returns (bool);

    /// @dev The root of the hash tree. `roots` has those of the subtrees that are not merged yet.
    function _workOf(Leaf[] calldata leaves, address[] calldata mergers, bytes calldata merges)
        private
        pure
        returns (bytes32)
    {
        bytes32[] memory roots = new bytes32[](leaves.length);
        uint256 open;
        for (uint256 i; i < leaves.length; ++i) {
            roots[open] = _hashLeaf(leaves[i]);
            ++open;
            for (uint256 left = uint8(merges[i]); left != 0; --left) {
                if (open < 2) revert ST3_NotATree();
                // Of the i + 1 subtrees so far, each earlier merge has closed one.
                address merger = mergers[i + 1 - open];
                --open;
                roots[open - 1] = _hash(abi.encodePacked(roots[open - 1], roots[open], merger));
            }
        }
        if (open != 1) revert ST3_NotATree();
        return roots[0];
    }

    /// @dev A leaf has 72 bytes and a merge 84, so neither can pass for the other.
    function _hashLeaf(Leaf calldata leaf) private pure returns (bytes32) {
        return _hash(abi.encodePacked(leaf.blockHash, leaf.prover, leaf.proverFees, leaf.proverGas));
    }

    /// @dev The first 31 bytes of SHA-256, which fit into the fields of circuits. A collision costs 2^124 hashes.
    function _hash(bytes memory message) private pure returns (bytes32) {
        return sha256(message) >> 8;
    }
}
