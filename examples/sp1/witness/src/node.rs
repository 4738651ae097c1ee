//! The RLP of a trie's nodes, as in appendix D of the Yellow Paper.

use alloy_rlp::{EMPTY_STRING_CODE, Header};

/// The RLP of an empty trie, and of a branch's unused place.
pub const EMPTY: &[u8] = &[EMPTY_STRING_CODE];

/// The flags in the first byte of a path.
const IS_LEAF: u8 = 0x20;
const IS_ODD: u8 = 0x10;

/// A path has one nibble in each byte. A child is a *reference*: the RLP of a node's hash, or the
/// node itself if that is shorter than a hash. All keys have 32 bytes, so no branch has a value.
pub enum Node<'a> {
    Empty,
    Leaf { path: Vec<u8>, value: &'a [u8] },
    Extension { path: Vec<u8>, child: &'a [u8] },
    Branch(Items<'a>),
}

impl<'a> Node<'a> {
    pub fn decode(mut rlp: &'a [u8]) -> Option<Self> {
        if let [EMPTY_STRING_CODE] = rlp {
            return Some(Self::Empty);
        }
        let list = Header::decode_bytes(&mut rlp, true).ok()?;
        let mut items = Items(list);
        let (first, second) = (items.next()?, items.next()?);
        if !items.0.is_empty() {
            return Some(Self::Branch(Items(list)));
        }
        let packed = content(first)?;
        let flags = packed.first()?;
        let start = if flags & IS_ODD == 0 { 2 } else { 1 };
        let path = (start..2 * packed.len()).map(|index| nibble(packed, index)).collect();
        match flags & IS_LEAF {
            0 => Some(Self::Extension { path, child: second }),
            _ => Some(Self::Leaf { path, value: content(second)? }),
        }
    }
}

/// The items of an RLP list, each with its header.
pub struct Items<'a>(&'a [u8]);

impl<'a> Iterator for Items<'a> {
    type Item = &'a [u8];

    #[inline]
    fn next(&mut self) -> Option<&'a [u8]> {
        let mut payload = self.0;
        let length = Header::decode(&mut payload).ok()?.payload_length;
        self.0.split_off(..self.0.len() - payload.len() + length)
    }
}

fn content(mut item: &[u8]) -> Option<&[u8]> {
    Header::decode_bytes(&mut item, false).ok()
}

pub fn nibble(bytes: &[u8], index: usize) -> u8 {
    if index.is_multiple_of(2) { bytes[index / 2] >> 4 } else { bytes[index / 2] & 15 }
}

pub fn leaf(path: &[u8], value: &[u8]) -> Vec<u8> {
    list(&[&pack(IS_LEAF, path), &alloy_rlp::encode(value)])
}

pub fn extension(path: &[u8], child: &[u8]) -> Vec<u8> {
    list(&[&pack(0, path), child])
}

pub fn branch(children: [&[u8]; 16]) -> Vec<u8> {
    let mut items = [EMPTY; 17];
    items[..16].copy_from_slice(&children);
    list(&items)
}

fn pack(flag: u8, path: &[u8]) -> Vec<u8> {
    let (odd, pairs) = path.as_rchunks();
    let first = odd.first().map_or(flag, |nibble| flag | IS_ODD | nibble);
    let rest = pairs.iter().map(|[high, low]| high << 4 | low);
    alloy_rlp::encode(Vec::from_iter([first].into_iter().chain(rest)).as_slice())
}

fn list(items: &[&[u8]]) -> Vec<u8> {
    let header = Header { list: true, payload_length: items.iter().map(|item| item.len()).sum() };
    let mut rlp = Vec::with_capacity(header.length_with_payload());
    header.encode(&mut rlp);
    items.iter().for_each(|item| rlp.extend_from_slice(item));
    rlp
}
