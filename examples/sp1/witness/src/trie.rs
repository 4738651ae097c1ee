//! As much of a Merkle Patricia trie as a witness has.
//!
//! A client's trie first decodes every node into a tree. In SP1, that costs more than the block's
//! transactions. This trie walks the witness's RLP, and makes all of a block's changes in one pass.
//! So it also needs no node that a client could do without, in whatever order that one works.

use crate::node::{self, EMPTY, Node, nibble};
use crate::{Key, Parts, key_of};
use statement::{Hash, Result};
use std::collections::BTreeMap;
use std::sync::Arc;

pub const EMPTY_ROOT: Hash = [
    0x56, 0xe8, 0x1f, 0x17, 0x1b, 0xcc, 0x55, 0xa6, 0xff, 0x83, 0x45, 0xe6, 0x92, 0xc0, 0xf8, 0x6e,
    0x5b, 0x48, 0xe0, 0x1b, 0x99, 0x6c, 0xad, 0xc0, 0x01, 0x62, 0x2f, 0xb5, 0xe3, 0x63, 0xb4, 0x21,
];

const HASH_PREFIX: u8 = alloy_rlp::EMPTY_STRING_CODE + 32;
const MALFORMED: &str = "the state has a trie node that is not of Ethereum's form";

/// The hash of a key, and its new value. No value removes the key.
pub type Change = (Hash, Option<Vec<u8>>);

/// A change, with what is left of its path below the present node.
type Edit<'a> = (&'a [u8], Option<&'a [u8]>);

/// Behind a missing node, every key counts as absent and no change is made. `parts` notes that.
pub struct SparseTrie {
    root: Hash,
    /// The nodes that changes have made. Each trie has its own, so that what a witness needs does
    /// not depend on the order in which a program changes its tries.
    made: BTreeMap<Key, Arc<[u8]>>,
}

impl SparseTrie {
    pub fn new(root: Hash) -> Self {
        Self { root, made: BTreeMap::new() }
    }

    pub fn get(&self, parts: &Parts, key: &Hash) -> Result<Option<Vec<u8>>> {
        let mut rest = (0..64).map(|index| nibble(key, index));
        let mut next = self.root_node(parts);
        while let Some(rlp) = next {
            let child = match Node::decode(&rlp).ok_or(MALFORMED)? {
                Node::Empty => break,
                Node::Leaf { path, value } => return Ok(rest.eq(path).then(|| value.to_vec())),
                Node::Extension { path, child } => match rest.by_ref().take(path.len()).eq(path) {
                    true => child,
                    false => break,
                },
                Node::Branch(mut children) => {
                    rest.next().and_then(|place| children.nth(place.into())).ok_or(MALFORMED)?
                }
            };
            next = self.resolve(parts, child);
        }
        Ok(None)
    }

    /// Each key may occur once. Returns the new root.
    pub fn change(&mut self, parts: &Parts, mut changes: Vec<Change>) -> Result<Hash> {
        changes.sort_unstable_by_key(|(key, _)| *key);
        let path_of = |(key, _): &Change| core::array::from_fn(|index| nibble(key, index));
        let paths: Vec<[u8; 64]> = changes.iter().map(path_of).collect();
        let values = changes.iter().map(|(_, value)| value.as_deref());
        let mut edits = Vec::from_iter(paths.iter().map(|path| &path[..]).zip(values));
        if !edits.is_empty()
            && let Some(root) = self.root_node(parts)
            && let Some(root) = self.edit(parts, &root, &mut edits)?
        {
            self.root = self.store(parts, &root);
        }
        Ok(self.root)
    }

