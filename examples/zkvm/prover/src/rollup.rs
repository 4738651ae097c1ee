//! The rollup's state and transfers as Miden VM sees them. Their hash is the VM's own Poseidon2.

use miden_core::crypto::{hash::Poseidon2, merkle::MerkleTree};
use miden_core::{EMPTY_WORD, Felt, Word, ZERO};
use serde::Deserialize;

use crate::{Result, block::Amount};

/// The `data` of a witness.
#[derive(Deserialize)]
pub struct Data {
    balances: [Amount; 16],
    pub transfers: Vec<Transfer>,
}

#[derive(Deserialize)]
pub struct Transfer {
    from: u32,
    to: u32,
    amount: Amount,
}

impl Transfer {
    pub fn elements(&self) -> Result<[Felt; 3]> {
        let [from, to] = [self.from, self.to].map(Felt::from_u32);
        Ok([from, to, element(self.amount)?])
    }
}

impl Data {
    /// A Merkle tree with a leaf for each balance.
    pub fn state(&self) -> Result<MerkleTree> {
        let leaf = |balance| Ok(Word::new([element(balance)?, ZERO, ZERO, ZERO]));
        let leaves: Result<Vec<Word>> = self.balances.into_iter().map(leaf).collect();
        Ok(MerkleTree::new(leaves?)?)
    }

    /// The end of a hash chain over the transfers.
    pub fn transactions_root(&self) -> Result<Word> {
        self.transfers.iter().try_fold(EMPTY_WORD, |root, transfer| {
            let [from, to, amount] = transfer.elements()?;
            Ok(Poseidon2::merge(&[root, Word::new([from, to, amount, ZERO])]))
        })
    }
}

/// Refuses an amount that the field would reduce, because two amounts would share one proof.
pub fn element(Amount(amount): Amount) -> Result<Felt> {
    let fitting = u64::try_from(amount).ok().and_then(|it| Felt::new(it).ok());
    Ok(fitting.ok_or_else(|| format!("{amount} does not fit into the VM's field"))?)
}

/// A word in 32 bytes: its four elements, each big-endian.
pub fn to_hex(word: Word) -> String {
    let digits = word.iter().map(|it| format!("{:016x}", it.as_canonical_u64()));
    format!("0x{}", digits.collect::<String>())
}
