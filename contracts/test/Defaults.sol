// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {Designation, MarketRules, Parameters} from "../src/Parameters.sol";
import {IRewardVault} from "../src/interfaces/IRewardVault.sol";

/// @notice The protocol's default parameters, but for bounty and bonus, which are large enough here to be seen beside fees.
library Defaults {
    function parameters() internal pure returns (Parameters memory) {
        MarketRules memory off;
        return Parameters({
            idleFallback: 5 hours,
            turnLength: 30 minutes,
            leaveDelay: 1 days,
            redundancyWindow: 1 hours,
            crossSystemRedundancy: false,
            proofDeadline: 1 days,
            successionDelay: 7 days,
            targetLag: 30 minutes,
            bonusRamp: 12 hours,
            signalEpoch: 1 hours,
            reputationHalfLife: 7 days,
            designation: Designation.Preferred,
            fallbackBounty: 0.5 ether,
            bonusCap: 0.12 ether,
            submissionGas: 60_000,
            bond: 1 ether,
            minUpdates: 3,
            signalQuorum: 3333,
            signalCap: 2000,
            signalStep: 1_250_000,
            signalMax: 8_000_000,
            signalDecay: 900_000,
            market: off
        });
    }

    /// @notice About the rules that `lignum deploy` derives for Groth16 updates of eight blocks.
    function market() internal pure returns (MarketRules memory) {
        return MarketRules({
            refundMaxBaseFee: 100 gwei,
            refundBlockGas: 67_000,
            refundUpdateGas: 350_000,
            updateBlocks: 8,
            updateInterval: 0,
            minPot: 0.001 ether,
            rollover: true,
            assignedBlocks: false,
            signalIdle: 10 minutes
        });
    }

    /// @notice The default parameters with rules for expensive gas. The fund refunds the gas, so the pots do not.
    function parameters(MarketRules memory rules) internal pure returns (Parameters memory given) {
        given = parameters();
        given.submissionGas = 0;
        given.market = rules;
    }

    function shares() internal pure returns (IRewardVault.Shares memory) {
        return IRewardVault.Shares({leaf: 6000, merge: 1500, submission: 1000, redundancy: 1000, reserve: 500});
    }
}
