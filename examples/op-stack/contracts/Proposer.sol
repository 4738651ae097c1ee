// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {KeccakHeader} from "lignum/contracts/src/KeccakHeader.sol";
import {Header} from "lignum/contracts/src/ProvenHeader.sol";
import {IStateUpdate} from "lignum/contracts/src/interfaces/IStateUpdate.sol";
import {BlockHeader} from "./BlockHeader.sol";
import {IPortal} from "./IOptimism.sol";
import {L1History} from "./L1History.sol";
import {SettledGame} from "./SettledGame.sol";

/// @title Turns settled batches into games for an OP Stack portal
/// @notice It has no owner and holds no money. A caller chooses only the batch, from which root and height follow.
contract Proposer is L1History {
    using BlockHeader for bytes;

    bytes32 private constant OUTPUT_VERSION = 0;

    /// @notice Fixed, so that whoever upgrades lignum has no power over the portal.
    IStateUpdate public immutable stateUpdate;
    /// @notice The implementation that the factory's owner installs.
    SettledGame public immutable game;

    /// @notice The L2 block of the newest game.
    uint256 public newestHeight;

    /// @notice The header is not that of the batch's last block.
    error OtherL2Block();
    /// @notice Before the Isthmus fork, a header does not have the root of the withdrawals.
    error BeforeIsthmus();
    /// @notice A game covers this batch already.
    error NotNewer(uint256 newestHeight);

    constructor(IStateUpdate stateUpdate_, IPortal portal, uint32 gameType) {
        stateUpdate = stateUpdate_;
        game = new SettledGame(portal, gameType);
    }

    /// @notice Creates the game of a batch, and returns its address. The arguments are those of `outputOf`.
    function propose(Header calldata batch, bytes calldata l2Header, uint256 l1Number) external returns (address) {
        (bytes32 root, uint256 height) = outputOf(batch, l2Header, l1Number);
        // Wallets search only the latest games, so a flood of old batches would hide the one that they need.
        require(height > newestHeight, NotNewer(newestHeight));
        newestHeight = height;
        return game.portal().disputeGameFactory().create(game.gameType(), root, abi.encode(height));
    }

    /// @notice The output root and the height of a batch's last block. Reverts unless the portal may rely on them.
    /// @param batch A header of lignum that has a proof and a checkpoint.
    /// @param l2Header The RLP header of the batch's last block.
    /// @param l1Number The number of the L1 block whose hash is the batch's `inbox`.
    function outputOf(Header calldata batch, bytes calldata l2Header, uint256 l1Number)
        public
        view
        returns (bytes32 root, uint256 height)
    {
        KeccakHeader.requireProven(batch, stateUpdate);
        // A proof also holds for an invented L1 with invented deposits. The program links all L1 blocks that it
        // has read to the newest inbox, so this check covers the batches without a game, too.
        require(l1BlockHash(l1Number) == batch.inbox, OtherL1Block(l1Number));

        bytes32 l2Hash = keccak256(l2Header);
        require(l2Hash == batch.transactionsRoot, OtherL2Block());
        require(l2Header.field(BlockHeader.STATE_ROOT) == batch.stateRoot, OtherL2Block());
        require(l2Header.field(BlockHeader.REQUESTS_HASH) != 0, BeforeIsthmus());

        bytes32 messagePasserRoot = l2Header.field(BlockHeader.WITHDRAWALS_ROOT);
        root = keccak256(abi.encode(OUTPUT_VERSION, batch.stateRoot, messagePasserRoot, l2Hash));
        height = uint256(l2Header.field(BlockHeader.NUMBER));
    }
}
