//! Decodes a block whose fees may be wider than ethrex's.
//!
//! Ethereum has 256 bits for the base fee and for a transaction's fee caps. ethrex decodes only 64,
//! although its VM computes with 256. So ethrex gets each header and transaction with 0 in those
//! fields, and the true numbers travel beside it. All hashes are those of the true bytes.

use crate::crypto::Sp1Crypto;
use ethrex_common::types::{self, BlockBody, BlockHeader, Transaction};
use ethrex_common::{H256, U256};
use ethrex_crypto::Crypto;
use ethrex_rlp::decode::{RLPDecode, decode_rlp_item};
use ethrex_rlp::encode::RLPEncode;
use ethrex_rlp::error::RLPDecodeError;
use ethrex_rlp::structs::{Decoder, Encoder};
use statement::Hash;

type Result<T> = core::result::Result<T, RLPDecodeError>;

const ZERO: &[u8] = &[0x80];

/// The positions in a header.
const BASE_FEE: usize = 15;
const EXCESS_BLOB_GAS: usize = 18;

pub struct Block {
    pub narrow: types::Block,
    pub prices: Prices,
    /// One for each transaction. The types 0 and 1 have none, and ethrex reads their whole price.
    pub offers: Vec<Option<Offer>>,
    /// The length of the true RLP.
    pub size: usize,
}

pub struct Header {
    pub narrow: BlockHeader,
    pub prices: Prices,
}

#[derive(Clone, Copy)]
pub struct Prices {
    pub base_fee: U256,
    /// This fits 64 bits, but since Osaka it depends on the parent's base fee.
    pub excess_blob_gas: u64,
}

pub struct Offer {
    pub max_priority_fee: U256,
    pub max_fee: U256,
    /// What the sender has signed.
    pub signed_hash: Hash,
}

impl Block {
    pub fn decode(rlp: &[u8]) -> Result<Self> {
        let [header, transactions, ommers, withdrawals] = items(rlp)?[..] else {
            return Err(malformed("a block has four parts since Shanghai"));
        };
        let header = Header::decode(header)?;
        let transactions = items(transactions)?.into_iter().map(transaction);
        let (transactions, offers) = transactions.collect::<Result<_>>()?;
        let body = BlockBody {
            transactions,
            ommers: RLPDecode::decode(ommers)?,
            withdrawals: Some(RLPDecode::decode(withdrawals)?),
        };
        let narrow = types::Block::new(header.narrow, body);
        Ok(Self { narrow, prices: header.prices, offers, size: rlp.len() })
    }
}

impl Header {
    pub fn decode(rlp: &[u8]) -> Result<Self> {
        let mut fields = items(rlp)?;
        let base_fee = take(&mut fields, BASE_FEE)?.ok_or(malformed("it has no base fee"))?;
        // The parent of Cancun's first block has no such field.
        let excess_blob_gas = take(&mut fields, EXCESS_BLOB_GAS)?.unwrap_or(0);
        let zeroed = list(&[], &fields);
        let mut narrow = BlockHeader::decode(&zeroed)?;
        require_usual(&zeroed, &narrow.encode_to_vec())?;
        narrow.hash = H256(Sp1Crypto.keccak256(rlp)).into();
        Ok(Self { narrow, prices: Prices { base_fee, excess_blob_gas } })
    }
}

/// Reads no further, so the header may be of any fork.
pub fn parent_hash(header: &[u8]) -> Result<H256> {
    Ok(Decoder::new(header)?.decode_field("parent_hash")?.0)
}

fn transaction(rlp: &[u8]) -> Result<(Transaction, Option<Offer>)> {
    let (false, bytes @ [2..=4, ..], _) = decode_rlp_item(rlp)? else {
        return Ok((Transaction::decode(rlp)?, None));
    };
    let (kind, mut fields) = (&bytes[..1], items(&bytes[1..])?);
    let [unsigned @ .., _parity, _r, _s] = &fields[..] else {
        return Err(malformed("a transaction has no signature"));
    };
    let signed_hash = Sp1Crypto.keccak256(&list(kind, unsigned));
    let (Some(max_priority_fee), Some(max_fee)) = (take(&mut fields, 2)?, take(&mut fields, 3)?)
    else {
        return Err(malformed("a transaction has no fee caps"));
    };

    let zeroed = list(kind, &fields);
    let mut narrow = Transaction::decode_canonical(&zeroed)?;
    // ethrex keeps a transaction's bytes here, and computes the block's root from them.
    let encoded = narrow.encode_canonical_to_vec();
    let kept = match &mut narrow {
        Transaction::EIP1559Transaction(it) => &mut it.cached_canonical,
        Transaction::EIP4844Transaction(it) => &mut it.cached_canonical,
        Transaction::EIP7702Transaction(it) => &mut it.cached_canonical,
        _ => unreachable!("these are the types 2 to 4"),
    };
    *kept = bytes.to_vec().into();
    require_usual(&zeroed, &encoded)?;
    Ok((narrow, Some(Offer { max_priority_fee, max_fee, signed_hash })))
}

/// Reads a number, and leaves 0 in its place.
fn take<T: RLPDecode>(fields: &mut [&[u8]], index: usize) -> Result<Option<T>> {
    fields.get_mut(index).map(|field| T::decode(core::mem::replace(field, ZERO))).transpose()
}

/// geth decodes only the shortest RLP, and other bytes would have another hash.
fn require_usual(given: &[u8], encoded_again: &[u8]) -> Result<()> {
    if given == encoded_again { Ok(()) } else { Err(malformed("it has an unusual encoding")) }
}

/// The RLP of each item of a list.
fn items(list: &[u8]) -> Result<Vec<&[u8]>> {
    let (true, mut payload, []) = decode_rlp_item(list)? else {
        return Err(malformed("it is not one list"));
    };
    let mut items = Vec::new();
    while !payload.is_empty() {
        let (_, _, rest) = decode_rlp_item(payload)?;
        items.push(&payload[..payload.len() - rest.len()]);
        payload = rest;
    }
    Ok(items)
}

fn list(prefix: &[u8], items: &[&[u8]]) -> Vec<u8> {
    let mut bytes = prefix.to_vec();
    items.iter().fold(Encoder::new(&mut bytes), |list, item| list.encode_raw(item)).finish();
    bytes
}

fn malformed(reason: &str) -> RLPDecodeError {
    RLPDecodeError::Custom(reason.into())
}
