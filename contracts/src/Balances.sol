// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {SafeCastLib} from "solady/utils/SafeCastLib.sol";
import {Accounts} from "./Accounts.sol";
import {Parameters} from "./Parameters.sol";
import {IRewardVault} from "./interfaces/IRewardVault.sol";

/// @title The vault's balances (RW-4, RW-5, RW-9, RW-12)
/// @notice They are unallocated money, two reserves, the settlement fund, debts and credits.
/// @dev A redundancy share that is not earned within the window goes to the protocol reserve (RW-4). This needs no list
/// of updates: `_currentWindowShares` has the shares of updates in the current window of time, and
/// `_previousWindowShares` those of the previous one. Older shares can no longer be earned, and the next call moves
/// them to the reserve.
abstract contract Balances is IRewardVault, Accounts {
    /// @dev RW-9: the missing part of a block's prover fees, and the prover of the block.
    struct Debt {
        address prover;
        uint96 amount;
    }

    /// @dev RW-9: the sum of all debts, the money that is set aside for them, and the first block that may have one.
    struct Debts {
        uint128 owed;
        uint80 backed;
        uint48 oldest;
    }

    uint256 internal constant BASIS_POINTS = 10_000;

    /// @dev The maximum number of blocks whose debts one call of `fund` pays.
    uint256 private constant DEBTS_PER_FUND = 16;

    /// @inheritdoc IRewardVault
    uint40 public immutable redundancyWindow;
    uint16 internal immutable _leafShare;
    uint16 internal immutable _mergeShare;
    bool internal immutable _rollover;

    // Invariant: the sum of all balances except credits is below 2^80 wei (1.2 million ether). Transfers between them
    // preserve it. The next two variables share the word of the total reputation, which every update writes anyway. The
    // three after them share another word.
    /// @dev Index of the current window: time / redundancyWindow.
    uint40 internal _window;
    /// @dev Redundancy shares of updates in the previous window.
    uint80 internal _previousWindowShares;
    /// @dev Redundancy shares of updates in the current window.
    uint80 internal _currentWindowShares;
    uint80 internal _unallocated;
    uint80 internal _protocolReserve;
    // Invariant: while anything is unallocated, all debts are backed. So new pots never take money from old debts, and
    // `reward` reads no debts unless it adds one.
    Debts private _debts;
    /// @inheritdoc IRewardVault
    mapping(uint64 number => Debt) public debtOf;
    /// @inheritdoc IRewardVault
    mapping(address account => address) public payoutOf;
    // These two share a word with the first variable of `Assignment`. An update reads it only under `MarketRules`.
    uint80 internal _settlementFund;
    /// @dev Redundancy shares that expired, and that no later update has taken yet (RW-12).
    uint80 internal _rolled;

    constructor(Shares memory split, Parameters memory parameters) Accounts(parameters.reputationHalfLife) {
        if (parameters.redundancyWindow == 0) revert RW4_NoWindow();
        redundancyWindow = parameters.redundancyWindow;
        _leafShare = split.leaf;
        _mergeShare = split.merge;
        _rollover = parameters.market.rollover;
        _window = uint40(block.timestamp) / parameters.redundancyWindow;
    }

    /// @inheritdoc IRewardVault
    function fund() external payable {
        uint80 amount = _acceptDeposit();
        Debts memory debts = _debts;
        if (debts.owed != 0) {
            uint256 open = debts.owed - debts.backed;
            uint80 backing = open < amount ? SafeCastLib.toUint80(open) : amount;
            debts.backed += backing;
            amount -= backing;
            _payDebts(debts, DEBTS_PER_FUND);
        }
        _unallocated += amount;
    }

    /// @inheritdoc IRewardVault
    function payDebts(uint256 blocks) external {
        _payDebts(_debts, blocks);
    }

    /// @inheritdoc IRewardVault
    function endow() external payable {
        _protocolReserve += _acceptDeposit();
        emit Reserved(Reserve.Protocol, 0, 0, msg.value);
    }

    /// @inheritdoc IRewardVault
    function lapse() external {
        _lapse();
    }

    /// @inheritdoc IRewardVault
    function claim(address account) external returns (uint256 amount) {
        amount = _accounts[account].credit;
        if (amount == 0) revert RW5_NothingToClaim(account);
        // Reset before the payment, so that a reentrant call finds nothing to claim.
        _accounts[account].credit = 0;
        emit Claimed(account, amount);
        address receiver = _payeeOf(account);
        (bool paid,) = receiver.call{value: amount}("");
        if (!paid) revert RW5_PaymentRefused(receiver);
    }

    /// @inheritdoc IRewardVault
    function payOutTo(address account, address receiver) external {
        address payee = _payeeOf(account);
        if (msg.sender != payee) revert RW5_OnlyPayee(payee);
        payoutOf[account] = receiver;
        emit PayoutChanged(account, receiver);
    }

    /// @inheritdoc IRewardVault
    function creditOf(address account) external view returns (uint256) {
        return _accounts[account].credit;
    }

    /// @inheritdoc IRewardVault
    function unallocated() external view returns (uint256) {
        return uint256(_unallocated) + _debts.backed;
    }

    /// @inheritdoc IRewardVault
    function owed() external view returns (uint256) {
        return _debts.owed;
    }

    /// @inheritdoc IRewardVault
    function redundancyReserve() external view returns (uint256) {
        return uint256(_currentWindowShares) + _previousWindowShares + _rolled;
    }

    /// @inheritdoc IRewardVault
    function protocolReserve() external view returns (uint256) {
        return _protocolReserve;
    }

    function _payeeOf(address account) private view returns (address payee) {
        payee = payoutOf[account];
        if (payee == address(0)) payee = account;
    }

    function _acceptDeposit() internal returns (uint80) {
        uint256 held =
            uint256(_unallocated) + _debts.backed + _protocolReserve + _currentWindowShares + _previousWindowShares;
        held += uint256(_settlementFund) + _rolled;
        if (msg.value > type(uint80).max - held) revert RW5_FundTooLarge(msg.value);
        emit Funded(msg.sender, msg.value);
        return SafeCastLib.toUint80(msg.value);
    }

    /// @dev RW-9: records a block's unpaid fees as a debt. The sum cannot overflow, because all claims together are
    /// certified in 128 bits (RW-8). A debt is never replaced. Only a `StateUpdate` contract that pays a block twice
    /// would do that.
    function _owe(uint64 number, address prover, uint256 amount) internal {
        if (debtOf[number].amount != 0) return;
        Debts memory debts = _debts;
        if (debts.owed == 0) debts.oldest = SafeCastLib.toUint48(number);
        debts.owed += SafeCastLib.toUint128(amount);
        _debts = debts;
        debtOf[number] = Debt(prover, SafeCastLib.toUint96(amount));
    }

    /// @dev RW-9: pays debts from the money set aside for them, looking at `blocks` blocks at most, and stores `debts`.
    /// The prover gets its share of the pot, and the protocol reserve the rest.
    function _payDebts(Debts memory debts, uint256 blocks) private {
        uint256 reserved;
        uint64 first = debts.oldest;
        for (; blocks != 0 && debts.backed != 0; --blocks) {
            uint64 number = debts.oldest;
            Debt memory debt = debtOf[number];
            uint96 paid = debt.amount < debts.backed ? debt.amount : debts.backed;
            // If the debt is not paid in full, nothing is left for the next one, and the loop ends.
            if (paid == debt.amount) ++debts.oldest;
            if (paid == 0) continue;
            debtOf[number].amount = debt.amount - paid;
            debts.owed -= paid;
            debts.backed -= SafeCastLib.toUint80(paid);
            uint256 earned = uint256(paid) * (uint256(_leafShare) + _mergeShare) / BASIS_POINTS;
            reserved += paid - earned;
            emit DebtPaid(number, debt.prover, paid);
            if (earned == 0) continue;
            _accounts[debt.prover].credit += SafeCastLib.toUint96(earned);
            emit Credited(number, debt.prover, Kind.Leaf, earned);
        }
        _debts = debts;
        if (reserved == 0) return;
        _protocolReserve += SafeCastLib.toUint80(reserved);
        emit Reserved(Reserve.Protocol, first, debts.oldest, reserved);
    }

    /// @dev RW-4: moves shares that can no longer be earned to the protocol reserve, or rolls them over (RW-12).
    function _lapse() internal {
        uint40 window = uint40(block.timestamp) / redundancyWindow;
        uint40 last = _window;
        if (window == last) return;
        uint80 lapsed = _previousWindowShares;
        if (window == last + 1) {
            _previousWindowShares = _currentWindowShares;
        } else {
            lapsed += _currentWindowShares;
            _previousWindowShares = 0;
        }
        _window = window;
        _currentWindowShares = 0;
        if (lapsed == 0) return;
        if (_rollover) {
            _rolled += lapsed;
            emit RolledOver(lapsed);
        } else {
            _protocolReserve += lapsed;
            emit Lapsed(lapsed);
        }
    }
}
