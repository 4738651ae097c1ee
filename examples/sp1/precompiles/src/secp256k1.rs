//! Ethereum's signatures.

use crate::modular::{mul, pow};
use crate::points::{combine, coordinates, point};
use ethereum_types::U256;
use sp1_zkvm::lib::secp256k1::Secp256k1Point as Point;

/// The field and the group order of secp256k1, with the lowest limb first.
const P: U256 = U256([0xffff_fffe_ffff_fc2f, u64::MAX, u64::MAX, u64::MAX]);
const N: U256 = U256([0xbfd2_5e8c_d036_4141, 0xbaae_dce6_af48_a03b, u64::MAX - 1, u64::MAX]);

/// The public key that signed the hash, as x and y. The prover gives no hints, so it has no choice.
pub fn recover(signature: &[u8; 64], odd: bool, hash: &[u8; 32]) -> Option<[u8; 64]> {
    let [r, s, z] = [&signature[..32], &signature[32..], hash].map(U256::from_big_endian);
    if r.is_zero() || r >= N || s.is_zero() || s >= N {
        return None;
    }
    let nonce = lift(r, odd)?;
    let inverse = pow(r, N - 2, N);
    coordinates(&combine(mul(inverse, N - z % N, N), mul(inverse, s, N), nonce))
}

/// The point with this x, if y² = x³ + 7 has a solution.
fn lift(x: U256, odd: bool) -> Option<Point> {
    let square = (mul(mul(x, x, P), x, P) + 7) % P;
    let root = pow(square, (P + 1) >> 2, P);
    if mul(root, root, P) != square {
        return None;
    }
    let y = if root.bit(0) == odd { root } else { P - root };
    Some(point(x, y))
}
