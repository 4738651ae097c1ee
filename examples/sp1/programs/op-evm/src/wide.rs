//! Decodes headers and transactions whose amounts may be wider than alloy's.
//!
//! op-geth has 256 bits for the base fee, for a transaction's price and for a deposit's mint. alloy
//! has 64 or 128. So the true amount travels beside alloy's type, and all hashes are those of the
//! true bytes.

use crate::rlp::{self, ZERO};
use crate::text;
use alloy_consensus::Transaction as _;
use alloy_consensus::crypto::secp256k1::recover_signer;
use alloy_consensus::transaction::Recovered;
use alloy_eips::{Decodable2718, Encodable2718};
use alloy_primitives::{Address, B256, U256, keccak256};
use op_alloy_consensus::{OpTxEnvelope, TxDeposit};
use statement::{Result, ensure};

/// The positions in a header, and in a deposit.
const BASE_FEE: usize = 15;
const MINT: usize = 3;

#[derive(Clone)]
pub struct Header {
    /// Its base fee means nothing.
    pub narrow: alloy_consensus::Header,
    pub base_fee: U256,
    pub hash: B256,
}

impl Header {
    pub fn decode(bytes: &[u8]) -> Result<Self> {
        let mut fields = rlp::items(bytes)?;
        let field = fields.get_mut(BASE_FEE).ok_or("it has no base fee")?;
        let base_fee = rlp::decode(core::mem::replace(field, ZERO))?;
        Ok(Self {
            narrow: rlp::decode(&rlp::list(&[], &fields))?,
            base_fee,
            hash: keccak256(bytes),
        })
    }

    pub fn seal(narrow: alloy_consensus::Header, base_fee: U256) -> Result<Self> {
        let hash = keccak256(with_amount(&alloy_rlp::encode(&narrow), BASE_FEE, base_fee)?);
        Ok(Self { narrow, base_fee, hash })
    }
}

pub fn encode_deposit(deposit: &TxDeposit, mint: U256) -> Result<Vec<u8>> {
    with_amount(&deposit.encoded_2718(), MINT, mint)
}

fn with_amount(bytes: &[u8], index: usize, amount: U256) -> Result<Vec<u8>> {
    let amount = alloy_rlp::encode(amount);
    let (kind, mut fields) = split(bytes)?;
    fields[index] = &amount;
    Ok(rlp::list(kind, &fields))
}

pub struct Transaction {
    pub narrow: Recovered<OpTxEnvelope>,
    /// If there is one, `narrow` has 0 in its place.
    pub withheld: Option<Amounts>,
}

#[derive(Clone, Copy)]
pub enum Amounts {
    Mint(U256),
    /// A plain gas price counts as both caps.
    Offer {
        max_priority_fee: U256,
        max_fee: U256,
    },
}

impl Transaction {
    /// Withholds the amounts if one of them or the base fee exceeds 64 bits. revm multiplies them
    /// by the gas within 128.
    pub fn decode(bytes: &[u8], base_fee: U256) -> Result<Self> {
        let (kind, fields) = split(bytes)?;
        let positions = match kind {
            [] => [1, 1],
            [1] => [2, 2],
            [2 | 4] => [2, 3],
            [0x7e] => [MINT, MINT],
            _ => return Err("a transaction has an unknown type".into()),
        };
        let read = |index: usize| rlp::decode::<U256>(fields.get(index).unwrap_or(&ZERO));
        let (first, last) = (read(positions[0])?, read(positions[1])?);
        let is_wide = first.max(last).max(base_fee).bit_len() > 64;

        let hide =
            |(index, field)| if is_wide && positions.contains(&index) { ZERO } else { field };
        let shown = rlp::list(kind, &Vec::from_iter(fields.iter().copied().enumerate().map(hide)));
        let narrow = OpTxEnvelope::decode_2718_exact(&shown).map_err(text)?;
        ensure!(narrow.encoded_2718() == shown, "a transaction has an unusual encoding");

        let (sender, amounts) = match narrow.as_deposit() {
            Some(deposit) => (deposit.from, Amounts::Mint(first)),
            None => (
                signer(&narrow, kind, &fields).ok_or("a signature is invalid")?,
                Amounts::Offer { max_priority_fee: first, max_fee: last },
            ),
        };
        let narrow = Recovered::new_unchecked(narrow, sender);
        Ok(Self { narrow, withheld: is_wide.then_some(amounts) })
    }
}

fn signer(narrow: &OpTxEnvelope, kind: &[u8], fields: &[&[u8]]) -> Option<Address> {
    let [unsigned @ .., _parity, _r, _s] = fields else { return None };
    // A legacy transaction signs its chain's id in the place of the signature (EIP-155).
    let chain_id = narrow.chain_id().filter(|_| kind.is_empty()).map(alloy_rlp::encode);
    let mut signed = unsigned.to_vec();
    signed.extend(chain_id.iter().flat_map(|id| [id, ZERO, ZERO]));
    recover_signer(narrow.signature()?, keccak256(rlp::list(kind, &signed))).ok()
}

/// The byte with the type, if there is one, and the RLP of each field.
fn split(bytes: &[u8]) -> Result<(&[u8], Vec<&[u8]>)> {
    let (kind, list) = bytes.split_at(matches!(bytes, [..0x80, ..]).into());
    Ok((kind, rlp::items(list)?))
}
