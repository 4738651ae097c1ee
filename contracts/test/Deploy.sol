// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {Parameters, RefundGas, UpdateRules} from "../src/Parameters.sol";
import {Checkpoint} from "../src/Types.sol";
import {ICheckpointRegistry} from "../src/interfaces/ICheckpointRegistry.sol";
import {IFeeSignal} from "../src/interfaces/IFeeSignal.sol";
import {IGroth16BatchVerifier} from "../src/interfaces/IGroth16BatchVerifier.sol";
import {IProofVerifier} from "../src/interfaces/IProofVerifier.sol";
import {IProverRegistry} from "../src/interfaces/IProverRegistry.sol";
import {IReputation} from "../src/interfaces/IReputation.sol";
import {IRewardVault} from "../src/interfaces/IRewardVault.sol";
import {IStateUpdate} from "../src/interfaces/IStateUpdate.sol";
import {IHonkCircuitVerifier, IUltraHonkVerifier} from "../src/interfaces/IUltraHonkVerifier.sol";
import {CHEATCODES} from "./Base.sol";

/// @notice The vault with all that it answers.
interface Vault is IRewardVault, IReputation {}

/// @notice Says which contract may credit, in place of a checkpoint registry.
contract Office {
    address public immutable stateUpdate;

    constructor(address stateUpdate_) {
        stateUpdate = stateUpdate_;
    }
}

/// @notice Deploys the contracts by their names, each with its constructor's arguments.
/// @dev Tests know interfaces only: the contracts are compiled apart from them, as for a deployment, and what tests run is that
/// code.
library Deploy {
    function proverRegistry(Parameters memory parameters) internal returns (IProverRegistry) {
        return IProverRegistry(create("ProverRegistry", abi.encode(parameters)));
    }

    function checkpointRegistry(
        Checkpoint memory genesis,
        bytes memory keys,
        bytes memory possessions,
        IProverRegistry provers,
        address stateUpdate_,
        Parameters memory parameters
    ) internal returns (ICheckpointRegistry) {
        return checkpointRegistry(genesis, keys, possessions, provers, stateUpdate_, parameters, address(0));
    }

    function checkpointRegistry(
        Checkpoint memory genesis,
        bytes memory keys,
        bytes memory possessions,
        IProverRegistry provers,
        address stateUpdate_,
        Parameters memory parameters,
        address governor
    ) internal returns (ICheckpointRegistry) {
        bytes memory arguments = abi.encode(genesis, keys, possessions, provers, stateUpdate_, parameters, governor);
        return ICheckpointRegistry(create("CheckpointRegistry", arguments));
    }

    function rewardVault(ICheckpointRegistry registry, IRewardVault.Shares memory shares, Parameters memory parameters)
        internal
        returns (Vault)
    {
        return Vault(create("RewardVault", abi.encode(registry, shares, parameters)));
    }

    /// @notice In place of a registry, for a vault that `stateUpdate_` may credit from.
    function office(address stateUpdate_) internal returns (ICheckpointRegistry) {
        return ICheckpointRegistry(address(new Office(stateUpdate_)));
    }

    /// @notice An open race. Every verifier gets the refund's figures of `parameters`, if there are any.
    function stateUpdate(
        ICheckpointRegistry registry,
        IRewardVault vault,
        IProverRegistry provers,
        Checkpoint memory genesis,
        IProofVerifier[] memory verifiers,
        Parameters memory parameters
    ) internal returns (IStateUpdate) {
        UpdateRules memory rules;
        rules.refunds = new RefundGas[](parameters.market.refundMaxBaseFee == 0 ? 0 : verifiers.length);
        for (uint256 i; i < rules.refunds.length; ++i) {
            rules.refunds[i] = RefundGas(parameters.market.refundUpdateGas, parameters.market.refundBlockGas, 0, 0, 1);
        }
        return stateUpdate(registry, vault, provers, genesis, verifiers, parameters, rules);
    }

    function stateUpdate(
        ICheckpointRegistry registry,
        IRewardVault vault,
        IProverRegistry provers,
        Checkpoint memory genesis,
        IProofVerifier[] memory verifiers,
        Parameters memory parameters,
        UpdateRules memory rules
    ) internal returns (IStateUpdate) {
        bytes memory arguments = abi.encode(registry, vault, provers, genesis, verifiers, parameters, rules);
        return IStateUpdate(create("StateUpdate", arguments));
    }

    function feeSignal(IReputation reputation, IProverRegistry provers, Parameters memory parameters)
        internal
        returns (IFeeSignal)
    {
        return IFeeSignal(create("FeeSignal", abi.encode(reputation, provers, parameters)));
    }

    function groth16BatchVerifier(uint256[] memory blockKey, uint256[] memory ancestryKey)
        internal
        returns (IGroth16BatchVerifier)
    {
        return IGroth16BatchVerifier(create("Groth16BatchVerifier", abi.encode(blockKey, ancestryKey)));
    }

    function ultraHonkVerifier(IHonkCircuitVerifier circuit) internal returns (IUltraHonkVerifier) {
        return IUltraHonkVerifier(create("UltraHonkVerifier", abi.encode(circuit)));
    }

    /// @dev As `new` does. The cheatcode that deploys is no call to `expectRevert`: where a constructor refuses, the test itself would
    /// pass for what is to revert, and end there.
    function create(string memory name, bytes memory arguments) internal returns (address created) {
        // `npm test` names the product's build of a contract in a variable. Otherwise forge has compiled the contract.
        string memory compiled = string.concat(name, ".sol:", name);
        string memory artifact = CHEATCODES.envOr(string.concat("LIGNUM_TEST_ARTIFACT_", name), compiled);
        bytes memory code = bytes.concat(CHEATCODES.getCode(artifact), arguments);
        assembly ("memory-safe") {
            created := create(0, add(code, 32), mload(code))
            if iszero(created) {
                let free := mload(0x40)
                returndatacopy(free, 0, returndatasize())
                revert(free, returndatasize())
            }
        }
    }
}
