// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {LibCWIA} from "solady/utils/legacy/LibCWIA.sol";

interface IGame {
    function initialize() external payable;
}

/// @notice A STAND-IN for Optimism's portal and factory, which anyone governs. It lays out a clone's arguments as
/// `DisputeGameFactory.create` of v1.19.0 does. `Withdrawal.long.test.ts` runs the real contracts.
contract StandInPortal {
    address public immutable disputeGameFactory = address(this);
    mapping(uint32 => address) public gameImpls;
    uint32 public respectedGameType;
    address public newestGame;
    bytes private _gameArgs;

    function setImplementation(uint32 gameType, address game, bytes calldata gameArgs) external {
        gameImpls[gameType] = game;
        _gameArgs = gameArgs;
    }

    function setRespectedGameType(uint32 gameType) external {
        respectedGameType = gameType;
    }

    function create(uint32 gameType, bytes32 claim, bytes memory extra) external payable returns (address) {
        if (_gameArgs.length > 0) extra = abi.encodePacked(gameType, extra, _gameArgs);
        bytes memory args = abi.encodePacked(msg.sender, claim, blockhash(block.number - 1), extra);
        newestGame = LibCWIA.clone(gameImpls[gameType], args);
        IGame(newestGame).initialize{value: msg.value}();
        return newestGame;
    }
}
