//! Encodes a block's header from a client's answer.

use crate::unhex;
use anyhow::{Context, Result};
use serde_json::Value;

/// A header's fields in the order of its RLP, and whether each is a number. Older forks end earlier.
const HEADER: [(&str, bool); 23] = [
    ("parentHash", false),
    ("sha3Uncles", false),
    ("miner", false),
    ("stateRoot", false),
    ("transactionsRoot", false),
    ("receiptsRoot", false),
    ("logsBloom", false),
    ("difficulty", true),
    ("number", true),
    ("gasLimit", true),
    ("gasUsed", true),
    ("timestamp", true),
    ("extraData", false),
    ("mixHash", false),
    ("nonce", false),
    ("baseFeePerGas", true),
    ("withdrawalsRoot", false),
    ("blobGasUsed", true),
    ("excessBlobGas", true),
    ("parentBeaconBlockRoot", false),
    ("requestsHash", false),
    ("blockAccessListHash", false),
    ("slotNumber", true),
];

/// reth sends a header as RLP, and geth as an object.
pub fn encode(header: &Value) -> Result<Vec<u8>> {
    if let Some(rlp) = header.as_str() {
        return unhex(rlp);
    }
    let mut fields = Vec::new();
    for (name, is_number) in HEADER {
        let Some(text) = header[name].as_str() else { break };
        let bytes = if is_number { quantity(text) } else { unhex(text) };
        fields.extend(rlp(0x80, &bytes.with_context(|| format!("a header's {name}"))?));
    }
    Ok(rlp(0xc0, &fields))
}

/// A number's bytes, without leading zeros.
fn quantity(text: &str) -> Result<Vec<u8>> {
    let digits = text.trim_start_matches("0x").trim_start_matches('0');
    unhex(&format!("0x{}{digits}", "0".repeat(digits.len() % 2)))
}

fn rlp(tag: u8, content: &[u8]) -> Vec<u8> {
    let length = content.len().to_be_bytes();
    let length = &length[content.len().leading_zeros() as usize / 8..];
    match content {
        [..0x80] if tag == 0x80 => content.to_vec(),
        _ if content.len() < 56 => [&[tag + content.len() as u8], content].concat(),
        _ => [&[tag + 55 + length.len() as u8], length, content].concat(),
    }
}
