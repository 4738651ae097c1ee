// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity ^0.8.37;

import {ISP1Verifier, Sp1WorkVerifier} from "../../../examples/sp1/contracts/Sp1WorkVerifier.sol";

/// @notice A stand-in for SP1's Groth16 verifier. It takes that verifier's gas, and accepts every proof.
contract Burner {
    bytes32 public constant VERIFIER_HASH = 0;

    function verifyProof(bytes32, bytes calldata, bytes calldata) external view {
        // A pairing of one byte fails, and uses all the gas that it gets.
        assembly {
            pop(staticcall(246000, 8, 0, 1, 0, 0))
        }
    }
}

/// @notice The verifier of the SP1 example, in front of that stand-in.
contract BurningVerifier is Sp1WorkVerifier {
    constructor() Sp1WorkVerifier(ISP1Verifier(address(new Burner())), 0, bytes32(uint256(1)), bytes32(uint256(2))) {}
}
