//! Products of 256-bit numbers under any modulus.

use ethereum_types::U256;
use sp1_zkvm::syscalls::syscall_uint256_mulmod;

/// The EVM's MULMOD.
pub fn mulmod(a: &[u8; 32], b: &[u8; 32], modulus: &[u8; 32]) -> [u8; 32] {
    let [a, b, modulus] = [a, b, modulus].map(|bytes| U256::from_big_endian(bytes));
    // The precompile takes a modulus of 0 for 2^256, and its quotient must fit into 256 bits.
    if modulus.is_zero() { [0; 32] } else { mul(a % modulus, b, modulus).to_big_endian() }
}

/// `a` must be below the modulus.
pub fn mul(mut a: U256, b: U256, modulus: U256) -> U256 {
    let operands = [b.0, modulus.0];
    syscall_uint256_mulmod(&mut a.0, operands.as_ptr());
    a
}

pub fn pow(base: U256, exponent: U256, modulus: U256) -> U256 {
    (0..256).rev().fold(U256::one(), |power, bit| {
        let square = mul(power, power, modulus);
        if exponent.bit(bit) { mul(square, base, modulus) } else { square }
    })
}
