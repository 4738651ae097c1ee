//! As much of a Merkle Patricia trie as a witness has.

use crate::{parts::Parts, text};
use alloy_consensus::EMPTY_ROOT_HASH;
use alloy_primitives::{B256, keccak256};
use ethrex_rlp::decode::RLPDecode;
use ethrex_trie::{InconsistentTreeError, Node, NodeHash, NodeRef, Trie, TrieError};
use statement::Result;
use std::sync::Arc;

/// The hash of a key, and its new value. No value removes the key.
pub type Change = (B256, Option<Vec<u8>>);

pub struct SparseTrie<'a> {
    trie: Trie,
    parts: &'a Parts<'a>,
}

impl<'a> SparseTrie<'a> {
    /// Without its root node, the trie counts as empty, and `parts` notes that.
    pub fn open(root: B256, parts: &'a Parts) -> Self {
        let mut node = NodeRef::default();
        if root != EMPTY_ROOT_HASH && parts.get(root).is_some() {
            node = NodeHash::Hashed(root.0.into()).into();
            resolve(&mut node, parts);
        }
        Self { trie: Trie::new_temp_with_root(node), parts }
    }

    /// Behind a missing node, every key counts as absent, and `parts` notes that.
    pub fn get<T: alloy_rlp::Decodable>(&self, key: impl AsRef<[u8]>) -> Result<Option<T>> {
        match self.trie.get(&keccak256(key).0) {
            Ok(value) => value.map(alloy_rlp::decode_exact).transpose().map_err(text),
            Err(error) if self.note_gap(&error) => Ok(None),
            Err(error) => Err(text(error)),
        }
    }

    /// Returns the new root.
    pub fn change(&mut self, mut changes: Vec<Change>) -> Result<B256> {
        // A removal can need a sibling. geth removes last, so its witness has the siblings for that order.
        changes.sort_by_key(|(key, value)| (value.is_none(), *key));
        for (key, value) in changes {
            let outcome = match value {
                Some(value) => self.trie.insert(key.to_vec(), value),
                None => self.trie.remove(&key.0).map(drop),
            };
            outcome.inspect_err(|error| _ = self.note_gap(error)).map_err(text)?;
        }
        Ok(self.trie.hash_no_commit(&Keccak).0.into())
    }

    /// Returns whether the error is about a missing node.
    fn note_gap(&self, error: &TrieError) -> bool {
        let TrieError::InconsistentTree(error) = error else { return false };
        let hash = match &**error {
            InconsistentTreeError::NodeNotFoundOnBranchNode(hash, ..) => hash,
            InconsistentTreeError::ExtensionNodeChildNotFound(child) => &child.node_hash,
            _ => return false,
        };
        self.parts.miss(hash.0.into());
        true
    }
}

/// Replaces a node's hash by the node, and so on for its children, as far as the parts reach.
fn resolve(reference: &mut NodeRef, parts: &Parts) {
    let NodeRef::Hash(hash @ NodeHash::Hashed(bytes)) = *reference else { return };
    let Some(Ok(mut node)) = parts.find(bytes.0.into()).map(Node::decode) else { return };
    match &mut node {
        Node::Branch(branch) => branch.choices.iter_mut().for_each(|child| resolve(child, parts)),
        Node::Extension(extension) => resolve(&mut extension.child, parts),
        Node::Leaf(_) => {}
    }
    *reference = NodeRef::Node(Arc::new(node), hash.into());
}

#[derive(Debug)]
struct Keccak;

impl ethrex_crypto::Crypto for Keccak {
    fn keccak256(&self, input: &[u8]) -> [u8; 32] {
        keccak256(input).0
    }
}
