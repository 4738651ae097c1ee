//! Signatures on the curve P-256, as passkeys make them.

use crate::modular::{mul, pow};
use crate::points::{combine, coordinates, point};
use ethereum_types::U256;
use sp1_zkvm::lib::secp256r1::Secp256r1Point as Point;

/// The group order, with the lowest limb first.
const N: U256 =
    U256([0xf3b9_cac2_fc63_2551, 0xbce6_faad_a717_9e84, u64::MAX, 0xffff_ffff_0000_0000]);

pub fn verify_p256(hash: &[u8; 32], signature: &[u8; 64], key: &[u8; 64]) -> bool {
    let [r, s, z, x, y] = [&signature[..32], &signature[32..], hash, &key[..32], &key[32..]]
        .map(U256::from_big_endian);
    let is_on_curve = p256::PublicKey::from_sec1_bytes(&[&[4], &key[..]].concat()).is_ok();
    if !is_on_curve || r.is_zero() || r >= N || s.is_zero() || s >= N {
        return false;
    }
    let inverse = pow(s, N - 2, N);
    let nonce: Point = combine(mul(inverse, z, N), mul(inverse, r, N), point(x, y));
    coordinates(&nonce).is_some_and(|nonce| U256::from_big_endian(&nonce[..32]) % N == r)
}
