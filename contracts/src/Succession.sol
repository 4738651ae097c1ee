// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {TypedData} from "./TypedData.sol";
import {Validators} from "./Validators.sol";
import {ICheckpointRegistry} from "./interfaces/ICheckpointRegistry.sol";
import {IStateUpdate} from "./interfaces/IStateUpdate.sol";

/// @title The active `StateUpdate` contract, and its successor (ST-10, ST-11)
/// @notice The governor, or else the validators, can replace the `StateUpdate` contract after a delay. Either can
/// switch a verifier off at once. Credits and bonds are out of their reach.
abstract contract Succession is Validators {
    /// @dev The proposed successor, the time from which it may be activated, and the number of decisions so far. They
    /// share one storage slot.
    struct Named {
        address successor;
        uint40 dueAt;
        uint48 decisions;
    }

    bytes32 private constant SUCCESSOR_TAG = keccak256("lignum.successor.v1");
    bytes32 private constant SWITCH_OFF_TAG = keccak256("lignum.switchoff.v1");

    /// @inheritdoc ICheckpointRegistry
    uint32 public immutable successionDelay;
    Named private _named;
    /// @inheritdoc ICheckpointRegistry
    mapping(address stateUpdate_ => address) public predecessorOf;
    // Last, so that the registry's next variables share its word.
    /// @inheritdoc ICheckpointRegistry
    address public stateUpdate;

    constructor(address stateUpdate_, uint32 successionDelay_) {
        if (successionDelay_ == 0) revert ST10_NoDelay();
        stateUpdate = stateUpdate_;
        successionDelay = successionDelay_;
    }

    /// @inheritdoc ICheckpointRegistry
    function nameSuccessor(address successor_, uint64 validUntil, uint256 signers, bytes calldata signature) external {
        Named memory named = _named;
        if (successor_ == address(0) ? named.successor == address(0) : successor_.code.length == 0) {
            revert ST10_NoSuccessor();
        }
        _requireDecision(SUCCESSOR_TAG, _successorDecisionHash(successor_), validUntil, signers, signature);
        ++named.decisions;
        named.successor = successor_;
        named.dueAt = successor_ == address(0) ? 0 : uint40(block.timestamp) + successionDelay;
        _named = named;
        emit SuccessorNamed(successor_, named.dueAt);
    }

    /// @inheritdoc ICheckpointRegistry
    function installSuccessor() external {
        Named memory named = _named;
        if (named.successor == address(0)) revert ST10_NoSuccessor();
        if (block.timestamp < named.dueAt) revert ST10_NotDue(named.dueAt);
        if (block.timestamp > named.dueAt + successionDelay) revert ST10_Expired(named.dueAt + successionDelay);
        address predecessor = stateUpdate;
        (_named.successor, _named.dueAt) = (address(0), 0);
        stateUpdate = named.successor;
        predecessorOf[named.successor] = predecessor;
        emit SuccessorInstalled(predecessor, named.successor);
        IStateUpdate(named.successor).takeOffice(IStateUpdate(predecessor));
    }

    /// @inheritdoc ICheckpointRegistry
    function switchOff(address stateUpdate_, uint8 system, uint64 validUntil, uint256 signers, bytes calldata signature)
        external
    {
        if (stateUpdate_ != stateUpdate && (stateUpdate_ == address(0) || stateUpdate_ != _named.successor)) {
            revert ST10_NoSuccessor();
        }
        _requireUnexpired(validUntil);
        // Validators may notice a false proof first, and a switch-off lets no false state in.
        if (!_isCaller(governor)) {
            bytes32 digest = switchOffDigest(stateUpdate_, system, validUntil);
            _requireCertificate(TypedData.DECISION, digest, signers, signature);
        }
        IStateUpdate(stateUpdate_).switchOff(system);
    }

    /// @inheritdoc ICheckpointRegistry
    function successor() external view returns (address contract_, uint64 dueAt) {
        return (_named.successor, _named.dueAt);
    }

    /// @inheritdoc ICheckpointRegistry
    function successorDigest(address successor_, uint64 validUntil) external view returns (bytes32) {
        return _decisionDigest(SUCCESSOR_TAG, _successorDecisionHash(successor_), validUntil);
    }

    /// @inheritdoc ICheckpointRegistry
    function switchOffDigest(address stateUpdate_, uint8 system, uint64 validUntil) public view returns (bytes32) {
        return _decisionDigest(SWITCH_OFF_TAG, _switching(stateUpdate_, system), validUntil);
    }

    /// @dev The hash that identifies one decision on a successor. It includes the number of earlier decisions, so that
    /// each certificate is valid once: a withdrawn successor cannot be proposed again with the old one.
    function _successorDecisionHash(address successor_) private view returns (bytes32) {
        return keccak256(abi.encode(successor_, _named.decisions));
    }

    /// @dev The hash that identifies a decision to switch a verifier off. It includes the `StateUpdate` contract,
    /// because a successor numbers its verifiers anew.
    function _switching(address stateUpdate_, uint8 system) private pure returns (bytes32) {
        return keccak256(abi.encode(stateUpdate_, system));
    }
}
