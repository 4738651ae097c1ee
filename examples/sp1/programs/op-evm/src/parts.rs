//! A witness's trie nodes, code and headers. Each is found by its hash, so a false one is a missing one.
//!
//! A missing part is noted, and the EVM goes on as if it were empty. So the dry run finds many gaps
//! in one execution. And no gap can pass for the failure of a deposit, which would be a valid block.

use alloy_primitives::map::B256Map;
use alloy_primitives::{B256, keccak256};
use statement::Result;
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;

#[derive(Debug)]
pub struct Parts<'a> {
    /// Each part, and whether it has been used.
    by_hash: B256Map<(&'a [u8], Cell<bool>)>,
    missing: RefCell<BTreeSet<B256>>,
}

impl<'a> Parts<'a> {
    pub fn new(parts: &[&'a [u8]]) -> Self {
        let by_hash = parts.iter().map(|part| (keccak256(part), (*part, Cell::new(false))));
        Self { by_hash: by_hash.collect(), missing: RefCell::default() }
    }

    /// A part that the program can do without.
    pub fn find(&self, hash: B256) -> Option<&'a [u8]> {
        let (part, is_used) = self.by_hash.get(&hash)?;
        is_used.set(true);
        Some(part)
    }

    /// A part that the program needs.
    pub fn get(&self, hash: B256) -> Option<&'a [u8]> {
        let part = self.find(hash);
        if part.is_none() {
            self.miss(hash);
        }
        part
    }

    pub fn miss(&self, hash: B256) {
        self.missing.borrow_mut().insert(hash);
    }

    /// Nothing that was computed from these parts is true before it has passed this.
    pub fn unless_incomplete<T>(&self, result: Result<T>) -> Result<T> {
        match self.missing.borrow().first() {
            Some(hash) => Err(format!("the witness lacks the part {hash}")),
            None => result,
        }
    }

    pub fn missing(&self) -> BTreeSet<B256> {
        self.missing.borrow().clone()
    }

    pub fn used(&self) -> BTreeSet<&'a [u8]> {
        self.by_hash.values().filter(|(_, is_used)| is_used.get()).map(|(part, _)| *part).collect()
    }
}
