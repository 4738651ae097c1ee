//! The cryptography that ethrex asks its host for.
//!
//! Hashes, signatures, modular products and BN254 go to SP1's precompiles. BLS12-381 comes from arkworks,
//! because ethrex has it only as a C library. All else is ethrex's own Rust.

use crate::bls12_381::{self as bls, Fp, G1Bytes, G2Bytes};
use ethrex_crypto::{Crypto, CryptoError};

type Result<T> = core::result::Result<T, CryptoError>;

#[derive(Debug)]
pub struct Sp1Crypto;

impl Crypto for Sp1Crypto {
    #[cfg(not(feature = "plain"))]
    fn keccak256(&self, input: &[u8]) -> [u8; 32] {
        precompiles::keccak256(input)
    }

    #[cfg(not(feature = "plain"))]
    fn secp256k1_ecrecover(&self, sig: &[u8; 64], recid: u8, msg: &[u8; 32]) -> Result<[u8; 32]> {
        let key = precompiles::recover(sig, recid & 1 == 1, msg);
        Ok(self.keccak256(&key.ok_or(CryptoError::RecoveryFailed)?))
    }

    #[cfg(not(feature = "plain"))]
    fn mulmod256(&self, a: &[u8; 32], b: &[u8; 32], modulus: &[u8; 32]) -> [u8; 32] {
        precompiles::mulmod(a, b, modulus)
    }

    #[cfg(not(feature = "plain"))]
    fn sha256(&self, input: &[u8]) -> [u8; 32] {
        precompiles::sha256(input)
    }

    #[cfg(not(feature = "plain"))]
    fn secp256r1_verify(&self, hash: &[u8; 32], signature: &[u8; 64], key: &[u8; 64]) -> bool {
        precompiles::verify_p256(hash, signature, key)
    }

    #[cfg(not(feature = "plain"))]
    fn bn254_g1_add(&self, a: &[u8], b: &[u8]) -> Result<[u8; 64]> {
        precompiles::bn254::add(a, b).ok_or(CryptoError::InvalidPoint("BN254"))
    }

    #[cfg(not(feature = "plain"))]
    fn bn254_g1_mul(&self, point: &[u8], scalar: &[u8]) -> Result<[u8; 64]> {
        precompiles::bn254::multiply(point, scalar).ok_or(CryptoError::InvalidPoint("BN254"))
    }

    #[cfg(not(feature = "plain"))]
    fn bn254_pairing_check(&self, pairs: &[(&[u8], &[u8])]) -> Result<bool> {
        precompiles::bn254::check_pairing(pairs).ok_or(CryptoError::InvalidPoint("BN254"))
    }

    fn verify_kzg_proof(&self, z: &[u8; 32], y: &[u8; 32], blob: &Fp, proof: &Fp) -> Result<()> {
        bls::verify_kzg(z, y, blob, proof)
    }

    fn bls12_381_g1_add(&self, a: G1Bytes, b: G1Bytes) -> Result<[u8; 96]> {
        Ok(bls::write_g1(bls::g1(&a)? + bls::g1(&b)?))
    }

    fn bls12_381_g2_add(&self, a: G2Bytes, b: G2Bytes) -> Result<[u8; 192]> {
        Ok(bls::write_g2(bls::g2(&a)? + bls::g2(&b)?))
    }

    fn bls12_381_g1_msm(&self, terms: &[(G1Bytes, [u8; 32])]) -> Result<[u8; 96]> {
        bls::sum_of_products(terms, bls::g1).map(bls::write_g1)
    }

    fn bls12_381_g2_msm(&self, terms: &[(G2Bytes, [u8; 32])]) -> Result<[u8; 192]> {
        bls::sum_of_products(terms, bls::g2).map(bls::write_g2)
    }

    fn bls12_381_pairing_check(&self, pairs: &[(G1Bytes, G2Bytes)]) -> Result<bool> {
        bls::pairing_check(pairs)
    }

    fn bls12_381_fp_to_g1(&self, element: &Fp) -> Result<[u8; 96]> {
        bls::map(bls::fp(element)?).map(bls::write_g1)
    }

    fn bls12_381_fp2_to_g2(&self, (real, imaginary): (Fp, Fp)) -> Result<[u8; 192]> {
        bls::map(bls::fp2(&real, &imaginary)?).map(bls::write_g2)
    }
}
