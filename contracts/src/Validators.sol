// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {LibBit} from "solady/utils/LibBit.sol";
import {SafeCastLib} from "solady/utils/SafeCastLib.sol";
import {SSTORE2} from "solady/utils/SSTORE2.sol";
import {BLS} from "./BLS.sol";
import {Governed} from "./Governed.sol";
import {ICheckpointRegistry} from "./interfaces/ICheckpointRegistry.sol";

/// @title The validator set and its certificates (CP-2, CP-3)
/// @notice More than two thirds of the current set certify every checkpoint. Without a governor, they also make every
/// decision, including that on the next set.
abstract contract Validators is Governed {
    /// @dev A validator set, packed into one storage slot, so that a registration reads all of it at once.
    struct ValidatorSet {
        address keys;
        uint64 epoch;
        uint8 validators;
    }

    /// @notice Largest validator set. More proofs of possession exceed the gas limit of a transaction (EIP-7825: 16.7
    /// M).
    uint256 public constant MAX_VALIDATORS = 64;

    bytes32 private constant CHECKPOINT_TAG = keccak256("lignum.checkpoint.v1");
    bytes32 private constant HAND_OVER_TAG = keccak256("lignum.handover.v2");
    /// @dev Each kind of digest contains its own tag. Possession is signed under another domain, so a proof of
    /// possession cannot be used as a certificate.
    bytes private constant CERTIFICATE_DOMAIN = "LIGNUM-CHECKPOINT-V1-BLS12381G1_XMD:SHA-256_SSWU_RO_";
    bytes private constant POSSESSION_DOMAIN = "LIGNUM-POSSESSION-V1-BLS12381G1_XMD:SHA-256_SSWU_RO_";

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
        _install(keys, possessions, _set.epoch + 1);
    }

    /// @inheritdoc ICheckpointRegistry
    function validatorSet() external view returns (uint64 epoch, uint256 validators) {
        return (_set.epoch, _set.validators);
    }

    /// @inheritdoc ICheckpointRegistry
    function validatorKeys() external view returns (bytes memory) {
        return SSTORE2.read(_set.keys, BLS.KEY_LENGTH);
    }

    /// @inheritdoc ICheckpointRegistry
    function checkpointDigest(bytes32 id) external view returns (bytes32) {
        return _checkpointDigest(id);
    }

    /// @inheritdoc ICheckpointRegistry
    function handOverDigest(bytes calldata keys, uint64 validUntil) external view returns (bytes32) {
        return _decisionDigest(HAND_OVER_TAG, keccak256(keys), validUntil);
    }

    /// @dev Checks each key's proof of possession, and installs the keys as the validator set. Without those proofs, a
    /// validator could choose its key as a multiple of the generator minus the other keys, and sign for the whole set
    /// alone.
    function _install(bytes memory keys, bytes memory possessions, uint64 epoch) internal {
        uint256 validators = keys.length / BLS.KEY_LENGTH;
        if (keys.length % BLS.KEY_LENGTH != 0 || possessions.length != validators * BLS.SIGNATURE_LENGTH) {
            revert CP3_KeysMalformed(keys.length, possessions.length);
        }
        if (validators == 0 || validators > MAX_VALIDATORS) revert CP3_ValidatorCount(validators, MAX_VALIDATORS);

        bytes32[] memory hashes = new bytes32[](validators);
        bytes memory total = new bytes(BLS.KEY_LENGTH);
        for (uint256 i; i < validators; ++i) {
            bytes memory key = _slice(keys, i * BLS.KEY_LENGTH, BLS.KEY_LENGTH);
            hashes[i] = keccak256(key);
            for (uint256 j; j < i; ++j) {
                if (hashes[j] == hashes[i]) revert CP3_DuplicateKey(j, i);
            }
            bytes memory possession = _slice(possessions, i * BLS.SIGNATURE_LENGTH, BLS.SIGNATURE_LENGTH);
            if (!BLS.verify(possession, key, abi.encodePacked(hashes[i]), POSSESSION_DOMAIN)) {
                revert CP3_PossessionInvalid(i);
            }
            total = BLS.addKeys(total, key);
        }
        // The sum of all keys is stored first. A certificate subtracts the keys of the absent signers, who are the
        // minority.
        address stored = SSTORE2.write(bytes.concat(total, keys));
        _set = ValidatorSet({keys: stored, epoch: epoch, validators: SafeCastLib.toUint8(validators)});
        emit ValidatorSetChanged(epoch, validators, keys);
    }

    /// @dev Reverts unless a decision is authorized: by a call from the governor or, in a rollup without one, by a
    /// certificate over `what` (CP-5).
    function _requireDecision(bytes32 tag, bytes32 what, uint64 validUntil, uint256 signers, bytes calldata signature)
        internal
        view
    {
        _requireUnexpired(validUntil);
        if (governor != address(0)) _requireGovernor();
        else _requireCertificate(_decisionDigest(tag, what, validUntil), signers, signature);
    }

    function _checkpointDigest(bytes32 id) internal view returns (bytes32) {
        return keccak256(abi.encode(CHECKPOINT_TAG, block.chainid, address(this), _set.epoch, id));
    }

    function _decisionDigest(bytes32 tag, bytes32 what, uint64 validUntil) internal view returns (bytes32) {
        return keccak256(abi.encode(tag, block.chainid, address(this), _set.epoch, what, validUntil));
    }

    /// @dev Reverts unless more than two thirds of the set signed the digest (CP-2).
    function _requireCertificate(bytes32 digest, uint256 signers, bytes calldata signature) internal view {
        ValidatorSet memory set = _set;
        uint256 validators = set.validators;
        if (signers >> validators != 0) revert CP2_UnknownSigner(signers, validators);
        uint256 needed = validators * 2 / 3 + 1;
        uint256 count = LibBit.popCount(signers);
        if (count < needed) revert CP2_QuorumNotReached(count, needed);
        bytes memory key = _aggregateKey(set.keys, validators, signers);
        if (!BLS.verify(signature, key, abi.encodePacked(digest), CERTIFICATE_DOMAIN)) revert CP2_SignatureInvalid();
    }

    /// @dev The sum of all keys minus the absent signers' keys. `BLS.verify` refuses an infinite result.
    function _aggregateKey(address keys, uint256 validators, uint256 signers)
        private
        view
        returns (bytes memory total)
    {
        total = _storedKey(keys, 0);
        uint256 absent = ~signers & ((1 << validators) - 1);
        if (absent == 0) return total;
        bytes memory sum = new bytes(BLS.KEY_LENGTH);
        for (; absent != 0; absent &= absent - 1) {
            sum = BLS.addKeys(sum, _storedKey(keys, LibBit.ffs(absent) + 1));
        }
        BLS.negateKey(sum);
        return BLS.addKeys(total, sum);
    }

    function _storedKey(address keys, uint256 position) private view returns (bytes memory) {
        return SSTORE2.read(keys, position * BLS.KEY_LENGTH, (position + 1) * BLS.KEY_LENGTH);
    }

    function _slice(bytes memory data, uint256 start, uint256 length) private pure returns (bytes memory part) {
        part = new bytes(length);
        assembly ("memory-safe") {
            mcopy(add(part, 32), add(add(data, 32), start), length)
        }
    }
}
