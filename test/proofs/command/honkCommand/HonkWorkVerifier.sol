// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {WorkVerifier} from "lignum/contracts/src/WorkVerifier.sol";
import {IHonkCircuitVerifier} from "lignum/contracts/src/interfaces/IUltraHonkVerifier.sol";

/// @title The verifier of `prover.ts`: `WorkVerifier` in front of the contract that Barretenberg generated
contract HonkWorkVerifier is WorkVerifier {
    IHonkCircuitVerifier private immutable _circuit;
    bytes32 public immutable verifyingKeysHash;

    /// @param code Creation code of the generated contract.
    constructor(bytes memory code) {
        address circuit;
        assembly ("memory-safe") {
            circuit := create(0, add(code, 32), mload(code))
        }
        _circuit = IHonkCircuitVerifier(circuit);
        verifyingKeysHash = circuit.codehash;
    }

    function _verify(bytes32 from, bytes32 to, bytes32 checkpointBlock, bytes32 work, address submitter, bytes calldata proof)
        internal
        view
        override
        returns (bool)
    {
        bytes32[] memory inputs = new bytes32[](5);
        (inputs[0], inputs[1], inputs[2], inputs[3]) = (from, to, checkpointBlock, work);
        inputs[4] = bytes32(uint256(uint160(submitter)));
        return _circuit.verify(proof, inputs);
    }
}
