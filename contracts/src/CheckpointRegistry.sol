// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {SafeCastLib} from "solady/utils/SafeCastLib.sol";
import {Governed} from "./Governed.sol";
import {Parameters} from "./Parameters.sol";
import {Succession} from "./Succession.sol";
import {TypedData} from "./TypedData.sol";
import {Checkpoint, CheckpointRecord, FIELD_ORDER, checkpointId} from "./Types.sol";
import {ICheckpointRegistry} from "./interfaces/ICheckpointRegistry.sol";
import {IProverRegistry} from "./interfaces/IProverRegistry.sol";

/// @title Registry of L1 checkpoints (CP-1 to CP-5)
/// @notice Keeps one chain of checkpoints, each certified by more than two thirds of the validator set. Only
/// certificates of the current set extend the chain, and only the age of an unsettled checkpoint reverts a part of it.
/// @dev Storage is one word per checkpoint. The preimage is passed in calldata and checked against its id. The word has
/// what later transactions cannot derive from the preimage:
/// - `registeredAt`: when the checkpoint was registered.
/// - `continuedAt`, `continuedAmong`: when its child was registered, and how many provers there were. If the tip is on
///   its block, this starts the idle clock (ST-4) and selects who takes turns (ST-6). It also draws the child's
///   redundancy turn (RW-4).
/// - `depth`, `generation`: its place in the chain, and the number of reverts before it (CP-4).
///
/// A revert does not touch the checkpoints that it ends. It starts a new generation g and stores the depth
/// revertedTo[g] of its head. A checkpoint is live if and only if generation == the current one, or depth <=
/// revertedTo[generation + 1]. Later reverts need no check, because the last settled block never moves back, so
/// revertedTo never decreases.
contract CheckpointRegistry is Succession {
    /// @notice The maximum number of blocks between two checkpoints, or between the last settled block and the next
    /// checkpoint after a revert. An update that ends between two checkpoints must prove the path to the later one in
    /// one transaction (EIP-7825).
    uint64 public constant MAX_SPAN = 2048;

    /// @inheritdoc ICheckpointRegistry
    bytes32 public immutable genesisId;
    /// @inheritdoc ICheckpointRegistry
    IProverRegistry public immutable provers;
    // The next two variables share the word of `stateUpdate`, which every update reads.
    /// @inheritdoc ICheckpointRegistry
    uint64 public floor;
    /// @inheritdoc ICheckpointRegistry
    uint32 public generation;
    /// @inheritdoc ICheckpointRegistry
    bytes32 public headId;
    mapping(bytes32 id => CheckpointRecord) private _records;
    mapping(uint32 generation => uint48) private _revertedTo;

    /// @notice Starts the chain at genesis and installs the first validator set.
    /// @param genesis Checkpoint of the genesis block; its parent id is zero.
    /// @param keys Keys of the first validator set, 20 bytes each.
    /// @param possessions Their proofs of possession, 65 bytes each.
    /// @param provers_ The registry of the provers that take turns (ST-6, RW-4).
    /// @param stateUpdate_ The first `StateUpdate` contract. It may be deployed later.
    /// @param parameters The protocol's parameters.
    /// @param governor_ The account that decides in the validators' place; zero for none (CP-5).
    constructor(
        Checkpoint memory genesis,
        bytes memory keys,
        bytes memory possessions,
        IProverRegistry provers_,
        address stateUpdate_,
        Parameters memory parameters,
        address governor_
    ) Governed(governor_) Succession(stateUpdate_, parameters.successionDelay) {
        if (genesis.parentId != 0) revert CP1_ParentIsNotHead(genesis.parentId, 0);
        provers = provers_;
        floor = genesis.number;
        genesisId = _append(genesis, 0, 0, "");
        _install(BUILT_IN_SCHEME, keys, possessions, 0);
    }

    /// @inheritdoc ICheckpointRegistry
    function register(Checkpoint calldata checkpoint, uint256 signers, bytes calldata signature)
        external
        returns (bytes32 id)
    {
        bytes32 head = headId;
        if (checkpoint.parentId != head) revert CP1_ParentIsNotHead(checkpoint.parentId, head);
        CheckpointRecord memory parent = _records[head];
        // After a revert, the head may be before the last settled block. Then the number must be above the tip's.
        uint64 least = parent.number > floor ? parent.number : floor;
        if (checkpoint.number <= least) revert CP1_NumberNotAboveHead(checkpoint.number, least);
        if (checkpoint.number - least > MAX_SPAN) revert CP1_TooFar(checkpoint.number, least + MAX_SPAN);
        if (uint256(checkpoint.blockHash) >= FIELD_ORDER) revert CP1_HashNotInField(checkpoint.blockHash);
        id = checkpointId(checkpoint);
        // A certificate stays valid after a revert, but must not register the same checkpoint again.
        if (_records[id].registeredAt != 0) revert CP4_Reverted(id);
        _requireCertificate(TypedData.CHECKPOINT, _checkpointDigest(id), signers, signature);
        parent.continuedAt = uint40(block.timestamp);
        parent.continuedAmong = SafeCastLib.toUint32(provers.count());
        _records[head] = parent;
        _append(checkpoint, parent.depth + 1, signers, signature);
    }

    /// @inheritdoc ICheckpointRegistry
    function revertTo(bytes32 id, uint64 tipNumber) external {
        if (msg.sender != stateUpdate) revert CP4_OnlyStateUpdate(msg.sender);
        // A faulty `StateUpdate` contract must not leave the next one without a chain to continue from (ST-10). The
        // next one can lower the floor again.
        if (!isLive(id) || tipNumber > _records[headId].number) {
            revert CP4_NotRevertible(id, tipNumber);
        }
        uint32 opened = ++generation;
        _revertedTo[opened] = _records[id].depth;
        _records[id].continuedAt = 0;
        _records[id].continuedAmong = 0;
        headId = id;
        floor = tipNumber;
        emit CheckpointsReverted(opened, id, _records[id].number, tipNumber);
    }

    /// @inheritdoc ICheckpointRegistry
    function record(bytes32 id) external view returns (CheckpointRecord memory) {
        return _records[id];
    }

    /// @inheritdoc ICheckpointRegistry
    function isLive(bytes32 id) public view returns (bool) {
        CheckpointRecord memory known = _records[id];
        if (known.registeredAt == 0) return false;
        return known.generation == generation || known.depth <= _revertedTo[known.generation + 1];
    }

    function _append(Checkpoint memory checkpoint, uint48 depth, uint256 signers, bytes memory signature)
        private
        returns (bytes32 id)
    {
        id = checkpointId(checkpoint);
        _records[id] = CheckpointRecord({
            number: checkpoint.number,
            registeredAt: uint40(block.timestamp),
            continuedAt: 0,
            continuedAmong: 0,
            depth: depth,
            generation: generation
        });
        headId = id;
        emit CheckpointRegistered(
            id,
            checkpoint.parentId,
            checkpoint.number,
            checkpoint.blockHash,
            checkpoint.stateRoot,
            checkpoint.totalProverFees,
            checkpoint.totalProverGas,
            signers,
            signature
        );
    }
}
