// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {SafeCastLib} from "solady/utils/SafeCastLib.sol";
import {integerExponential} from "./Exponential.sol";
import {IReputation} from "./interfaces/IReputation.sol";

/// @title The vault's accounts: credit and reputation (FM-3)
/// @notice Reputation is the prover gas that L1 credited to a prover. It halves with every half-life.
/// @dev One word per account. Credit and reputation change together, so reputation needs no storage write of its own.
/// Invariant: the total is at least the sum of all reputations. Both decay by the same factor, but the total is rounded
/// up and the parts are rounded down.
abstract contract Accounts is IReputation {
    struct Account {
        uint96 credit;
        uint80 reputation;
        uint40 workedAt;
        uint32 updates;
    }

    /// @dev Unit of exponents and of their powers. With an update every 12 seconds and a half-life of a week, the
    /// exponent grows by 14 millionths per update, so the unit must be much smaller.
    uint256 private constant ONE = 1e12;
    /// @dev The natural logarithm of 2, in that unit.
    uint256 private constant LN2 = 693_147_180_559;

    /// @inheritdoc IReputation
    uint32 public immutable reputationHalfLife;
    mapping(address account => Account) internal _accounts;
    // Declared last, so that RewardVault's first variables share the total's word, which every reward uses anyway.
    uint96 private _total;
    uint40 private _totalAt;

    constructor(uint32 halfLife) {
        if (halfLife == 0) revert FM3_NoHalfLife();
        reputationHalfLife = halfLife;
    }

    /// @inheritdoc IReputation
    function reputationOf(address account) external view returns (uint256 reputation, uint256 updates) {
        Account memory known = _accounts[account];
        return (_decayed(known.reputation, block.timestamp - known.workedAt), known.updates);
    }

    /// @inheritdoc IReputation
    function totalReputation() public view returns (uint256) {
        (uint256 numerator, uint256 denominator) = _decay(_total, block.timestamp - _totalAt);
        return (numerator + denominator - 1) / denominator;
    }

    // Every narrowed value below is a time, has only decayed, or was just compared with the type's maximum.
    // forge-lint: disable-start(unsafe-typecast)

    /// @dev Adds wei to a credit, and prover gas to a reputation. The caller must add the same gas to the total,
    /// once for all accounts.
    function _credit(address who, uint256 amount, uint256 gas) internal {
        Account storage account = _accounts[who];
        // The leaves of one update have the same timestamp and count as one update. The time is compared first, so
        // that an empty stretch takes no less gas than the fund refunds for it (RW-14).
        if (account.workedAt != block.timestamp && gas != 0) {
            uint80 left = uint80(_decayed(account.reputation, block.timestamp - account.workedAt));
            (account.reputation, account.workedAt, account.updates) =
            (left, uint40(block.timestamp), account.updates + 1);
        }
        // An amount is below 2^80, and a stretch's gas below 2^128.
        unchecked {
            (amount, gas) = (amount + account.credit, gas + account.reputation);
        }
        if (gas > type(uint80).max) gas = type(uint80).max;
        (account.credit, account.reputation) = (SafeCastLib.toUint96(amount), uint80(gas));
    }

    function _addToTotal(uint256 gas) internal {
        uint256 grown = totalReputation() + gas;
        _total = grown < type(uint96).max ? uint96(grown) : type(uint96).max;
        _totalAt = uint40(block.timestamp);
    }

    /// @dev ST-6: halves a reputation without resetting its decay.
    function _forfeit(address holder) internal returns (uint256 lost) {
        Account storage account = _accounts[holder];
        uint80 reputation = account.reputation;
        lost = _decayed(reputation, block.timestamp - account.workedAt) / 2;
        account.reputation = reputation - reputation / 2;
        uint256 total = totalReputation();
        _total = uint96(lost < total ? total - lost : 0);
        _totalAt = uint40(block.timestamp);
    }

    // forge-lint: disable-end(unsafe-typecast)

    function _decayed(uint256 reputation, uint256 elapsed) private view returns (uint256) {
        (uint256 numerator, uint256 denominator) = _decay(reputation, elapsed);
        return numerator / denominator;
    }

    /// @dev Computes a reputation after `elapsed` seconds of decay: gas / (2^halves * e^x). `halves` is the number of
    /// whole half-lives, and x is ln(2) times the rest of the time, in half-lives. The result is a fraction, so that
    /// the caller chooses the rounding.
    function _decay(uint256 gas, uint256 elapsed) private view returns (uint256 numerator, uint256 denominator) {
        uint256 halves = elapsed / reputationHalfLife;
        // The largest total is below 2^96, so 96 halvings leave less than one.
        if (halves >= 96 || gas == 0) return (0, 1);
        // Each product has one factor below 2^96, and one below 2^40.
        unchecked {
            uint256 exponent = (elapsed % reputationHalfLife) * LN2 / reputationHalfLife;
            return (gas * ONE, integerExponential(ONE, exponent, ONE) << halves);
        }
    }
}
