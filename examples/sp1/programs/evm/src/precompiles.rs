//! Keccak, signature recovery and modular products by SP1's precompiles.
//!
//! SP1's usual way is to patch crates from git. ethrex asks for its cryptography through a trait,
//! so the program calls the precompiles itself, and every dependency comes from crates.io.

use ethrex_common::U256;
use guest::sp1_zkvm::lib::secp256k1::Secp256k1Point as Point;
use guest::sp1_zkvm::lib::utils::AffinePoint;
use guest::sp1_zkvm::syscalls::{syscall_keccak_permute, syscall_uint256_mulmod};

/// The field and the group order of secp256k1, with the lowest limb first.
const P: U256 = U256([0xffff_fffe_ffff_fc2f, u64::MAX, u64::MAX, u64::MAX]);
const N: U256 = U256([0xbfd2_5e8c_d036_4141, 0xbaae_dce6_af48_a03b, u64::MAX - 1, u64::MAX]);

pub fn keccak256(message: &[u8]) -> [u8; 32] {
    let mut state = [0u64; 25];
    let mut absorb = |block: &[u8; 136]| {
        for (lane, bytes) in state.iter_mut().zip(block.as_chunks().0) {
            *lane ^= u64::from_le_bytes(*bytes);
        }
        syscall_keccak_permute(&mut state);
    };
    let (blocks, rest) = message.as_chunks();
    blocks.iter().for_each(&mut absorb);
    let mut last = [0; 136];
    last[..rest.len()].copy_from_slice(rest);
    last[rest.len()] = 1;
    last[135] |= 0x80;
    absorb(&last);
    U256([state[0], state[1], state[2], state[3]]).to_little_endian()
}

/// The EVM's MULMOD.
pub fn mulmod(a: &[u8; 32], b: &[u8; 32], modulus: &[u8; 32]) -> [u8; 32] {
    let [a, b, modulus] = [a, b, modulus].map(|bytes| U256::from_big_endian(bytes));
    // The precompile takes a modulus of 0 for 2^256, and its quotient must fit into 256 bits.
    if modulus.is_zero() { [0; 32] } else { mul(a % modulus, b, modulus).to_big_endian() }
}

/// `a` must be below the modulus.
fn mul(mut a: U256, b: U256, modulus: U256) -> U256 {
    let operands = [b.0, modulus.0];
    syscall_uint256_mulmod(&mut a.0, operands.as_ptr());
    a
}

fn pow(base: U256, exponent: U256, modulus: U256) -> U256 {
    (0..256).rev().fold(U256::one(), |power, bit| {
        let square = mul(power, power, modulus);
        if exponent.bit(bit) { mul(square, base, modulus) } else { square }
    })
}

/// The public key that signed the hash, as x and y. The prover gives no hints, so it has no choice.
pub fn recover(signature: &[u8; 64], odd: bool, hash: &[u8; 32]) -> Option<[u8; 64]> {
    let [r, s, z] = [&signature[..32], &signature[32..], hash].map(U256::from_big_endian);
    if r.is_zero() || r >= N || s.is_zero() || s >= N {
        return None;
    }
    let nonce = lift(r, odd)?;
    let inverse = pow(r, N - 2, N);
    let key = combine(mul(inverse, N - z % N, N), mul(inverse, s, N), nonce);
    if key.is_identity() {
        return None;
    }
    let (coordinates, _) = key.limbs_ref().as_chunks();
    [0, 1].map(|index| U256(coordinates[index]).to_big_endian()).as_flattened().try_into().ok()
}

/// The point with this x, if y² = x³ + 7 has a solution.
fn lift(x: U256, odd: bool) -> Option<Point> {
    let square = (mul(mul(x, x, P), x, P) + 7) % P;
    let root = pow(square, (P + 1) >> 2, P);
    if mul(root, root, P) != square {
        return None;
    }
    let y = if root.bit(0) == odd { root } else { P - root };
    [x.0, y.0].as_flattened().try_into().ok().map(Point::new)
}

/// a·G + b·`point`, with one doubling and at most one addition for each bit.
fn combine(a: U256, b: U256, point: Point) -> Point {
    let mut both = point;
    both.complete_add_assign(&Point::GENERATOR_T);
    let addends = [Point::identity(), Point::GENERATOR_T, point, both];
    let mut sum = Point::identity();
    for bit in (0..256).rev() {
        sum.double();
        sum.complete_add_assign(&addends[usize::from(a.bit(bit)) + 2 * usize::from(b.bit(bit))]);
    }
    sum
}
