// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

import {Checkpoint, CheckpointRecord} from "../Types.sol";
import {IProverRegistry} from "./IProverRegistry.sol";

/// @notice The single chain of L1 checkpoints, and the validator set that certifies them (CP-1 to CP-4) and appoints
/// the `StateUpdate` contract (ST-10, ST-11). If there is a governor, it calls `handOver`, `changeScheme` and
/// `nameSuccessor` in the validators' place, and may call `switchOff`. It passes no signers and an empty signature
/// (CP-5).
/// @dev Lengths are those of the built-in signature scheme. A registry from before version 0.13.0 has BLS keys of 256
/// bytes and BLS signatures of 128 bytes, and lacks the functions for schemes (CP-8).
interface ICheckpointRegistry {
    /// @notice A checkpoint was registered. The event has its preimage and certificate, so a watcher can verify both
    /// from events alone.
    /// @param id Key of the checkpoint.
    /// @param parentId Key of the previous checkpoint.
    /// @param number Number of the checkpointed block.
    /// @param blockHash Hash of the checkpointed block.
    /// @param stateRoot State commitment of the checkpointed block.
    /// @param totalProverFees Prover fees of all blocks up to it, in wei (RW-8).
    /// @param totalProverGas Prover gas of the same blocks (RW-8).
    /// @param signers Bit i is set if validator i of the current set signed; zero for genesis.
    /// @param signature Their signatures, as `register` took them; empty for genesis.
    event CheckpointRegistered(
        bytes32 indexed id,
        bytes32 indexed parentId,
        uint64 indexed number,
        bytes32 blockHash,
        bytes32 stateRoot,
        uint128 totalProverFees,
        uint128 totalProverGas,
        uint256 signers,
        bytes signature
    );

    /// @notice A new validator set is in force, from deployment (epoch 0) or by a hand-over (CP-3).
    /// @param epoch Number of the set.
    /// @param validators Its number of validators.
    /// @param keys Their public keys in order, 20 bytes each.
    event ValidatorSetChanged(uint64 indexed epoch, uint256 validators, bytes keys);
    /// @notice A contract checks the signatures of this validator set (CP-8). The event follows `ValidatorSetChanged`
    /// of every such set. A set of the built-in scheme has none.
    /// @param epoch Number of the set.
    /// @param scheme The contract, an `ISignatureScheme`.
    event SchemeNamed(uint64 indexed epoch, address indexed scheme);

    /// @notice The chain was reverted because its oldest unsettled checkpoint exceeded its deadline (CP-4). No
    /// checkpoint after the new head can be proven or continued any more.
    /// @param generation Number of reverts so far, including this one.
    /// @param headId Key of the new head: the newest checkpoint that is not beyond the last settled block.
    /// @param headNumber Number of its block.
    /// @param tipNumber Number of the last settled block, from which consensus continues.
    event CheckpointsReverted(uint32 indexed generation, bytes32 indexed headId, uint64 headNumber, uint64 tipNumber);

    /// @notice A successor of the `StateUpdate` contract was named or withdrawn (ST-10).
    /// @param successor The next `StateUpdate` contract; zero if it was withdrawn.
    /// @param dueAt L1 time from which it may become active; zero if it was withdrawn.
    event SuccessorNamed(address indexed successor, uint64 dueAt);
    /// @notice Another `StateUpdate` contract is active (ST-10). The old one moves no tip and pays no block any more.
    /// @param predecessor The old `StateUpdate` contract.
    /// @param successor The new one.
    event SuccessorInstalled(address indexed predecessor, address indexed successor);

    /// @notice The governor offered its role to another account, or withdrew the offer (CP-5).
    /// @param next The account that may accept; zero if the offer was withdrawn.
    event GovernorNamed(address indexed next);
    /// @notice Another account governs (CP-5).
    /// @param previous The old governor; zero at deployment.
    /// @param next The new one.
    event GovernorChanged(address indexed previous, address indexed next);

