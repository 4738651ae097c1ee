// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

/// @notice How an update in a turn is treated (ST-6).
/// @dev `Preferred` is the protocol's rule. The others exist for comparison. Under `Exclusive`, a valid proof can be
/// refused.
enum Designation {
    Open,
    Preferred,
    Exclusive
}

/// @notice The rules for a market in which L1's gas is expensive. A value of zero switches its rule off.
/// @param refundMaxBaseFee The highest base fee that the settlement fund refunds, in wei per gas (RW-11).
/// @param refundBlockGas Gas that the fund refunds for each new block (RW-11).
/// @param refundUpdateGas Gas that the fund refunds once for an update of at least `updateBlocks` blocks (RW-11).
/// @param updateBlocks The size of a full update. A smaller one gets a part of `refundUpdateGas` and of the rollover.
/// @param updateInterval After this time without an update, one of any size gets all of `refundUpdateGas` (RW-11).
/// @param minPot The fund fills a block's pot up to this amount, in wei (RW-11).
/// @param rollover Whether unearned redundancy shares go to later turn-holders (RW-12).
/// @param assignedBlocks Whether a block's prover fees are paid only for the proof of its assignee (RW-13).
/// @param signalIdle Idle time from which flags count (FM-7).
// solhint-disable-next-line gas-struct-packing
struct MarketRules {
    uint64 refundMaxBaseFee;
    uint32 refundBlockGas;
    uint32 refundUpdateGas;
    uint32 updateBlocks;
    uint32 updateInterval;
    uint80 minPot;
    bool rollover;
    bool assignedBlocks;
    uint32 signalIdle;
}

/// @notice The gas that the settlement fund refunds for an update with one verifier (RW-11).
/// @param updateGas Once for a full update.
/// @param blockGas For each new block. Only this figure may have a margin: a submitter can influence the other parts.
/// @param ancestryGas Once for a full update that ends before its checkpoint.
/// @param stepGas For each ancestry proof of such an update.
/// @param stepHeaders The headers that one ancestry proof covers; at least 1.
struct RefundGas {
    uint32 updateGas;
    uint32 blockGas;
    uint32 ancestryGas;
    uint32 stepGas;
    uint32 stepHeaders;
}

/// @notice The market's rules that belong to the `StateUpdate` contract, so that a successor can change them.
/// @param leadTime Seconds in which only the leader of a run may settle it; zero for an open race (ST-12).
/// @param refunds The figures for each verifier. If empty, `refundBlockGas` and `refundUpdateGas` of the vault hold.
struct UpdateRules {
    uint32 leadTime;
    RefundGas[] refunds;
}

/// @notice The protocol's parameters, fixed at deployment. Durations are in seconds. A devnet only divides all
/// durations by one factor. Each contract checks the parameters that it uses.
/// @param idleFallback Idle time after which turns begin (ST-5, ST-6).
/// @param turnLength Length of one turn (ST-6).
/// @param leaveDelay Time from leaving to the return of the bond; at least one turn.
/// @param redundancyWindow Time after an update in which its turn-holder may submit a redundant proof (RW-4).
/// @param crossSystemRedundancy Whether a redundant proof must use another proof system than the update (RW-4).
/// @param proofDeadline Age from which an unsettled checkpoint may be reverted (CP-4); beyond the first turn's end.
/// @param successionDelay Time from the naming of a successor of the `StateUpdate` contract to its activation (ST-10).
/// @param targetLag Age up to which a checkpointed block earns no bonus (RW-6).
/// @param bonusRamp Time beyond `targetLag` in which the bonus grows to its cap; it ends before the proof deadline.
/// @param signalEpoch Length of an epoch of the fee signal (FM-3).
/// @param reputationHalfLife Time in which a prover's reputation halves (FM-3).
/// @param designation How an update in a turn is treated (ST-6).
/// @param fallbackBounty Most that the protocol reserve pays for an update that ends a fallback (ST-6).
/// @param bonusCap The largest age bonus of one block, in wei (RW-6).
/// @param submissionGas Gas of a submission for each block, which the pot pays at L1's base fee (RW-10).
/// @param bond Deposit of a prover that takes part in turns, in wei.
/// @param minUpdates Number of updates with its own work that a prover needs before it may flag (FM-3).
/// @param signalQuorum Share of all reputation that raises the multiplier, in basis points (FM-3).
/// @param signalCap Highest weight of one prover's flag, in basis points of the total reputation (FM-3).
/// @param signalStep Factor of a raise, in millionths (FM-3).
/// @param signalMax The highest multiplier, in millionths (FM-3).
/// @param signalDecay Factor of an epoch without quorum, in millionths (FM-3).
/// @param market The rules for expensive gas.
// Used only in calldata and memory, so the fields are ordered by meaning and not packed.
// solhint-disable-next-line gas-struct-packing
struct Parameters {
    uint32 idleFallback;
    uint32 turnLength;
    uint32 leaveDelay;
    uint32 redundancyWindow;
    bool crossSystemRedundancy;
    uint32 proofDeadline;
    uint32 successionDelay;
    uint32 targetLag;
    uint32 bonusRamp;
    uint32 signalEpoch;
    uint32 reputationHalfLife;
    Designation designation;
    uint80 fallbackBounty;
    uint80 bonusCap;
    uint32 submissionGas;
    uint96 bond;
    uint32 minUpdates;
    uint16 signalQuorum;
    uint16 signalCap;
    uint32 signalStep;
    uint32 signalMax;
    uint32 signalDecay;
    MarketRules market;
}
