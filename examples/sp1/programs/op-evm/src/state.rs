//! The chain's state, as revm reads and changes it. It lasts for a whole batch, so the witness
//! needs only parts of the state before the batch, and each of them once.

use crate::text;
use crate::wide::Header;
use alloy_consensus::TrieAccount;
use alloy_primitives::map::{AddressMap, B256Map};
use alloy_primitives::{Address, B256, KECCAK256_EMPTY, U256, keccak256};
use revm::database::{BundleAccount, BundleState};
use revm::database_interface::{DBErrorMarker, Database};
use revm::state::{AccountInfo, Bytecode};
use statement::Result;
use std::collections::VecDeque;
use std::fmt;
use witness::{Change, EMPTY_ROOT, Parts, SparseTrie};

pub struct State<'a> {
    parts: &'a Parts,
    accounts: SparseTrie,
    storage: AddressMap<SparseTrie>,
    code: B256Map<Bytecode>,
    newest_number: u64,
    /// The hashes of the newest block and its ancestors.
    hashes: VecDeque<B256>,
}

impl<'a> State<'a> {
    pub fn after(block: &Header, parts: &'a Parts) -> Self {
        Self {
            parts,
            accounts: SparseTrie::new(block.narrow.state_root.0),
            storage: AddressMap::default(),
            code: B256Map::from_iter([(KECCAK256_EMPTY, Bytecode::default())]),
            newest_number: block.narrow.number,
            hashes: [block.hash, block.narrow.parent_hash].into(),
        }
    }

    pub fn newest_hash(&self) -> B256 {
        self.hashes[0]
    }

    pub fn append(&mut self, block_hash: B256) {
        self.newest_number += 1;
        self.hashes.push_front(block_hash);
    }

    pub fn storage_root(&self, address: Address) -> Result<B256> {
        let account: Option<TrieAccount> = read(&self.accounts, self.parts, address)?;
        Ok(account.unwrap_or_default().storage_root)
    }

    /// Returns the new state root.
    pub fn apply(&mut self, changes: &BundleState) -> Result<B256> {
        self.code.extend(changes.contracts.clone());
        let accounts = changes.state.iter().map(|(address, it)| self.apply_storage(*address, it));
        let accounts = accounts.collect::<Result<_>>()?;
        self.accounts.change(self.parts, accounts).map(B256::from)
    }

    /// Changes an account's storage, and returns the change of the account itself.
    fn apply_storage(&mut self, address: Address, change: &BundleAccount) -> Result<Change> {
        let Some(AccountInfo { nonce, balance, code_hash, .. }) = change.info else {
            self.storage.remove(&address);
            return Ok((keccak256(address).0, None));
        };
        // An account can be destroyed and then paid in one block.
        let is_wiped = change.was_destroyed();
        if is_wiped {
            self.storage.insert(address, SparseTrie::new(EMPTY_ROOT));
        }
        let slots = change.storage.iter().filter(|(_, slot)| is_wiped || slot.is_changed());
        let slots = Vec::from_iter(slots.map(|(key, slot)| {
            let value = Some(slot.present_value).filter(|value| !value.is_zero());
            (keccak256(B256::from(*key)).0, value.map(alloy_rlp::encode))
        }));
        let parts = self.parts;
        let storage_root = match is_wiped || !slots.is_empty() {
            true => self.storage_of(address)?.change(parts, slots)?.into(),
            false => self.storage_root(address)?,
        };
        let account = TrieAccount { nonce, balance, storage_root, code_hash };
        Ok((keccak256(address).0, Some(alloy_rlp::encode(account))))
    }

    fn storage_of(&mut self, address: Address) -> Result<&mut SparseTrie> {
        if !self.storage.contains_key(&address) {
            self.storage.insert(address, SparseTrie::new(self.storage_root(address)?.0));
        }
        Ok(self.storage.get_mut(&address).expect("it has just been opened"))
    }
}

fn read<T: alloy_rlp::Decodable>(
    trie: &SparseTrie,
    parts: &Parts,
    key: impl AsRef<[u8]>,
) -> Result<Option<T>> {
    trie.get(parts, &keccak256(key).0)?.map(alloy_rlp::decode_exact).transpose().map_err(text)
}

impl Database for State<'_> {
    type Error = Unreadable;

    fn basic(&mut self, address: Address) -> Read<Option<AccountInfo>> {
        let account = read(&self.accounts, self.parts, address).map_err(Unreadable)?;
        Ok(account.map(|TrieAccount { nonce, balance, code_hash, .. }| AccountInfo {
            nonce,
            balance,
            code_hash,
            code: None,
            ..AccountInfo::default()
        }))
    }

    fn code_by_hash(&mut self, hash: B256) -> Read<Bytecode> {
        if !self.code.contains_key(&hash) {
            let bytes = self.parts.get(&hash.0).unwrap_or_default().to_vec();
            let code = Bytecode::new_raw_checked(bytes.into()).map_err(text).map_err(Unreadable)?;
            self.code.insert(hash, code);
        }
        Ok(self.code[&hash].clone())
    }

    fn storage(&mut self, address: Address, key: U256) -> Read<U256> {
        let parts = self.parts;
        let value = self.storage_of(address).and_then(|trie| read(trie, parts, B256::from(key)));
        Ok(value.map_err(Unreadable)?.unwrap_or_default())
    }

    /// revm asks only for the 256 blocks before the present one.
    fn block_hash(&mut self, number: u64) -> Read<B256> {
        let age = (self.newest_number - number) as usize;
        for known in self.hashes.len()..=age {
            let Some(oldest) = self.parts.get(&self.hashes[known - 1].0) else {
                return Ok(B256::ZERO);
            };
            let oldest = Header::decode(&oldest).map_err(Unreadable)?;
            self.hashes.push_back(oldest.narrow.parent_hash);
        }
        Ok(self.hashes[age])
    }
}

/// A part has the right hash, and is not what an OP Stack chain stores there.
#[derive(Debug)]
pub struct Unreadable(String);
type Read<T> = core::result::Result<T, Unreadable>;

impl DBErrorMarker for Unreadable {}
impl core::error::Error for Unreadable {}
impl fmt::Display for Unreadable {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        write!(out, "the state cannot be read: {}", self.0)
    }
}

impl fmt::Debug for State<'_> {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        write!(out, "the state after block {}", self.newest_number)
    }
}
