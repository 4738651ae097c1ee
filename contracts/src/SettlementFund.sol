// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {FixedPointMathLib as Math} from "solady/utils/FixedPointMathLib.sol";
import {SafeCastLib} from "solady/utils/SafeCastLib.sol";
import {Balances} from "./Balances.sol";
import {MarketRules} from "./Parameters.sol";
import {IRewardVault} from "./interfaces/IRewardVault.sol";

/// @title The settlement fund (RW-11)
/// @notice The rollup pays for the settlement of every block, empty or not. The fund refunds an update's gas at L1's base
/// fee, and fills small pots. It pays what it holds, and never stops an update.
/// @dev The refund follows from the number of new blocks, and not from the gas that was used. So padding or repeating an
/// update earns nothing. Only a full update, or one in each interval, gets the whole fixed part. So splitting one earns
/// nothing either.
abstract contract SettlementFund is Balances {
    uint64 internal immutable _refundMaxBaseFee;
    uint32 internal immutable _refundBlockGas;
    uint32 internal immutable _refundUpdateGas;
    uint32 internal immutable _updateBlocks;
    uint32 internal immutable _updateInterval;
    uint80 internal immutable _minPot;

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
        _settlementFund += _takeIn();
        emit Reserved(Reserve.Settlement, 0, 0, msg.value);
    }

    /// @inheritdoc IRewardVault
    function settlementFund() external view returns (uint256) {
        return _settlementFund;
    }

    function _refund(address submitter, uint64 firstNumber, uint64 blocks, uint64 elapsed) internal {
        // A successor with other code may call it without a fund.
        if (_refundMaxBaseFee == 0) return;
        uint256 due = _refundOf(blocks, elapsed);
        uint256 paid = Math.min(due, _settlementFund);
        uint64 lastNumber = firstNumber + blocks - 1;
        if (paid != due) emit RefundShort(lastNumber, due, paid);
        if (paid == 0) return;
        _release(paid, firstNumber, lastNumber);
        _accounts[submitter].credit += SafeCastLib.toUint96(paid);
        emit Credited(lastNumber, submitter, Kind.Refund, paid);
    }

    function _refundOf(uint256 blocks, uint64 elapsed) private view returns (uint256) {
        // A rollup that is slow, or has paused, has no full update.
        bool isDue = _updateInterval != 0 && elapsed >= _updateInterval;
        // No factor has more than 64 bits.
        unchecked {
            uint256 gas = isDue ? _refundUpdateGas : _refundUpdateGas * Math.min(blocks, _updateBlocks) / _updateBlocks;
            return (gas + _refundBlockGas * blocks) * Math.min(block.basefee, _refundMaxBaseFee);
        }
    }

    function _release(uint256 amount, uint64 firstNumber, uint64 lastNumber) internal {
        _settlementFund -= SafeCastLib.toUint80(amount);
        emit Released(Reserve.Settlement, firstNumber, lastNumber, amount);
    }
}
