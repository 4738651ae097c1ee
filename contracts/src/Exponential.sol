// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {FixedPointMathLib as Math} from "solady/utils/FixedPointMathLib.sol";

/// @notice Returns factor * e^(numerator / denominator), rounded down, by the integer Taylor series of EIP-4844 (FM-2,
/// FM-3). The node's `integerExponential` gives exactly the same results.
/// @param factor The factor.
/// @param numerator Numerator of the exponent.
/// @param denominator Denominator of the exponent; above zero.
/// @return The product.
/// @dev Does not overflow if factor < 2^64, denominator < 2^56 and the exponent is at most 45: all values stay below
/// 2^250.
function integerExponential(uint256 factor, uint256 numerator, uint256 denominator) pure returns (uint256) {
    uint256 sum;
    uint256 term = factor * denominator;
    // Every update computes several such powers. They cannot overflow, and the checks would cost most of their gas.
    if (numerator < denominator && factor | denominator < 2 ** 56) {
        unchecked {
            for (uint256 divisor = denominator; term != 0; divisor += denominator) {
                sum += term;
                term = Math.rawDiv(term * numerator, divisor);
            }
        }
    }
    for (uint256 i = 1; term != 0; ++i) {
        sum += term;
        term = term * numerator / (denominator * i);
    }
    return sum / denominator;
}
