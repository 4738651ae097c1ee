// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

/// @notice The cheatcodes that these tests use.
interface Vm {
    struct Log {
        bytes32[] topics;
        bytes data;
        address emitter;
    }

    function addr(uint256) external pure returns (address);
    function assertEq(uint256, uint256) external pure;
    function assertEq(bytes32, bytes32) external pure;
    function assertEq(address, address) external pure;
    function assertEq(bytes calldata, bytes calldata) external pure;
    function assertTrue(bool) external pure;
    function assertFalse(bool) external pure;
    function assertLt(uint256, uint256, string calldata) external pure;
    function assume(bool) external pure;
    function chainId(uint256) external;
    function computeCreateAddress(address, uint256) external pure returns (address);
    function deal(address, uint256) external;
    function eip712HashTypedData(string calldata) external pure returns (bytes32);
    function envOr(string calldata, string calldata) external view returns (string memory);
    function etch(address, bytes calldata) external;
    function expectEmit(bool, bool, bool, bool, address) external;
    function expectRevert(bytes calldata) external;
    function fee(uint256) external;
    function getCode(string calldata) external view returns (bytes memory);
    function getNonce(address) external view returns (uint64);
    function getRecordedLogs() external returns (Log[] memory);
    function mockCall(address, bytes calldata, bytes calldata) external;
    function prank(address) external;
    function publicKeyP256(uint256) external pure returns (uint256, uint256);
    function recordLogs() external;
    function sign(uint256, bytes32) external pure returns (uint8, bytes32, bytes32);
    function signP256(uint256, bytes32) external pure returns (bytes32, bytes32);
    function snapshotGasLastCall(string calldata, string calldata) external returns (uint256);
    function snapshotValue(string calldata, string calldata, uint256) external;
    function toString(bytes32) external pure returns (string memory);
    function warp(uint256) external;
}

/// @notice The cheatcodes for comparing two calls from one state.
interface Snapshots {
    function snapshotState() external returns (uint256);
    function revertToState(uint256) external returns (bool);
    function lastCallGas() external view returns (uint64 limit, uint64 used, uint64 memoryUsed, int64 back, uint64 left);
}

/// @notice The cheatcodes that list the storage slots which calls have written.
interface Recording {
    function record() external;
    function accesses(address) external returns (bytes32[] memory reads, bytes32[] memory writes);
    function load(address, bytes32) external view returns (bytes32);
}

/// @dev Where forge answers them.
Vm constant CHEATCODES = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));

/// @notice What a forge test needs, without a dependency.
abstract contract Base {
    bool public constant IS_TEST = true;
    Vm internal constant vm = CHEATCODES;

    /// @notice Maps any number into [low, high], small ones and the ends unchanged.
    function bound(uint256 value, uint256 low, uint256 high) internal pure returns (uint256) {
        if (value >= low && value <= high) return value;
        uint256 size = high - low + 1;
        return size == 0 ? value : low + value % size;
    }

    /// @notice Records the whole transaction's gas in a snapshot and holds it below a bar.
    function assertGasBelow(string memory group, string memory name, uint256 bar) internal {
        uint256 used = vm.snapshotGasLastCall(group, name);
        vm.assertLt(used, bar, name);
    }
}
