//! lignum's keccak header, as `contracts/src/KeccakHeader.sol` hashes it.

use crate::{Hash, Result, ensure, keccak256};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Header {
    pub parent_hash: Hash,
    pub number: u64,
    pub state_root: Hash,
    pub transactions_root: Hash,
    pub inbox: Hash,
    pub prover_gas_used: u64,
    pub prover_price: u64,
    /// In wei, below 2^96.
    pub prover_fees: u128,
    pub signal_multiplier: u64,
    pub timestamp: u64,
}

impl Header {
    /// The ten fields as `abi.encode` writes them.
    pub fn encode(&self) -> Vec<u8> {
        let words = [
            self.parent_hash,
            word(self.number),
            self.state_root,
            self.transactions_root,
            self.inbox,
            word(self.prover_gas_used),
            word(self.prover_price),
            word(self.prover_fees),
            word(self.signal_multiplier),
            word(self.timestamp),
        ];
        words.concat()
    }

    pub fn decode(bytes: &[u8]) -> Result<Self> {
        ensure!(bytes.len() == 320, "a header has 320 bytes, not {}", bytes.len());
        let (words, _) = bytes.as_chunks::<32>();
        let small = |index: usize| number(&words[index], 8).map(|value| value as u64);
        Ok(Self {
            parent_hash: words[0],
            number: small(1)?,
            state_root: words[2],
            transactions_root: words[3],
            inbox: words[4],
            prover_gas_used: small(5)?,
            prover_price: small(6)?,
            prover_fees: number(&words[7], 12)?,
            signal_multiplier: small(8)?,
            timestamp: small(9)?,
        })
    }

    /// A block hash has 253 bits, so that it fits into the field of BN254.
    pub fn hash(&self) -> Hash {
        let mut hash = keccak256(&self.encode());
        hash[0] &= 0x1f;
        hash
    }
}

fn word(value: impl Into<u128>) -> Hash {
    let mut word = [0; 32];
    word[16..].copy_from_slice(&value.into().to_be_bytes());
    word
}

fn number(word: &Hash, width: usize) -> Result<u128> {
    let (high, low) = word.split_at(32 - width);
    ensure!(high.iter().all(|&byte| byte == 0), "a number in a header exceeds {width} bytes");
    Ok(low.iter().fold(0, |value, &byte| value << 8 | u128::from(byte)))
}