    /// Returns the node after these sorted edits, or nothing if it stays as it is.
    fn edit(&mut self, parts: &Parts, rlp: &[u8], edits: &mut [Edit]) -> Result<Option<Vec<u8>>> {
        let mut children = [EMPTY; 16];
        match Node::decode(rlp).ok_or(MALFORMED)? {
            Node::Empty => self.build(parts, edits.to_vec()),
            Node::Leaf { path, value } => {
                let mut entries = edits.to_vec();
                if let Err(place) = edits.binary_search_by_key(&&path[..], |(path, _)| path) {
                    entries.insert(place, (&path, Some(value)));
                }
                Ok(self.build(parts, entries)?.or_else(|| Some(EMPTY.to_vec())))
            }
            // An extension is a chain of branches with one child each.
            Node::Extension { path, child } => {
                let below = match path[..] {
                    [] => return Err(MALFORMED.into()),
                    [_] => child.to_vec(),
                    _ => self.reference(parts, node::extension(&path[1..], child)),
                };
                children[usize::from(path[0])] = &below;
                self.edit_children(parts, children, edits)
            }
            Node::Branch(items) => {
                children.iter_mut().zip(items).for_each(|(child, item)| *child = item);
                self.edit_children(parts, children, edits)
            }
        }
    }

    /// The node that has only these entries, or nothing if none has a value.
    fn build(&mut self, parts: &Parts, mut entries: Vec<Edit>) -> Result<Option<Vec<u8>>> {
        entries.retain(|(_, value)| value.is_some());
        match entries[..] {
            [(path, Some(value))] => Ok(Some(node::leaf(path, value))),
            _ => self.edit_children(parts, [EMPTY; 16], &mut entries),
        }
    }

    fn edit_children(
        &mut self,
        parts: &Parts,
        children: [&[u8]; 16],
        edits: &mut [Edit],
    ) -> Result<Option<Vec<u8>>> {
        let mut changed = Vec::new();
        for group in edits.chunk_by_mut(|(one, _), (other, _)| one.first() == other.first()) {
            let place = usize::from(*group[0].0.first().ok_or(MALFORMED)?);
            group.iter_mut().for_each(|(path, _)| *path = &path[1..]);
            if let Some(child) = self.resolve(parts, children[place])
                && let Some(child) = self.edit(parts, &child, group)?
            {
                changed.push((place, self.reference(parts, child)));
            }
        }
        if changed.is_empty() {
            return Ok(None);
        }
        let mut children = children;
        changed.iter().for_each(|(place, child)| children[*place] = child);
        self.join(parts, children).map(Some)
    }

    /// The node above these children. Only two or more make a branch.
    fn join(&self, parts: &Parts, children: [&[u8]; 16]) -> Result<Vec<u8>> {
        let mut present = (0..).zip(children).filter(|(_, child)| *child != EMPTY);
        let Some((place, only)) = present.next() else { return Ok(EMPTY.to_vec()) };
        if present.next().is_some() {
            return Ok(node::branch(children));
        }
        let longer = |path: &[u8]| [&[place], path].concat();
        let rlp = self.resolve(parts, only);
        let below = rlp.as_deref().map(|rlp| Node::decode(rlp).ok_or(MALFORMED));
        Ok(match below.transpose()? {
            Some(Node::Leaf { path, value }) => node::leaf(&longer(&path), value),
            Some(Node::Extension { path, child }) => node::extension(&longer(&path), child),
            _ => node::extension(&[place], only),
        })
    }

    fn root_node(&self, parts: &Parts) -> Option<Arc<[u8]>> {
        if self.root == EMPTY_ROOT { Some(EMPTY.into()) } else { self.load(parts, &self.root) }
    }

    fn resolve(&self, parts: &Parts, reference: &[u8]) -> Option<Arc<[u8]>> {
        match reference.split_last_chunk() {
            Some(([HASH_PREFIX], hash)) => self.load(parts, hash),
            _ => Some(reference.into()),
        }
    }

    fn reference(&mut self, parts: &Parts, mut rlp: Vec<u8>) -> Vec<u8> {
        if rlp.len() >= 32 {
            let hash = self.store(parts, &rlp);
            rlp.clear();
            rlp.push(HASH_PREFIX);
            rlp.extend(hash);
        }
        rlp
    }

    fn load(&self, parts: &Parts, hash: &Hash) -> Option<Arc<[u8]>> {
        self.made.get(&key_of(hash)).cloned().or_else(|| parts.get(hash))
    }

    fn store(&mut self, parts: &Parts, rlp: &[u8]) -> Hash {
        let hash = (parts.keccak256)(rlp);
        self.made.insert(key_of(&hash), rlp.into());
        hash
    }
}
