//! alloy and revm take their cryptography through hooks, which lead to SP1's precompiles here.

use alloy_consensus::crypto::{CryptoProvider, RecoveryError, install_default_provider};
use alloy_primitives::Address;
use revm::precompile::{Crypto, PrecompileHalt, install_crypto};
use std::sync::Arc;

pub fn install() {
    assert!(install_crypto(Sp1) && install_default_provider(Arc::new(Sp1)).is_ok());
}

/// alloy's feature `native-keccak` links to this name.
#[unsafe(no_mangle)]
unsafe extern "C" fn native_keccak256(bytes: *const u8, length: usize, output: *mut [u8; 32]) {
    // SAFETY: alloy passes the parts of a slice, and room for a hash.
    unsafe { output.write(precompiles::keccak256(core::slice::from_raw_parts(bytes, length))) }
}

#[derive(Debug)]
struct Sp1;

fn signer(signature: &[u8; 64], parity: u8, hash: &[u8; 32]) -> Option<Address> {
    precompiles::recover(signature, parity == 1, hash).map(|key| Address::from_raw_public_key(&key))
}

const INVALID_POINT: PrecompileHalt = PrecompileHalt::Bn254AffineGFailedToCreate;

impl Crypto for Sp1 {
    fn sha256(&self, input: &[u8]) -> [u8; 32] {
        precompiles::sha256(input)
    }

    fn secp256r1_verify_signature(
        &self,
        hash: &[u8; 32],
        signature: &[u8; 64],
        key: &[u8; 64],
    ) -> bool {
        precompiles::verify_p256(hash, signature, key)
    }

    fn bn254_g1_add(&self, a: &[u8], b: &[u8]) -> Result<[u8; 64], PrecompileHalt> {
        precompiles::bn254::add(a, b).ok_or(INVALID_POINT)
    }

    fn bn254_g1_mul(&self, point: &[u8], scalar: &[u8]) -> Result<[u8; 64], PrecompileHalt> {
        precompiles::bn254::multiply(point, scalar).ok_or(INVALID_POINT)
    }

    fn bn254_pairing_check(&self, pairs: &[(&[u8], &[u8])]) -> Result<bool, PrecompileHalt> {
        precompiles::bn254::check_pairing(pairs).ok_or(INVALID_POINT)
    }

    fn secp256k1_ecrecover(
        &self,
        signature: &[u8; 64],
        parity: u8,
        hash: &[u8; 32],
    ) -> Result<[u8; 32], PrecompileHalt> {
        let signer = signer(signature, parity, hash);
        Ok(signer.ok_or(PrecompileHalt::Secp256k1RecoverFailed)?.into_word().0)
    }
}

impl CryptoProvider for Sp1 {
    fn recover_signer_unchecked(
        &self,
        [signature @ .., parity]: &[u8; 65],
        hash: &[u8; 32],
    ) -> Result<Address, RecoveryError> {
        signer(signature, *parity, hash).ok_or_else(RecoveryError::new)
    }

    /// No transaction comes with its public key.
    fn verify_and_compute_signer_unchecked(
        &self,
        _: &[u8; 65],
        _: &[u8; 64],
        _: &[u8; 32],
    ) -> Result<Address, RecoveryError> {
        Err(RecoveryError::new())
    }
}
