// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {SafeCastLib} from "solady/utils/SafeCastLib.sol";
import {Parameters} from "./Parameters.sol";
import {Turns} from "./Turns.sol";
import {ICheckpointRegistry} from "./interfaces/ICheckpointRegistry.sol";
import {IProofVerifier} from "./interfaces/IProofVerifier.sol";
import {IProverRegistry} from "./interfaces/IProverRegistry.sol";
import {IRewardVault} from "./interfaces/IRewardVault.sol";
import {IStateUpdate} from "./interfaces/IStateUpdate.sol";

/// @title The proof systems that updates may use (ST-3, ST-11)
/// @notice They are fixed at deployment. The validators can switch one off if it accepts false proofs, but never on.
abstract contract Verifiers is Turns {
    /// @inheritdoc IStateUpdate
    mapping(uint8 system => IProofVerifier) public verifierOf;

    modifier onlyRegistry() {
        if (msg.sender != address(registry)) revert ST10_OnlyRegistry(msg.sender);
        _;
    }

    /// @dev Reverts unless this contract is active and has a verifier that is on. A predecessor cannot announce
    /// anything (ST-10). Without a verifier, provers cannot prove anything, so nothing may be held against them
    /// (ST-11).
    modifier whileProvable() {
        if (registry.stateUpdate() != address(this)) revert ST10_NotInOffice();
        if (_verifiersOn == 0) revert ST11_NoVerifier();
        _;
    }

    constructor(
        ICheckpointRegistry registry_,
        IRewardVault vault_,
        IProverRegistry provers_,
        IProofVerifier[] memory verifiers,
        Parameters memory parameters
    ) Turns(registry_, vault_, provers_, parameters) {
        for (uint8 system = 1; system <= verifiers.length; ++system) {
            if (address(verifiers[system - 1]).code.length == 0) {
                revert ST3_SystemUnknown(system);
            }
            verifierOf[system] = verifiers[system - 1];
        }
        _verifiersOn = SafeCastLib.toUint8(verifiers.length);
    }

    /// @inheritdoc IStateUpdate
    function switchOff(uint8 system) external onlyRegistry {
        _verifier(system);
        delete verifierOf[system];
        --_verifiersOn;
        emit VerifierSwitchedOff(system);
    }

    function _verifier(uint8 system) internal view returns (IProofVerifier verifier) {
        verifier = verifierOf[system];
        if (address(verifier) == address(0)) revert ST3_SystemUnknown(system);
    }
}
