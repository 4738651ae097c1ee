//! The public values of a proof, and the hash tree over the work that L1 pays.

use crate::{Address, Hash, Header, Result, ensure};
use sha2::{Digest, Sha256};

/// SP1's key of a program, in the form that L1 takes: eight digits of 31 bits as one number.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ProgramKey(pub Hash);

impl ProgramKey {
    /// The digits, which is the form that the VM verifies proofs against.
    ///
    /// Reading both forms as inputs would let a prover show L1 the right key, and verify inner
    /// proofs against another one. So the program reads L1's form only, and unpacks it.
    pub fn words(&self) -> Result<[u32; 8]> {
        const KOALA_BEAR: u32 = 0x7f00_0001;
        let bit = |index: usize| u32::from(self.0[index / 8] >> (7 - index % 8) & 1);
        let digit = |first: usize| (first..first + 31).fold(0, |high, at| high << 1 | bit(at));
        let words: [u32; 8] = core::array::from_fn(|index| digit(8 + 31 * index));
        let in_field = self.0[0] == 0 && words.iter().all(|&word| word < KOALA_BEAR);
        ensure!(in_field, "the program key is not eight elements of SP1's field");
        Ok(words)
    }
}

/// Which program a proof claims to be of.
///
/// A program cannot contain its own key. So each mode reads the key, verifies inner proofs against
/// it, and makes it public. Nodes and L1 compare the public key with the real one.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Program {
    pub key: ProgramKey,
    /// SHA-256 of the rollup's constants, such as the fork schedule of an EVM chain.
    pub rules: Hash,
}

impl Program {
    /// The manifest's `verifyingKeys`, and the contract's `verifyingKeysHash`.
    pub fn verifying_keys(&self) -> Hash {
        sha256(&[self.key.0, self.rules].concat())
    }
}

/// What a leaf or a merge states: the blocks after `from` up to `to` are valid, and who worked.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Claim {
    pub from: Hash,
    pub to: Hash,
    pub work: Hash,
}

impl Claim {
    /// The public values of a leaf or a merge.
    pub fn public_values(&self, program: &Program) -> Vec<u8> {
        [program.key.0, program.rules, self.from, self.to, self.work].concat()
    }

    /// The public values for L1. They are longer, so a proof for L1 cannot be merged again.
    pub fn settled(&self, program: &Program, checkpoint: Hash, submitter: Address) -> Vec<u8> {
        let words = [program.key.0, program.rules, self.from, self.to, checkpoint, self.work];
        [words.as_flattened(), &[0; 12], &submitter].concat()
    }
}

pub fn leaf_work(header: &Header, prover: &Address) -> Hash {
    let (fees, gas) = (header.prover_fees.to_be_bytes(), header.prover_gas_used.to_be_bytes());
    digest(&[&header.hash()[..], prover, &fees[4..], &gas].concat())
}

pub fn merge_work(left: &Hash, right: &Hash, merger: &Address) -> Hash {
    digest(&[&left[..], right, merger].concat())
}

pub fn sha256(message: &[u8]) -> Hash {
    Sha256::digest(message).into()
}

/// The first 31 bytes of SHA-256, as `WorkVerifier.sol` computes them.
fn digest(message: &[u8]) -> Hash {
    let mut digest = [0; 32];
    digest[1..].copy_from_slice(&sha256(message)[..31]);
    digest
}
