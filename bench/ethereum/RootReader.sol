// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {KeccakHeader} from "lignum/contracts/src/KeccakHeader.sol";
import {Header} from "lignum/contracts/src/ProvenHeader.sol";
import {ICheckpointRegistry} from "lignum/contracts/src/interfaces/ICheckpointRegistry.sol";

/// @notice Reads a proven state root as a bridge does, and measures the gas of that, with all accounts and storage cold.
contract RootReader {
    function read(Header calldata header, ICheckpointRegistry registry) external view returns (bytes32 root, uint256 gas) {
        gas = gasleft();
        KeccakHeader.requireProven(header, registry);
        root = header.stateRoot;
        gas -= gasleft();
    }
}
