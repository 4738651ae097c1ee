//! A witness's trie nodes, code and headers. Each is found by its hash, so a false one is a missing one.
//!
//! A missing part is noted, and the EVM goes on as if it were empty. So the dry run finds many gaps
//! in one execution. And no gap can pass for the failure of a deposit, which would be a valid block.

use crate::{Key, key_of};
use statement::{Hash, Result};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Debug)]
pub struct Parts {
    pub(crate) keccak256: fn(&[u8]) -> Hash,
    /// Each part, and whether it has been used.
    by_hash: BTreeMap<Key, (Arc<[u8]>, Cell<bool>)>,
    missing: RefCell<BTreeSet<Hash>>,
}

impl Parts {
    pub fn new(parts: &[&[u8]], keccak256: fn(&[u8]) -> Hash) -> Self {
        let copies = parts.iter().map(|part| Arc::<[u8]>::from(*part));
        let by_hash = copies.map(|part| (key_of(&keccak256(&part)), (part, Cell::new(false))));
        Self { keccak256, by_hash: by_hash.collect(), missing: RefCell::default() }
    }

    pub fn get(&self, hash: &Hash) -> Option<Arc<[u8]>> {
        let Some((part, is_used)) = self.by_hash.get(&key_of(hash)) else {
            self.missing.borrow_mut().insert(*hash);
            return None;
        };
        is_used.set(true);
        Some(part.clone())
    }

    /// Nothing that was computed from these parts is true before it has passed this.
    pub fn unless_incomplete<T>(&self, result: Result<T>) -> Result<T> {
        let Some(hash) = self.missing().pop_first() else { return result };
        let digits = hash.map(|byte| format!("{byte:02x}")).concat();
        Err(format!("the witness lacks the part 0x{digits}"))
    }

    pub fn missing(&self) -> BTreeSet<Hash> {
        self.missing.borrow().clone()
    }

    pub fn used(&self) -> impl Iterator<Item = &[u8]> {
        self.by_hash.values().filter(|(_, is_used)| is_used.get()).map(|(part, _)| &**part)
    }
}
