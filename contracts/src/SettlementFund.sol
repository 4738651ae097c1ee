// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {FixedPointMathLib as Math} from "solady/utils/FixedPointMathLib.sol";
import {SafeCastLib} from "solady/utils/SafeCastLib.sol";
import {Balances} from "./Balances.sol";
import {MarketRules} from "./Parameters.sol";
import {Checkpoint} from "./Types.sol";
import {IRewardVault} from "./interfaces/IRewardVault.sol";

/// @title The settlement fund (RW-11)
/// @notice The rollup pays for the settlement of every block, empty or not. The fund refunds an update's gas at L1's
/// base fee, and fills small pots. It pays what it holds, and never stops an update.
/// @dev Only the proof says how a checkpoint's fees are spread over its blocks. A broken verifier could put them all on
/// one block, and have the other pots filled. So the fund adds no more than the blocks of a checkpoint lack together.
abstract contract SettlementFund is Balances {
    /// @dev One storage slot: block and total fees of the newest checkpoint that was counted, and what pots may still
    /// get.
    struct Allowance {
        uint64 number;
        uint112 fees;
        uint80 left;
    }

    uint64 internal immutable _refundMaxBaseFee;
    uint32 internal immutable _refundBlockGas;
    uint32 internal immutable _refundUpdateGas;
    uint32 internal immutable _updateBlocks;
    uint32 internal immutable _updateInterval;
    uint80 internal immutable _minPot;
    Allowance private _allowance;

    constructor(MarketRules memory rules) {
        bool refunds = rules.refundMaxBaseFee != 0;
        if (rules.updateBlocks == 0 && (refunds || rules.rollover)) revert RW11_RulesIncomplete();
        if (rules.minPot != 0 && !refunds) revert RW11_RulesIncomplete();
        _refundMaxBaseFee = rules.refundMaxBaseFee;
        _refundBlockGas = rules.refundBlockGas;
        _refundUpdateGas = rules.refundUpdateGas;
        _updateBlocks = rules.updateBlocks;
        _updateInterval = rules.updateInterval;
        _minPot = rules.minPot;
    }

    /// @inheritdoc IRewardVault
    function fundSettlement() external payable {
        if (_refundMaxBaseFee == 0) revert RW11_NoFund();
        _settlementFund += _acceptDeposit();
        emit Reserved(Reserve.Settlement, 0, 0, msg.value);
    }

    /// @inheritdoc IRewardVault
    function settlementFund() external view returns (uint256) {
        return _settlementFund;
    }

    function _refund(address submitter, uint64 firstNumber, uint64 blocks, uint256 gas) internal {
        uint256 due = gas * Math.min(block.basefee, _refundMaxBaseFee);
        uint256 paid = Math.min(due, _settlementFund);
        uint64 lastNumber = firstNumber + blocks - 1;
        if (paid != due) emit RefundShort(lastNumber, due, paid);
        if (paid == 0) return;
        _release(paid, firstNumber, lastNumber);
        _accounts[submitter].credit += SafeCastLib.toUint96(paid);
        emit Credited(lastNumber, submitter, Kind.Refund, paid);
    }

    function _ownGasOf(uint256 blocks, uint64 elapsed) internal view returns (uint256) {
        // A successor with other code may ask without a fund.
        if (_refundMaxBaseFee == 0) return 0;
        // A rollup that is slow, or has paused, has no full update.
        bool isDue = _updateInterval != 0 && elapsed >= _updateInterval;
        // No factor has more than 64 bits.
        unchecked {
            uint256 gas = isDue ? _refundUpdateGas : _refundUpdateGas * Math.min(blocks, _updateBlocks) / _updateBlocks;
            return gas + _refundBlockGas * blocks;
        }
    }

    /// @dev Raises the allowance for top-ups by the total shortfall of each new checkpoint's blocks. No block counts
    /// twice, even after a revert.
    function _allowTopUps(uint64 firstNumber, Checkpoint[] calldata passed) internal {
        (uint64 number, uint256 fees, uint256 left) = (_allowance.number, _allowance.fees, _allowance.left);
        // Block numbers have 64 bits, and `_minPot` has 80.
        unchecked {
            if (number < firstNumber) number = firstNumber - 1;
            for (uint256 i; i < passed.length; ++i) {
                Checkpoint calldata next = passed[i];
                (uint64 to, uint256 total) = (next.number, next.totalProverFees);
                if (to <= number) continue;
                left += Math.zeroFloorSub(uint256(to - number) * _minPot, Math.zeroFloorSub(total, fees));
                (number, fees) = (to, total);
            }
        }
        _allowance =
            Allowance(number, uint112(Math.min(fees, type(uint112).max)), uint80(Math.min(left, type(uint80).max)));
    }

    /// @dev The maximum top-up for the pots from block `firstNumber` on. A successor that reports no checkpoints has no
    /// limit.
    function _topUpLimit(uint64 firstNumber) internal view returns (uint256) {
        return _allowance.number < firstNumber ? type(uint256).max : _allowance.left;
    }

    /// @dev Deducts what the pots of an update lacked from the allowance, and what they were paid from the fund.
    function _releaseTopUps(uint256 lacked, uint256 paid, uint64 firstNumber, uint64 lastNumber) internal {
        uint256 limit = _topUpLimit(firstNumber);
        if (lacked > limit) emit TopUpsLimited(lastNumber, limit);
        // What a short fund could not pay is not kept for later blocks.
        _allowance.left = uint80(Math.zeroFloorSub(_allowance.left, lacked));
        if (paid != 0) _release(paid, firstNumber, lastNumber);
    }

    function _release(uint256 amount, uint64 firstNumber, uint64 lastNumber) private {
        _settlementFund -= SafeCastLib.toUint80(amount);
        emit Released(Reserve.Settlement, firstNumber, lastNumber, amount);
    }
}
