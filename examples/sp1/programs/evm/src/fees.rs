//! The prices that a block must have after its parent, at Ethereum's full width.

use crate::wide::{Header, Prices};
use ethrex_common::constants::{BLOB_BASE_COST, GAS_PER_BLOB};
use ethrex_common::types::{
    BASE_FEE_MAX_CHANGE_DENOMINATOR, ELASTICITY_MULTIPLIER, Fork, calculate_base_fee_per_blob_gas,
};
use ethrex_common::{U256, U512};
use ethrex_levm::EVMConfig;
use statement::{Result, ensure};

/// The parent's gas limit must have passed ethrex's check, so that its target is not 0.
pub fn check(prices: &Prices, parent: &Header, rules: &EVMConfig) -> Result<()> {
    ensure!(U512::from(prices.base_fee) == base_fee_after(parent), "its base fee is wrong");
    let excess = excess_blob_gas_after(parent, rules);
    ensure!(u128::from(prices.excess_blob_gas) == excess, "its excess blob gas is wrong");
    Ok(())
}

/// EIP-1559.
fn base_fee_after(Header { narrow, prices }: &Header) -> U512 {
    let target = narrow.gas_limit / ELASTICITY_MULTIPLIER;
    let before = U512::from(prices.base_fee);
    let divisor = u128::from(target) * BASE_FEE_MAX_CHANGE_DENOMINATOR;
    let change = before * narrow.gas_used.abs_diff(target) / U512::from(divisor);
    if narrow.gas_used > target { before + change.max(U512::one()) } else { before - change }
}

/// EIP-4844, and since Osaka EIP-7918.
fn excess_blob_gas_after(Header { narrow, prices }: &Header, rules: &EVMConfig) -> u128 {
    let schedule = rules.blob_schedule;
    let (target, max) = (u128::from(schedule.target), u128::from(schedule.max));
    let before = u128::from(prices.excess_blob_gas);
    let used = u128::from(narrow.blob_gas_used.unwrap_or(0));
    let Some(excess) = (before + used).checked_sub(target * u128::from(GAS_PER_BLOB)) else {
        return 0;
    };
    let is_below_reserve = || {
        let fraction = schedule.base_fee_update_fraction;
        let blob_fee = calculate_base_fee_per_blob_gas(prices.excess_blob_gas, fraction);
        prices.base_fee.full_mul(U256::from(BLOB_BASE_COST))
            > blob_fee.full_mul(GAS_PER_BLOB.into())
    };
    if rules.fork >= Fork::Osaka && is_below_reserve() {
        before + used * (max - target) / max
    } else {
        excess
    }
}
