//! The state before one block, as ethrex reads it from the witness.

use crate::crypto::Sp1Crypto;
use crate::wide::{self, Header};
use ethrex_common::constants::EMPTY_KECCAK_HASH;
use ethrex_common::types::{AccountState, AccountUpdate, ChainConfig, Code, CodeMetadata};
use ethrex_common::{Address, H256, U256};
use ethrex_crypto::Crypto;
use ethrex_rlp::{decode::RLPDecode, encode::RLPEncode};
use ethrex_vm::{EvmError, VmDatabase};
use statement::{Hash, Result};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use witness::{Change, EMPTY_ROOT, Parts, SparseTrie};

/// A block's trie nodes, contracts and older headers.
pub type Witness<'a> = [Vec<&'a [u8]>; 3];

/// ethrex takes a state that threads can share.
#[derive(Clone)]
pub struct State(Arc<Mutex<Known>>);

struct Known {
    config: ChainConfig,
    nodes: Parts,
    codes: Parts,
    headers: Parts,
    root: H256,
    accounts: BTreeMap<Address, Option<AccountState>>,
    parent_number: u64,
    /// The hashes of the parent and its ancestors. All but the last have had their header read.
    hashes: Vec<H256>,
}

impl State {
    /// The state after this block, and the block's header. Nothing if the witness lacks the header.
    pub fn after(config: &ChainConfig, hash: H256, witness: &Witness) -> Option<(Self, Header)> {
        let [nodes, codes, headers] = witness.each_ref().map(|list| Parts::new(list, keccak256));
        let parent = Header::decode(&headers.get(&hash.0)?).ok()?;
        let known = Known {
            config: *config,
            nodes,
            codes,
            headers,
            root: parent.narrow.state_root,
            accounts: BTreeMap::new(),
            parent_number: parent.narrow.number,
            hashes: vec![hash, parent.narrow.parent_hash],
        };
        Some((Self(Arc::new(Mutex::new(known))), parent))
    }

    pub fn root_after(&self, updates: &[AccountUpdate]) -> Result<Hash> {
        let mut known = self.known();
        let changes = updates.iter().map(|update| known.change_of(update));
        let changes = changes.collect::<Result<_>>()?;
        SparseTrie::new(known.root.0).change(&known.nodes, changes)
    }

    /// A missing part reads as empty, so no result is true before it has passed this.
    pub fn unless_incomplete<T>(&self, result: Result<T>) -> Result<T> {
        self.known().lists().iter().fold(result, |result, list| list.unless_incomplete(result))
    }

    /// What each list of the witness has lacked.
    pub fn missing(&self) -> [BTreeSet<Hash>; 3] {
        self.known().lists().map(Parts::missing)
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.0.lock().expect("a panic ends the program")
    }
}

impl Known {
    fn lists(&self) -> [&Parts; 3] {
        [&self.nodes, &self.codes, &self.headers]
    }

    fn read<T: RLPDecode>(&self, root: H256, key: &[u8]) -> Result<Option<T>> {
        let value = SparseTrie::new(root.0).get(&self.nodes, &keccak256(key))?;
        value.as_deref().map(decode).transpose()
    }

    fn account(&mut self, address: Address) -> Result<Option<AccountState>> {
        if let Some(account) = self.accounts.get(&address) {
            return Ok(*account);
        }
        let account = self.read(self.root, &address.0)?;
        self.accounts.insert(address, account);
        Ok(account)
    }

    fn code(&self, hash: H256) -> Option<Arc<[u8]>> {
        if hash == *EMPTY_KECCAK_HASH { None } else { self.codes.get(&hash.0) }
    }

    /// This also reads the block's own header, because the programs of older key folders need it,
    /// and share the dry run.
    fn block_hash(&mut self, number: u64) -> Result<H256> {
        let age = self.parent_number.checked_sub(number).ok_or("a later block has no hash yet")?;
        for oldest in self.hashes.len() - 1..=age as usize {
            let Some(header) = self.headers.get(&self.hashes[oldest].0) else {
                return Ok(H256::zero());
            };
            self.hashes.push(wide::parent_hash(&header).map_err(|error| error.to_string())?);
        }
        Ok(self.hashes[age as usize])
    }

    fn change_of(&mut self, update: &AccountUpdate) -> Result<Change> {
        let key = keccak256(&update.address.0);
        if update.removed {
            return Ok((key, None));
        }
        let mut account = self.account(update.address)?.unwrap_or_default();
        if let Some(info) = &update.info {
            account.nonce = info.nonce;
            account.balance = info.balance;
            account.code_hash = info.code_hash;
        }
        let slots = update.added_storage.iter().map(|(slot, value)| {
            (keccak256(&slot.0), (!value.is_zero()).then(|| value.encode_to_vec()))
        });
        let root = if update.removed_storage { EMPTY_ROOT } else { account.storage_root.0 };
        account.storage_root = H256(SparseTrie::new(root).change(&self.nodes, slots.collect())?);
        Ok((key, Some(account.encode_to_vec())))
    }
}

type Read<T> = core::result::Result<T, EvmError>;

impl VmDatabase for State {
    fn get_account_state(&self, address: Address) -> Read<Option<AccountState>> {
        self.known().account(address).map_err(EvmError::DB)
    }

    fn get_storage_slot(&self, address: Address, key: H256) -> Read<Option<U256>> {
        let Some(account) = self.get_account_state(address)? else { return Ok(None) };
        self.known().read(account.storage_root, &key.0).map_err(EvmError::DB)
    }

    fn get_block_hash(&self, number: u64) -> Read<H256> {
        self.known().block_hash(number).map_err(EvmError::DB)
    }

    fn get_account_code(&self, hash: H256) -> Read<Code> {
        let Some(code) = self.known().code(hash) else { return Ok(Code::default()) };
        Ok(Code::from_parts_unchecked(hash, &code, Code::compute_jumpdests(&code)))
    }

    fn get_code_metadata(&self, hash: H256) -> Read<CodeMetadata> {
        Ok(CodeMetadata { length: self.known().code(hash).map_or(0, |code| code.len() as u64) })
    }

    fn get_chain_config(&self) -> Read<ChainConfig> {
        Ok(self.known().config)
    }
}

fn keccak256(message: &[u8]) -> Hash {
    Sp1Crypto.keccak256(message)
}

fn decode<T: RLPDecode>(rlp: &[u8]) -> Result<T> {
    T::decode(rlp).map_err(|error| format!("the state cannot be read: {error}"))
}
