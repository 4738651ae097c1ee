// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @notice Puts the results of calls into the state, so that two EVMs reach the same state root only if they agree on them.
contract Recorder {
    bytes32 public digest;

    event Called(bool succeeded, bytes output);

    /// @dev A precompile that fails burns all the gas that it was given.
    function record(address target, bytes calldata input) external {
        (bool succeeded, bytes memory output) = target.staticcall{gas: 300_000}(input);
        digest = keccak256(abi.encode(digest, succeeded, output));
        emit Called(succeeded, output);
    }

    function multiply(uint256 a, uint256 b, uint256 modulus) external {
        assembly {
            a := mulmod(a, b, modulus)
        }
        digest = keccak256(abi.encode(digest, a));
    }
}
