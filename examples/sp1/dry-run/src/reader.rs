//! A state that notes what it lacks, and answers as if that were empty.
//!
//! Stopping at the first gap would take one execution for each, and one block can have thousands.
//! What the chain's client did not read cannot change the block's course. So one execution finds
//! the next missing node of every path, and the depth of the trie bounds the executions.

use ethrex_common::types::{AccountState, ChainConfig, Code, CodeMetadata};
use ethrex_common::{Address, H256, U256};
use ethrex_trie::{InconsistentTreeError, Trie, TrieError};
use ethrex_vm::{EvmError, GuestProgramStateWrapper as State, VmDatabase};
use statement::keccak256;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Kind {
    Node,
    Code,
    Header,
}

pub type Gap = (Kind, H256);
pub type Gaps = BTreeSet<Gap>;

type Result<T> = core::result::Result<T, EvmError>;

#[derive(Clone)]
pub struct Reader {
    state: State,
    /// The hash of the newest ancestor that the witness lacks.
    next_header: H256,
    gaps: Arc<Mutex<Gaps>>,
}

impl Reader {
    pub fn new(state: State, next_header: H256) -> Self {
        Self { state, next_header, gaps: Arc::default() }
    }

    pub fn gaps(&self) -> Gaps {
        self.gaps.lock().unwrap().clone()
    }

    /// ethrex's error is only a text, so `find` looks for the gap again.
    fn or_empty<T: Default>(&self, read: Result<T>, find: impl Fn() -> Option<Gap>) -> Result<T> {
        read.or_else(|error| {
            let gap = find().ok_or(error)?;
            self.gaps.lock().unwrap().insert(gap);
            Ok(T::default())
        })
    }

    fn account_gap(&self, address: Address) -> Option<Gap> {
        gap_on_path(&self.state.lock_mutex().ok()?.state_trie, &address.0)
    }

    fn storage_gap(&self, address: Address, key: H256) -> Option<Gap> {
        let root = self.state.get_account_state(address).ok()??.storage_root;
        match self.state.lock_mutex().ok()?.storage_tries.get(&H256(keccak256(&address.0))) {
            Some(trie) => gap_on_path(trie, &key.0),
            None => Some((Kind::Node, root)),
        }
    }
}

impl VmDatabase for Reader {
    fn get_account_state(&self, address: Address) -> Result<Option<AccountState>> {
        self.or_empty(self.state.get_account_state(address), || self.account_gap(address))
    }

    fn get_storage_slot(&self, address: Address, key: H256) -> Result<Option<U256>> {
        let find = || self.account_gap(address).or_else(|| self.storage_gap(address, key));
        self.or_empty(self.state.get_storage_slot(address, key), find)
    }

    fn get_block_hash(&self, number: u64) -> Result<H256> {
        self.or_empty(self.state.get_block_hash(number), || Some((Kind::Header, self.next_header)))
    }

    fn get_account_code(&self, hash: H256) -> Result<Code> {
        self.or_empty(self.state.get_account_code(hash), || Some((Kind::Code, hash)))
    }

    fn get_code_metadata(&self, hash: H256) -> Result<CodeMetadata> {
        Ok(CodeMetadata { length: self.get_account_code(hash)?.len() as u64 })
    }

    fn get_chain_config(&self) -> Result<ChainConfig> {
        self.state.get_chain_config()
    }
}

fn gap_on_path(trie: &Trie, key: &[u8]) -> Option<Gap> {
    missing_node(&trie.get(&keccak256(key)).err()?)
}

pub fn missing_node(error: &TrieError) -> Option<Gap> {
    use InconsistentTreeError::*;
    let TrieError::InconsistentTree(error) = error else { return None };
    match &**error {
        RootNotFound(hash) | NodeNotFoundOnBranchNode(hash, ..) => Some((Kind::Node, *hash)),
        ExtensionNodeChildNotFound(child) => Some((Kind::Node, child.node_hash)),
        ExtensionNodeChildDiffers(_) | RootNotFoundNoHash => None,
    }
}
