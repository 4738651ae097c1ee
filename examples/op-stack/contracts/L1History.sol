// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {BlockHeader} from "./BlockHeader.sol";

/// @title The hashes of L1's own blocks
/// @notice L1 remembers them for 27 hours (EIP-2935). That alone would lock the last withdrawals of a chain whose last
/// batch settles later. So anyone can record a hash for ever, and can reach older ones through their children.
abstract contract L1History {
    address private constant EIP_2935 = 0x0000F90827F1C53a10cb7A02335B175320002935;

    mapping(uint256 number => bytes32) private _recorded;

    /// @notice The block is in the future, or L1 has forgotten it and nobody has recorded it.
    error UnknownL1Block(uint256 number);
    /// @notice L1's block with this number has another hash.
    error OtherL1Block(uint256 number);

    /// @notice Records the hash of the block `number - headers.length`.
    /// @param number A block whose hash is known.
    /// @param headers The RLP headers of that block and of its ancestors, newest first. May be empty.
    function recordL1Block(uint256 number, bytes[] calldata headers) external {
        bytes32 hash = l1BlockHash(number);
        for (uint256 i = 0; i < headers.length; ++i) {
            require(keccak256(headers[i]) == hash, OtherL1Block(number - i));
            hash = BlockHeader.field(headers[i], BlockHeader.PARENT_HASH);
        }
        _recorded[number - headers.length] = hash;
    }

    /// @notice Reverts for an unknown block. Zero would pass for the inbox of a rollup that sets none.
    function l1BlockHash(uint256 number) public view returns (bytes32 hash) {
        hash = blockhash(number);
        if (hash == 0) hash = _recorded[number];
        if (hash == 0) {
            (bool isKept, bytes memory answer) = EIP_2935.staticcall(abi.encode(number));
            if (isKept) hash = bytes32(answer);
        }
        require(hash != 0, UnknownL1Block(number));
    }
}
