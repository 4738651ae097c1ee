//! L1's headers and receipts. They are read by position, so a new field or type changes nothing.

use crate::list_root;
use crate::rlp::{decode, items};
use alloy_primitives::{Address, B256, Log, U256, keccak256};
use statement::{Result, ensure};

pub struct L1Header {
    pub hash: B256,
    parent_hash: B256,
    receipts_root: B256,
    pub number: u64,
    pub time: u64,
    pub randao: B256,
    pub base_fee: U256,
    pub excess_blob_gas: u64,
    pub beacon_root: B256,
}

impl L1Header {
    pub fn read(header: &[u8]) -> Result<Self> {
        let fields = items(header)?;
        ensure!(fields.len() >= 20, "an L1 header is older than Cancun");
        Ok(Self {
            hash: keccak256(header),
            parent_hash: decode(fields[0])?,
            receipts_root: decode(fields[5])?,
            number: decode(fields[8])?,
            time: decode(fields[11])?,
            randao: decode(fields[13])?,
            base_fee: decode(fields[15])?,
            excess_blob_gas: decode(fields[18])?,
            beacon_root: decode(fields[19])?,
        })
    }

    /// Reads the header of the next block.
    pub fn child(&self, header: &[u8]) -> Result<Self> {
        let child = Self::read(header)?;
        ensure!(child.parent_hash == self.hash, "an L1 header does not follow the one before it");
        Ok(child)
    }

    /// The logs of these contracts, each with its index among all logs of the block.
    pub fn logs(&self, receipts: &[&[u8]], contracts: &[Address]) -> Result<Vec<(u64, Log)>> {
        ensure!(list_root(receipts) == self.receipts_root, "its L1 origin has other receipts");
        let mut all = Vec::new();
        // A transaction that has failed has no logs.
        for receipt in receipts {
            let untyped = if let [..0x80, rest @ ..] = receipt { rest } else { receipt };
            all.extend(items(items(untyped)?.get(3).ok_or("an L1 receipt has no list of logs")?)?);
        }
        let mut wanted = Vec::new();
        for (index, log) in (0..).zip(all) {
            if contracts.contains(&decode(items(log)?.first().ok_or("an L1 log is empty")?)?) {
                wanted.push((index, decode(log)?));
            }
        }
        Ok(wanted)
    }
}

/// The content of an event whose only unindexed argument has the type `bytes`.
pub fn bytes_argument(log: &Log) -> Option<&[u8]> {
    let (offset, rest) = log.data.data.split_first_chunk::<32>()?;
    let (length, padded) = rest.split_first_chunk::<32>()?;
    let content = padded.get(..U256::from_be_bytes(*length).try_into().ok()?)?;
    let is_usual =
        *offset == B256::with_last_byte(32) && padded.len() == content.len().next_multiple_of(32);
    is_usual.then_some(content)
}
