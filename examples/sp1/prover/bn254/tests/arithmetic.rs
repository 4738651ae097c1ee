//! The fast arithmetic agrees with the code that the crate `ff` generates.

use ff::{Field, PrimeField};
use p3_bn254_fr::{Bn254Fr, DiffusionMatrixBN254, FFBn254Fr};
use p3_field::AbstractField;
use p3_symmetric::Permutation;
use rand::{SeedableRng, rngs::StdRng};

/// Random elements, and those whose words are all zeros, all ones, or next to the modulus.
fn samples() -> Vec<Bn254Fr> {
    let radix = FFBn254Fr::from_u128(1 << 64).pow([4]).invert().unwrap();
    let powers = (0..254).step_by(16).map(|bits| FFBn254Fr::from(2).pow([bits]) * radix);
    let edges = powers.flat_map(|power| [power, -power, power - radix]);
    let random = (0..300).map(|seed| FFBn254Fr::random(StdRng::seed_from_u64(seed)));
    edges.chain(random).map(|value| Bn254Fr { value }).collect()
}

#[test]
fn sums_and_products() {
    let samples = samples();
    for (a, b) in samples.iter().flat_map(|a| samples.iter().map(move |b| (*a, *b))) {
        assert_eq!((a + b).value, a.value + b.value);
        assert_eq!((a * b).value, a.value * b.value);
    }
    assert_eq!(Bn254Fr::from_canonical_u64(u64::MAX).value, FFBn254Fr::from(u64::MAX));
}

#[test]
fn linear_layer() {
    let diagonal = [1, 1, 2].map(Bn254Fr::from_canonical_u8);
    for state in samples().as_chunks::<3>().0 {
        let mut expected = *state;
        p3_poseidon2::matmul_internal(&mut expected, diagonal);
        assert_eq!(DiffusionMatrixBN254.permute(*state), expected);
    }
}