    /// @notice The checkpoint does not continue the chain's head. Build it on `head`.
    error CP1_ParentIsNotHead(bytes32 given, bytes32 head);
    /// @notice Numbers must strictly increase. Checkpoint a later block than `head`, which is the head's number or,
    /// after a revert, the last settled block's.
    error CP1_NumberNotAboveHead(uint64 given, uint64 head);
    /// @notice The checkpoint is too far after the previous one. Checkpoint a block up to `most` first.
    error CP1_TooFar(uint64 given, uint64 most);
    /// @notice The hash is not below the order of the BN254 scalar field, so no block has it.
    error CP1_HashNotInField(bytes32 given);
    /// @notice The signer bitmap has a bit at or above the size of the current set. Check the epoch of the certificate.
    error CP2_UnknownSigner(uint256 signers, uint256 validators);
    /// @notice Too few validators signed. Collect at least `needed` signatures.
    error CP2_QuorumNotReached(uint256 signers, uint256 needed);
    /// @notice The signature does not match these signers and this digest. Check chain id, registry address, epoch and
    /// bitmap.
    error CP2_SignatureInvalid();
    /// @notice The decision expired at this L1 time. Propose it again.
    error CP3_DecisionExpired(uint64 validUntil);
    /// @notice Wrong length: there must be 20 bytes per key, 65 bytes per proof of possession, and equally many of
    /// both.
    error CP3_KeysMalformed(uint256 keyBytes, uint256 possessionBytes);
    /// @notice A set has 1 to `most` validators.
    error CP3_ValidatorCount(uint256 given, uint256 most);
    /// @notice Validators `first` and `second` have the same key. Each validator needs its own.
    error CP3_DuplicateKey(uint256 first, uint256 second);
    /// @notice Validator `index` has no valid proof of possession.
    error CP3_PossessionInvalid(uint256 index);

    /// @notice The checkpoint was registered before and reverted (CP-4). Build other blocks on the last settled block.
    error CP4_Reverted(bytes32 id);
    /// @notice Only the active `StateUpdate` contract may revert.
    error CP4_OnlyStateUpdate(address caller);
    /// @notice The checkpoint is not live, or the number is not between the last revert's and the head's.
    error CP4_NotRevertible(bytes32 id, uint64 tipNumber);
    /// @notice Only `governor` may decide this. If that is zero, the rollup has no governor, and cannot get one.
    error CP5_OnlyGovernor(address governor);
    /// @notice Only `pendingGovernor` may accept the role. Have the governor name the caller first.
    error CP5_NotNamed(address pendingGovernor);
    /// @notice The new scheme refuses the new validators' signature, so they could certify nothing. Check the scheme's
    /// address, and that they signed `changeSchemeDigest` under the type `Possession`.
    error CP8_NewSignatureInvalid();
    /// @notice At deployment: the delay before a successor is active must not be zero.
    error ST10_NoDelay();
    /// @notice There is no contract at the successor's address, or none is named. Deploy it first, then name it.
    error ST10_NoSuccessor();
    /// @notice The successor can be activated from this L1 time on.
    error ST10_NotDue(uint64 dueAt);
    /// @notice The successor could be activated until this L1 time. Name it again.
    error ST10_Expired(uint64 endedAt);

    /// @notice Appends a certified checkpoint to the chain (CP-1, CP-2). Anyone may relay it.
    /// @param checkpoint The next checkpoint: its parent is the head, its number above the head's.
    /// @param signers Bit i is set if validator i of the current set signed.
    /// @param signature Their signatures of `checkpointDigest`, 65 bytes each, in the order of the bitmap.
    /// @return id Key of the checkpoint, the new head.
    function register(Checkpoint calldata checkpoint, uint256 signers, bytes calldata signature)
        external
        returns (bytes32 id);

    /// @notice Replaces the validator set, with a certificate of the current one (CP-3). The signature scheme stays.
    /// @param keys The new keys, 20 bytes each, in the order of the bitmap.
    /// @param possessions Proofs of possession, 65 bytes each, in the same order.
    /// @param validUntil Last L1 time at which the hand-over is valid, so that an abandoned one expires.
    /// @param signers Bit i is set if validator i of the *current* set signed.
    /// @param signature Their signatures of `handOverDigest`.
    function handOver(
        bytes calldata keys,
        bytes calldata possessions,
        uint64 validUntil,
        uint256 signers,
        bytes calldata signature
    ) external;

