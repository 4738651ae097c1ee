//! The curve of Groth16 and PLONK proofs. Each function returns nothing for an invalid point.
//! Succinct's fork of the crate `substrate-bn` checks the points, and computes pairings.

use crate::points::{combine, coordinates, point};
use bn::{AffineG1, AffineG2, Fq, Fq2, G1, G2, Group, Gt};
use ethereum_types::U256;
use sp1_zkvm::lib::bn254::Bn254Point as Point;
use sp1_zkvm::lib::utils::AffinePoint;

pub fn add(a: &[u8], b: &[u8]) -> Option<[u8; 64]> {
    let mut sum = read(a)?;
    sum.complete_add_assign(&read(b)?);
    Some(write(&sum))
}

pub fn multiply(point: &[u8], scalar: &[u8]) -> Option<[u8; 64]> {
    Some(write(&combine(U256::zero(), U256::from_big_endian(scalar.get(..32)?), read(point)?)))
}

/// Whether the product of the pairings is 1.
pub fn check_pairing(pairs: &[(&[u8], &[u8])]) -> Option<bool> {
    let pairs = pairs.iter().map(|(a, b)| Some((g1(a)?, g2(b)?))).collect::<Option<Vec<_>>>()?;
    Some(bn::pairing_batch(&pairs) == Gt::one())
}

fn read(bytes: &[u8]) -> Option<Point> {
    let number = |start: usize| U256::from_big_endian(&bytes[start..start + 32]);
    Some(if g1(bytes)?.is_zero() { Point::identity() } else { point(number(0), number(32)) })
}

/// The EVM writes the point at infinity as zeros.
fn write(point: &Point) -> [u8; 64] {
    coordinates(point).unwrap_or([0; 64])
}

fn g1(bytes: &[u8]) -> Option<G1> {
    let (x, y) = (element(bytes, 0)?, element(bytes, 1)?);
    if x.is_zero() && y.is_zero() {
        return Some(G1::zero());
    }
    AffineG1::new(x, y).ok().map(Into::into)
}

/// The imaginary part of each coordinate comes first. `AffineG2::new` also checks the subgroup.
fn g2(bytes: &[u8]) -> Option<G2> {
    let x = Fq2::new(element(bytes, 1)?, element(bytes, 0)?);
    let y = Fq2::new(element(bytes, 3)?, element(bytes, 2)?);
    if x.is_zero() && y.is_zero() {
        return Some(G2::zero());
    }
    AffineG2::new(x, y).ok().map(Into::into)
}

fn element(bytes: &[u8], index: usize) -> Option<Fq> {
    Fq::from_slice(bytes.as_chunks::<32>().0.get(index)?).ok()
}
