// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {DevelopmentOnly} from "lignum/contracts/src/DevelopmentOnly.sol";
import {WorkVerifier} from "lignum/contracts/src/WorkVerifier.sol";

/// @title STAND-IN verifier for `prover.ts` with merges. It proves nothing: anyone can compute the hash.
contract MergedHashVerifier is WorkVerifier, DevelopmentOnly {
    bytes32 public constant verifyingKeysHash = bytes32(uint256(1));

    function _verify(bytes32 from, bytes32 to, bytes32, bytes32 work, address submitter, bytes calldata proof)
        internal
        pure
        override
        returns (bool)
    {
        return proof.length == 32 && bytes32(proof) == sha256(abi.encode(submitter, from, to, work));
    }
}