    /// @notice Replaces the validator set and its signature scheme, with a certificate of the current set (CP-8).
    /// A quorum of the new set must sign too, also with a governor, to prove that the new scheme accepts its
    /// certificates.
    /// @param scheme An `ISignatureScheme`; zero for the built-in scheme.
    /// @param keys The new keys, in that scheme's encoding and in the order of the bitmap.
    /// @param possessions Proofs of possession, in the same order.
    /// @param validUntil Last L1 time at which the decision is valid.
    /// @param signers Bit i is set if validator i of the *current* set signed.
    /// @param signature Their signatures of `changeSchemeDigest`, by the *current* scheme.
    /// @param newSigners Bit i is set if validator i of the *new* set signed.
    /// @param newSignature Their signatures of the same digest under the type `Possession`, by the *new* scheme.
    function changeScheme(
        address scheme,
        bytes calldata keys,
        bytes calldata possessions,
        uint64 validUntil,
        uint256 signers,
        bytes calldata signature,
        uint256 newSigners,
        bytes calldata newSignature
    ) external;

    /// @notice Names the contract that replaces the `StateUpdate` contract after `successionDelay`, or withdraws it
    /// (ST-10).
    /// @param successor_ The next `StateUpdate` contract; zero to withdraw the one that is named.
    /// @param validUntil Last L1 time at which the decision is valid.
    /// @param signers Bit i is set if validator i of the current set signed.
    /// @param signature Their signatures of `successorDigest`.
    function nameSuccessor(address successor_, uint64 validUntil, uint256 signers, bytes calldata signature) external;

    /// @notice Activates the named successor once its delay is over, and within the same time again (ST-10). Anyone may
    /// call it.
    function installSuccessor() external;

    /// @notice Switches off a verifier of the active `StateUpdate` contract or of its named successor, for good
    /// (ST-11).
    /// @param stateUpdate_ The `StateUpdate` contract.
    /// @param system Id of the proof system.
    /// @param validUntil Last L1 time at which the decision is valid.
    /// @param signers Bit i is set if validator i of the current set signed.
    /// @param signature Their signatures of `switchOffDigest`.
    function switchOff(address stateUpdate_, uint8 system, uint64 validUntil, uint256 signers, bytes calldata signature)
        external;

    /// @notice Offers the governor's role to another account, or withdraws the offer (CP-5). Only for the governor.
    /// @param next The account; zero to withdraw the offer.
    /// @param validUntil Last L1 time at which the decision is valid.
    function nameGovernor(address next, uint64 validUntil) external;

    /// @notice Makes the caller the governor at once (CP-5). Only for the account that the governor has named.
    function acceptGovernor() external;

    /// @notice Reverts the chain to a live checkpoint (CP-4). Only for the `StateUpdate` contract, which knows the tip
    /// and checks the age.
    /// @param id Key of the newest checkpoint that is not beyond the last settled block.
    /// @param tipNumber Number of the last settled block. New checkpoints must be beyond it.
    function revertTo(bytes32 id, uint64 tipNumber) external;

    /// @notice The account that decides in the validators' place (CP-5).
    /// @return Its address; zero if the validators decide.
    function governor() external view returns (address);

    /// @notice The account that may accept the governor's role (CP-5).
    /// @return Its address; zero for none.
    function pendingGovernor() external view returns (address);

    /// @notice Key of the newest checkpoint.
    /// @return Its id.
    function headId() external view returns (bytes32);

    /// @notice The stored data of a checkpoint.
    /// @param id Key of the checkpoint.
    /// @return Its record; all zero if it is not registered.
    function record(bytes32 id) external view returns (CheckpointRecord memory);

    /// @notice Whether a checkpoint is registered and was not reverted (CP-4).
    /// @param id Key of the checkpoint.
    /// @return True while it can be proven and, if it is the head, continued.
    function isLive(bytes32 id) external view returns (bool);

