//! What the owner of the contract SystemConfig decides on L1.
//!
//! No signature limits the fee for L1's data or the operator's fee. If validators could choose
//! these settings, they could charge the sender of any transaction its whole balance.

use crate::l1::{L1Header, bytes_argument};
use alloy_consensus::Header;
use alloy_primitives::{B256, Log, U256, b256};

/// ConfigUpdate(uint256 indexed version, uint8 indexed updateType, bytes data)
const UPDATE: B256 = b256!("1d2b0bda21d56b8bd12d4f94ebacffdfb35f5e226f84b461103bb8beab6353be");
/// L1Block.setL1BlockValuesJovian()
const SET_VALUES: [u8; 4] = [0x3d, 0xb6, 0xbe, 0x2b];
const DEFAULT_FOOTPRINT_SCALAR: u16 = 400;

/// The input of a block's first transaction, which tells the contract L1Block about L1.
pub struct L1Info([u8; 178]);

impl L1Info {
    pub fn read(input: &[u8]) -> Option<Self> {
        input.try_into().ok().filter(|_| input.starts_with(&SET_VALUES)).map(Self)
    }

    /// How many earlier blocks have the same L1 origin.
    pub fn sequence(&self) -> u64 {
        u64::from_be_bytes(part(&self.0, 12))
    }

    pub fn origin(&self) -> B256 {
        part(&self.0, 100).into()
    }
}

/// Numbers that the program only passes on stay bytes, in big-endian order.
pub struct Settings {
    batcher: [u8; 32],
    base_fee_scalar: [u8; 4],
    blob_fee_scalar: [u8; 4],
    /// A scalar and a constant.
    operator_fee: [u8; 12],
    footprint_scalar: [u8; 2],
    pub gas_limit: u64,
    /// EIP-1559's denominator and elasticity.
    fee_market: [u8; 8],
    min_base_fee: [u8; 8],
}

impl Settings {
    /// Each block repeats all settings, so a batch needs no older event of L1.
    pub fn of(header: &Header, L1Info(info): &L1Info) -> Option<Self> {
        let extra_data: [u8; 17] = header.extra_data[..].try_into().ok()?;
        Some(Self {
            base_fee_scalar: part(info, 4),
            blob_fee_scalar: part(info, 8),
            batcher: part(info, 132),
            operator_fee: part(info, 164),
            footprint_scalar: part(info, 176),
            gas_limit: header.gas_limit,
            fee_market: part(&extra_data, 1),
            min_base_fee: part(&extra_data, 9),
        })
    }

    pub fn l1_info(&self, origin: &L1Header, blob_fee: u128, sequence: u64) -> Vec<u8> {
        let fields: [&[u8]; _] = [
            &SET_VALUES,
            &self.base_fee_scalar,
            &self.blob_fee_scalar,
            &sequence.to_be_bytes(),
            &origin.time.to_be_bytes(),
            &origin.number.to_be_bytes(),
            &origin.base_fee.to_be_bytes::<32>(),
            &U256::from(blob_fee).to_be_bytes::<32>(),
            &origin.hash.0,
            &self.batcher,
            &self.operator_fee,
            &self.footprint_scalar,
        ];
        fields.concat()
    }

    pub fn extra_data(&self) -> Vec<u8> {
        [&[1], &self.fee_market[..], &self.min_base_fee].concat()
    }

    /// Follows a log of SystemConfig. Like op-node, it ignores an update that is unknown or malformed.
    pub fn update(&mut self, log: &Log, default_fee_market: [u32; 2]) -> Option<()> {
        let [UPDATE, B256::ZERO, kind] = *log.topics() else { return None };
        let [kind] = padded(&kind.0)?;
        let (words, []) = bytes_argument(log)?.as_chunks::<32>() else { return None };
        match (kind, words) {
            (0, [batcher]) => self.batcher = padded::<20>(batcher).map(|_| *batcher)?,
            (1, [_overhead, scalars]) => {
                // The first byte is a version. Only version 1 has a scalar for blobs.
                let padding = match scalars[0] {
                    0 => &scalars[1..28],
                    1 => &scalars[1..24],
                    _ => return None,
                };
                is_zero(padding).then_some(())?;
                self.blob_fee_scalar = part(scalars, 24);
                self.base_fee_scalar = part(scalars, 28);
            }
            (2, [limit]) => self.gas_limit = u64::from_be_bytes(padded(limit)?),
            (4, [market]) => {
                self.fee_market = match (is_zero(&market[24..28]), is_zero(&market[28..])) {
                    (true, true) => {
                        part(default_fee_market.map(u32::to_be_bytes).as_flattened(), 0)
                    }
                    (false, false) => part(market, 24),
                    _ => return None,
                }
            }
            (5, [fee]) => self.operator_fee = part(fee, 20),
            (6, [fee]) => self.min_base_fee = padded(fee)?,
            (7, [scalar]) if is_zero(scalar) => {
                self.footprint_scalar = DEFAULT_FOOTPRINT_SCALAR.to_be_bytes()
            }
            (7, [scalar]) => self.footprint_scalar = padded(scalar)?,
            _ => return None,
        }
        Some(())
    }
}

fn part<const N: usize>(bytes: &[u8], start: usize) -> [u8; N] {
    core::array::from_fn(|index| bytes[start + index])
}

/// The last bytes of a word, if all others are 0.
fn padded<const N: usize>(word: &[u8; 32]) -> Option<[u8; N]> {
    is_zero(&word[..32 - N]).then(|| part(word, 32 - N))
}

fn is_zero(bytes: &[u8]) -> bool {
    bytes.iter().all(|&byte| byte == 0)
}
