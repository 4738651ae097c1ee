//! Reads and writes RLP by position, where no library's type has the right fields.

use alloy_rlp::{Decodable, Header, PayloadView};
use statement::Result;

pub const ZERO: &[u8] = &[alloy_rlp::EMPTY_STRING_CODE];

/// The RLP of each item of a list.
pub fn items(mut list: &[u8]) -> Result<Vec<&[u8]>> {
    match (Header::decode_raw(&mut list).map_err(unreadable)?, list) {
        (PayloadView::List(items), []) => Ok(items),
        _ => Err(unreadable("it is not one list")),
    }
}

pub fn list(prefix: &[u8], items: &[&[u8]]) -> Vec<u8> {
    let mut bytes = prefix.to_vec();
    let payload_length = items.iter().map(|item| item.len()).sum();
    Header { list: true, payload_length }.encode(&mut bytes);
    items.iter().for_each(|item| bytes.extend_from_slice(item));
    bytes
}

pub fn decode<T: Decodable>(item: &[u8]) -> Result<T> {
    alloy_rlp::decode_exact(item).map_err(unreadable)
}

fn unreadable(reason: impl core::fmt::Display) -> String {
    format!("some RLP cannot be decoded: {reason}")
}
