// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {DevelopmentOnly} from "lignum/contracts/src/DevelopmentOnly.sol";
import {Leaf} from "lignum/contracts/src/Types.sol";
import {IProofVerifier} from "lignum/contracts/src/interfaces/IProofVerifier.sol";

/// @title STAND-IN for a verifier of Miden's proofs
/// @notice It verifies no STARK and no ancestry. It accepts a hash of the update's claims, which anyone can compute.
contract MidenStandIn is IProofVerifier, DevelopmentOnly {
    /// @notice The hash of `guest.masm`.
    bytes32 public constant verifyingKeysHash = 0xa75058ddfd8713cc9691f2f70b7b310ed1860416e766bcc9427066cf10859651;

    function verify(
        address submitter,
        bytes32 from,
        Leaf[] calldata leaves,
        address[] calldata mergers,
        bytes32[] calldata,
        bytes calldata proof
    ) external pure returns (bool) {
        bytes memory claims = abi.encodePacked(submitter);
        for (uint256 i; i < leaves.length; ++i) {
            claims = bytes.concat(claims, _claim(i == 0 ? from : leaves[i - 1].blockHash, leaves[i]));
        }
        return mergers.length == 0 && proof.length == 32 && bytes32(proof) == keccak256(claims);
    }

    function _claim(bytes32 parent, Leaf calldata leaf) private pure returns (bytes memory) {
        return abi.encodePacked(parent, leaf.blockHash, leaf.prover, uint256(leaf.proverFees), uint256(leaf.proverGas));
    }
}
