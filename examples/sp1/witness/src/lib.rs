//! Reads and changes an EVM chain's state from a witness, for both EVM programs.

mod node;
mod parts;
mod trie;

pub use parts::Parts;
pub use trie::{Change, EMPTY_ROOT, SparseTrie};

/// A hash as the key of a map. SP1 compares an array byte by byte, and this word by word.
type Key = (u64, u64, u64, u64);

fn key_of(hash: &statement::Hash) -> Key {
    let word = |index: usize| u64::from_le_bytes(hash.as_chunks().0[index]);
    (word(0), word(1), word(2), word(3))
}
