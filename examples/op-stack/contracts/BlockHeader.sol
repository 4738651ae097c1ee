// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @title The fields of an Ethereum block's header
/// @notice The caller must first compare the header's hash with one that it trusts, because this validates no RLP.
library BlockHeader {
    uint256 internal constant PARENT_HASH = 0;
    uint256 internal constant STATE_ROOT = 3;
    uint256 internal constant NUMBER = 8;
    uint256 internal constant WITHDRAWALS_ROOT = 16;
    uint256 internal constant REQUESTS_HASH = 20;

    /// @notice A hash or a number of the header, or zero if the header ends before that field.
    function field(bytes calldata header, uint256 index) internal pure returns (bytes32) {
        (bytes calldata rest,) = _split(header);
        for (uint256 i = 0; i < index && rest.length > 0; ++i) {
            (, rest) = _split(rest);
        }
        if (rest.length == 0) return 0;
        (bytes calldata content,) = _split(rest);
        return _padLeft(content);
    }

    /// @dev The content of the first item, and what follows that item. Strings and lists encode their length alike.
    function _split(bytes calldata rlp) private pure returns (bytes calldata content, bytes calldata rest) {
        if (rlp[0] < 0x80) return (rlp[:1], rlp[1:]);
        uint256 start = 1;
        uint256 length = uint8(rlp[0] & 0x3f);
        if (length > 55) {
            start += length - 55;
            length = uint256(_padLeft(rlp[1:start]));
        }
        return (rlp[start:start + length], rlp[start + length:]);
    }

    /// @dev Reverts for more than 32 bytes.
    function _padLeft(bytes calldata content) private pure returns (bytes32) {
        return bytes32(content) >> (8 * (32 - content.length));
    }
}
