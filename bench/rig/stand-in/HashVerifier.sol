// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {DevelopmentOnly} from "lignum/contracts/src/DevelopmentOnly.sol";
import {Leaf} from "lignum/contracts/src/Types.sol";
import {IProofVerifier} from "lignum/contracts/src/interfaces/IProofVerifier.sol";

/// @title STAND-IN verifier for `prover.ts` without merges. It proves nothing: anyone can compute the hash.
contract HashVerifier is IProofVerifier, DevelopmentOnly {
    bytes32 public constant verifyingKeysHash = bytes32(uint256(1));

    function verify(
        address submitter,
        bytes32 from,
        Leaf[] calldata leaves,
        address[] calldata mergers,
        bytes32[] calldata,
        bytes calldata proof
    ) external pure returns (bool) {
        bytes memory claim = abi.encode(submitter, from);
        for (uint256 i; i < leaves.length; ++i) {
            claim = bytes.concat(claim, abi.encode(leaves[i]));
        }
        return mergers.length == 0 && proof.length == 32 && bytes32(proof) == sha256(claim);
    }
}
