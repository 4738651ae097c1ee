// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {Boundaries} from "./Boundaries.sol";
import {MarketRules} from "./Parameters.sol";
import {Checkpoint} from "./Types.sol";
import {IStateUpdate} from "./interfaces/IStateUpdate.sol";

/// @title Led runs (ST-12)
/// @notice In an open race, a prover that keeps its proofs to itself can take the pay for every block. So runs of
/// `updateBlocks` blocks go round the registered provers, and for `leadTime` only a run's leader may settle the run.
/// The vault still pays whoever proved a block.
/// @dev What a prover could try, and why it does not pay:
/// - Name the leader as `submitter` of its own proofs. The rule checks the transaction's sender instead.
/// - Name other checkpoints. The clock starts with the first checkpoint beyond the tip, which ST-2 demands.
/// - Wait for a backlog, or for one checkpoint that covers several runs, and settle everything at once. No update may
///   cross the end of a run, and the next leader gets at least an eighth of `leadTime`.
/// - Prolong its lead with small updates. The eighth counts only at the start of a run.
/// - Register to change the leader. Runs go round the provers of the last update, so a pending update stays valid.
///   A registration or a departure shifts later runs once, and every prover still leads once in each round. A bond
///   that has left leads nothing for `leaveDelay`.
/// - Stall the rollup with absent leaders. The rule ends in a turn, and for a checkpoint as old as `idleFallback`.
abstract contract LedRuns is Boundaries {
    /// @dev `isNamed` lets a prover revoke a sender that it has named to the predecessor.
    struct Sender {
        address account;
        bool isNamed;
    }

    uint256 private constant BACKLOG_DIVISOR = 8;

    /// @inheritdoc IStateUpdate
    uint32 public immutable leadTime;
    uint256 private immutable _runBlocks;
    mapping(address prover => Sender) private _senders;

    constructor(uint32 leadTime_, MarketRules memory rules) {
        if (leadTime_ != 0 && (rules.updateBlocks == 0 || rules.assignedBlocks)) revert ST12_RulesConflict();
        leadTime = leadTime_;
        _runBlocks = rules.updateBlocks;
    }

    /// @inheritdoc IStateUpdate
    function nameSender(address sender) external {
        _senders[msg.sender] = Sender({account: sender, isNamed: true});
        emit SenderNamed(msg.sender, sender);
    }

    /// @inheritdoc IStateUpdate
    function senderOf(address prover) public view returns (address) {
        Sender storage own = _senders[prover];
        if (own.isNamed || address(_predecessor) == address(0)) return own.account;
        // Neither a wind-down nor a state update of the second revision has senders.
        try _predecessor.senderOf(prover) returns (address inherited) {
            return inherited;
        } catch {
            return address(0);
        }
    }

    /// @dev The caller has checked that the named checkpoints lead from the tip to block `toNumber` (ST-2).
    function _requireLead(Checkpoint[] calldata named, uint256 toNumber) internal view {
        if (leadTime == 0) return;
        // Times and block numbers have at most 64 bits.
        unchecked {
            uint256 tipNumber = _tipNumber;
            uint256 since = _provableSince(named, tipNumber);
            (bool inFallback,,,) = turn();
            if (inFallback || block.timestamp >= since + idleFallback) return;

            uint256 run = tipNumber / _runBlocks;
            // Before the first update, no prover has been counted.
            (address leader,) = _proverAt(run, _proversThen == 0 ? _proverCount() : _proversThen);
            if (leader == address(0)) return;
            uint256 lastBlock = (run + 1) * _runBlocks;
            if (toNumber > lastBlock) revert ST12_BeyondRun(lastBlock);
            if (msg.sender == leader) return;

            uint256 endsAt = since + leadTime;
            uint256 earliestEnd = _updatedAt + leadTime / BACKLOG_DIVISOR;
            if (tipNumber % _runBlocks == 0 && endsAt < earliestEnd) endsAt = earliestEnd;
            // The sender is looked up last, so that no predecessor can hold an update up after the lead.
            if (block.timestamp < endsAt && msg.sender != senderOf(leader)) revert ST12_NotYourRun(leader, endsAt);
        }
    }

    /// @dev When the block after the tip got its checkpoint. A successor's first leader gets the whole time (ST-10).
    function _provableSince(Checkpoint[] calldata named, uint256 tipNumber) private view returns (uint256 since) {
        uint256 place;
        while (named[place].number <= tipNumber) ++place;
        since = _record(named[place].parentId).continuedAt;
        if (since < _inOfficeSince) since = _inOfficeSince;
    }
}
