// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {CWIA} from "solady/utils/legacy/CWIA.sol";
import {IPortal} from "./IOptimism.sol";

/// @title A dispute game that is won at its creation
/// @notice Anyone can ask Optimism's factory for a game with any claim. So this game refuses every creator but its
/// `Proposer`, which claims only what lignum has settled. The getters are those that portals and wallets call.
/// @dev Each game is a clone that appends its arguments to every call: creator, claim, an L1 hash, and the height.
contract SettledGame is CWIA {
    enum Status {
        InProgress,
        ChallengerWins,
        DefenderWins
    }

    uint256 private constant CLAIM_AT = 20;
    uint256 private constant L1_HEAD_AT = 52;
    uint256 private constant HEIGHT_AT = 84;

    address public immutable proposer;
    IPortal public immutable portal;
    uint32 public immutable gameType;

    uint64 public createdAt;

    event Resolved(Status indexed status);

    /// @notice Only `Proposer.propose` creates games of this type.
    error NotProposed();
    /// @notice The factory has `gameArgs` for this type, which would shift the height. Its owner must remove them.
    error UnexpectedGameArgs();
    /// @notice The guardian has not chosen this game type.
    error TypeNotRespected();

    constructor(IPortal portal_, uint32 gameType_) {
        proposer = msg.sender;
        portal = portal_;
        gameType = gameType_;
    }

    /// @dev The factory calls this once. It is not payable, because no bond could ever leave.
    function initialize() external {
        require(msg.sender == address(portal.disputeGameFactory()) && gameCreator() == proposer, NotProposed());
        require(_getArgBytes().length == HEIGHT_AT + 32, UnexpectedGameArgs());
        // A portal never accepts such a game, not even later, and the factory makes no second game of a claim.
        require(portal.respectedGameType() == gameType, TypeNotRespected());
        createdAt = uint64(block.timestamp);
        emit Resolved(Status.DefenderWins);
    }

    function status() external view returns (Status) {
        return createdAt == 0 ? Status.InProgress : Status.DefenderWins;
    }

    function resolvedAt() external view returns (uint64) {
        return createdAt;
    }

    function wasRespectedGameTypeWhenCreated() external view returns (bool) {
        return createdAt != 0;
    }

    function anchorStateRegistry() external view returns (address) {
        return portal.anchorStateRegistry();
    }

    function gameData() external view returns (uint32, bytes32, bytes memory) {
        return (gameType, rootClaim(), extraData());
    }

    /// @notice The L1 block before the game's creation, as in every game. The batch's inbox is that block or older.
    function l1Head() external pure returns (bytes32) {
        return _getArgBytes32(L1_HEAD_AT);
    }

    /// @notice The former name of `l2SequenceNumber`.
    function l2BlockNumber() external pure returns (uint256) {
        return l2SequenceNumber();
    }

    function l2SequenceNumber() public pure returns (uint256) {
        return _getArgUint256(HEIGHT_AT);
    }

    function gameCreator() public pure returns (address) {
        return _getArgAddress(0);
    }

    function rootClaim() public pure returns (bytes32) {
        return _getArgBytes32(CLAIM_AT);
    }

    function extraData() public pure returns (bytes memory) {
        return abi.encode(l2SequenceNumber());
    }
}