    /// @notice Number of reverts so far (CP-4).
    /// @return The generation of new checkpoints.
    function generation() external view returns (uint32);

    /// @notice Number that all new checkpoints must exceed: that of the last settled block at the last revert.
    /// @return The block number; that of genesis before any revert.
    function floor() external view returns (uint64);

    /// @notice The provers that take turns (ST-6, RW-4).
    /// @return Their registry.
    function provers() external view returns (IProverRegistry);

    /// @notice The active `StateUpdate` contract: the only contract that may revert checkpoints and spend from the
    /// vault.
    /// @return Its address.
    function stateUpdate() external view returns (address);

    /// @notice The named successor of the `StateUpdate` contract (ST-10).
    /// @return contract_ Its address; zero if none is named.
    /// @return dueAt L1 time from which it may become active.
    function successor() external view returns (address contract_, uint64 dueAt);

    /// @notice The `StateUpdate` contract that was active before another one.
    /// @param stateUpdate_ The later one.
    /// @return Its predecessor; zero for the first.
    function predecessorOf(address stateUpdate_) external view returns (address);

    /// @notice Time from the naming of a successor to its activation (ST-10).
    /// @return Seconds.
    function successionDelay() external view returns (uint32);

    /// @notice Key of the genesis checkpoint, the root of the chain.
    /// @return Its id.
    function genesisId() external view returns (bytes32);

    /// @notice The current validator set.
    /// @return epoch Its number, part of every digest.
    /// @return validators Its number of validators.
    function validatorSet() external view returns (uint64 epoch, uint256 validators);

    /// @notice The signature scheme of the current set (CP-8).
    /// @return The address of an `ISignatureScheme`; zero for the built-in scheme.
    function signatureScheme() external view returns (address);

    /// @notice Public keys of the current set.
    /// @return 20 bytes each, in the order of the bitmap.
    function validatorKeys() external view returns (bytes memory);

    /// @notice The digest that the current validators sign for a checkpoint (CP-2).
    /// @param id Key of the checkpoint.
    /// @return The value of the EIP-712 type `Checkpoint(bytes32 digest)`.
    function checkpointDigest(bytes32 id) external view returns (bytes32);

    /// @notice The digest that the current validators sign for a hand-over (CP-3).
    /// @param keys The new keys, 20 bytes each.
    /// @param validUntil Last L1 time at which the hand-over is valid.
    /// @return The value of the EIP-712 type `Decision(bytes32 digest)`.
    function handOverDigest(bytes calldata keys, uint64 validUntil) external view returns (bytes32);

    /// @notice The digest that the current validators sign for a change of the signature scheme (CP-8).
    /// @param scheme The next scheme; zero for the built-in one.
    /// @param keys The new keys.
    /// @param validUntil Last L1 time at which the decision is valid.
    /// @return The value of the EIP-712 type `Decision(bytes32 digest)`. The new validators sign it as
    /// `Possession(bytes32 digest)`.
    function changeSchemeDigest(address scheme, bytes calldata keys, uint64 validUntil) external view returns (bytes32);

    /// @notice The digest that the current validators sign to name a successor (ST-10). It changes with each such
    /// decision.
    /// @param successor_ The next `StateUpdate` contract; zero to withdraw the one that is named.
    /// @param validUntil Last L1 time at which the decision is valid.
    /// @return The value of the EIP-712 type `Decision(bytes32 digest)`.
    function successorDigest(address successor_, uint64 validUntil) external view returns (bytes32);

    /// @notice The digest that the current validators sign to switch off a verifier (ST-11).
    /// @param stateUpdate_ The active `StateUpdate` contract or its named successor.
    /// @param system Id of the proof system.
    /// @param validUntil Last L1 time at which the decision is valid.
    /// @return The value of the EIP-712 type `Decision(bytes32 digest)`.
    function switchOffDigest(address stateUpdate_, uint8 system, uint64 validUntil) external view returns (bytes32);
}
