// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @notice What this example calls of Optimism's `DisputeGameFactory`.
interface IGameFactory {
    function create(uint32 gameType, bytes32 rootClaim, bytes calldata extraData) external payable returns (address);
}

/// @notice What this example calls of `OptimismPortal2`.
interface IPortal {
    function disputeGameFactory() external view returns (IGameFactory);
    function respectedGameType() external view returns (uint32);
    function anchorStateRegistry() external view returns (address);
}
