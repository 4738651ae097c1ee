// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {KeccakHeader} from "../src/KeccakHeader.sol";
import {Poseidon2} from "../src/Poseidon2.sol";
import {Header} from "../src/ProvenHeader.sol";

/// @notice Lets a test compare the hash on L1 with the node's.
contract Hashes {
    function hash(uint256[] calldata inputs) external pure returns (uint256) {
        return Poseidon2.hash(inputs);
    }

    function keccakHeader(Header calldata header) external pure returns (bytes32) {
        return KeccakHeader.hash(header);
    }
}
