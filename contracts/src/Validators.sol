// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {LibBit} from "solady/utils/LibBit.sol";
import {SafeCastLib} from "solady/utils/SafeCastLib.sol";
import {SSTORE2} from "solady/utils/SSTORE2.sol";
import {Governed} from "./Governed.sol";
import {Secp256k1} from "./Secp256k1.sol";
import {TypedData} from "./TypedData.sol";
import {ICheckpointRegistry} from "./interfaces/ICheckpointRegistry.sol";
import {ISignatureScheme} from "./interfaces/ISignatureScheme.sol";

/// @title The validator set and its certificates (CP-2, CP-3, CP-8)
/// @notice More than two thirds of the current set certify every checkpoint. Without a governor, they also make every
/// decision, including that on the next set.
abstract contract Validators is Governed {
    /// @dev A validator set, packed into one storage slot, so that a registration reads all of it at once.
    struct ValidatorSet {
        /// @dev The contract whose code is the address of the scheme, followed by the keys.
        address store;
        uint64 epoch;
        uint8 validators;
    }

    /// @notice Largest validator set.
    uint256 public constant MAX_VALIDATORS = 64;

    bytes32 private constant CHECKPOINT_TAG = keccak256("lignum.checkpoint.v1");
    bytes32 private constant HAND_OVER_TAG = keccak256("lignum.handover.v2");
    bytes32 private constant SCHEME_TAG = keccak256("lignum.scheme.v1");
    /// @dev Stands for `Secp256k1` in the place of a scheme's address.
    address internal constant BUILT_IN_SCHEME = address(0);
    uint256 private constant ADDRESS_LENGTH = 20;

    ValidatorSet private _set;

    /// @inheritdoc ICheckpointRegistry
    function handOver(
        bytes calldata keys,
        bytes calldata possessions,
        uint64 validUntil,
        uint256 signers,
        bytes calldata signature
    ) external {
        _requireDecision(HAND_OVER_TAG, keccak256(keys), validUntil, signers, signature);
        _install(signatureScheme(), keys, possessions, _set.epoch + 1);
    }

    /// @inheritdoc ICheckpointRegistry
    function changeScheme(
        address scheme,
        bytes calldata keys,
        bytes calldata possessions,
        uint64 validUntil,
        uint256 signers,
        bytes calldata signature,
        uint256 newSigners,
        bytes calldata newSignature
    ) external {
        _requireDecision(SCHEME_TAG, _schemeDecisionHash(scheme, keys), validUntil, signers, signature);
        bytes32 digest = changeSchemeDigest(scheme, keys, validUntil);
        _install(scheme, keys, possessions, _set.epoch + 1);
        // Without a governor, a set whose certificates fail could never be replaced. A decision has another type,
        // so that a member of both sets does not approve the change by proving that it can sign.
        if (!_isCertified(TypedData.POSSESSION, digest, newSigners, newSignature)) revert CP8_NewSignatureInvalid();
    }

    /// @inheritdoc ICheckpointRegistry
    function signatureScheme() public view returns (address) {
        return address(bytes20(SSTORE2.read(_set.store, 0, ADDRESS_LENGTH)));
    }

    /// @inheritdoc ICheckpointRegistry
    function validatorSet() external view returns (uint64 epoch, uint256 validators) {
        return (_set.epoch, _set.validators);
    }

    /// @inheritdoc ICheckpointRegistry
    function validatorKeys() public view returns (bytes memory) {
        return SSTORE2.read(_set.store, ADDRESS_LENGTH);
    }

    /// @inheritdoc ICheckpointRegistry
    function checkpointDigest(bytes32 id) external view returns (bytes32) {
        return _checkpointDigest(id);
    }

    /// @inheritdoc ICheckpointRegistry
    function handOverDigest(bytes calldata keys, uint64 validUntil) external view returns (bytes32) {
        return _decisionDigest(HAND_OVER_TAG, keccak256(keys), validUntil);
    }

    /// @inheritdoc ICheckpointRegistry
    function changeSchemeDigest(address scheme, bytes calldata keys, uint64 validUntil) public view returns (bytes32) {
        return _decisionDigest(SCHEME_TAG, _schemeDecisionHash(scheme, keys), validUntil);
    }

    /// @dev Has the scheme check the keys, and installs both as the validator set.
    function _install(address scheme, bytes memory keys, bytes memory possessions, uint64 epoch) internal {
        uint256 validators = scheme == BUILT_IN_SCHEME
            ? Secp256k1.checkKeys(keys, possessions)
            : ISignatureScheme(scheme).checkKeys(keys, possessions);
        if (validators == 0 || validators > MAX_VALIDATORS) revert CP3_ValidatorCount(validators, MAX_VALIDATORS);
        address store = SSTORE2.write(abi.encodePacked(scheme, keys));
        _set = ValidatorSet({store: store, epoch: epoch, validators: SafeCastLib.toUint8(validators)});
        emit ValidatorSetChanged(epoch, validators, keys);
        if (scheme != BUILT_IN_SCHEME) emit SchemeNamed(epoch, scheme);
    }

    /// @dev Reverts unless a decision is authorized: by a call from the governor or, in a rollup without one, by a
    /// certificate over `what` (CP-5).
    function _requireDecision(bytes32 tag, bytes32 what, uint64 validUntil, uint256 signers, bytes calldata signature)
        internal
        view
    {
        _requireUnexpired(validUntil);
        if (governor != address(0)) _requireGovernor();
        else _requireCertificate(TypedData.DECISION, _decisionDigest(tag, what, validUntil), signers, signature);
    }

    function _checkpointDigest(bytes32 id) internal view returns (bytes32) {
        return keccak256(abi.encode(CHECKPOINT_TAG, block.chainid, address(this), _set.epoch, id));
    }

    function _decisionDigest(bytes32 tag, bytes32 what, uint64 validUntil) internal view returns (bytes32) {
        return keccak256(abi.encode(tag, block.chainid, address(this), _set.epoch, what, validUntil));
    }

    /// @dev Reverts unless more than two thirds of the set signed the digest under an EIP-712 type (CP-2).
    function _requireCertificate(bytes32 typeHash, bytes32 digest, uint256 signers, bytes calldata signature)
        internal
        view
    {
        if (!_isCertified(typeHash, digest, signers, signature)) revert CP2_SignatureInvalid();
    }

    /// @dev Whether the set's scheme accepts the signature. Reverts unless the bitmap is a quorum of the set.
    function _isCertified(bytes32 typeHash, bytes32 digest, uint256 signers, bytes calldata signature)
        private
        view
        returns (bool)
    {
        uint256 validators = _set.validators;
        if (signers >> validators != 0) revert CP2_UnknownSigner(signers, validators);
        uint256 needed = validators * 2 / 3 + 1;
        uint256 count = LibBit.popCount(signers);
        if (count < needed) revert CP2_QuorumNotReached(count, needed);
        bytes32 message = TypedData.hash(typeHash, digest);
        address scheme = signatureScheme();
        return scheme == BUILT_IN_SCHEME
            ? Secp256k1.verify(validatorKeys(), signers, message, signature)
            : ISignatureScheme(scheme).verify(validatorKeys(), signers, message, signature);
    }

    /// @dev The hash that identifies a decision on a scheme and its first validators.
    function _schemeDecisionHash(address scheme, bytes calldata keys) private pure returns (bytes32) {
        return keccak256(abi.encode(scheme, keccak256(keys)));
    }
}
