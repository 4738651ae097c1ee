//! Headers and statements, as a node sends them.

use serde::Deserialize;

/// `0x` and the hexadecimal digits of `N` bytes.
#[derive(Deserialize)]
#[serde(try_from = "String")]
pub struct Bytes<const N: usize>(pub [u8; N]);

impl<const N: usize> TryFrom<String> for Bytes<N> {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let mut bytes = [0; N];
        text.strip_prefix("0x")
            .and_then(|digits| hex::decode_to_slice(digits, &mut bytes).ok())
            .map(|()| Self(bytes))
            .ok_or_else(|| format!("{text} is not 0x and {N} bytes"))
    }
}

/// A decimal string.
#[derive(Clone, Copy, Deserialize)]
#[serde(try_from = "String")]
pub struct Amount(pub u128);

impl TryFrom<String> for Amount {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse().map(Self).map_err(|_| format!("{text} is not an amount"))
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Header {
    parent_hash: Bytes<32>,
    number: u64,
    state_root: Bytes<32>,
    transactions_root: Bytes<32>,
    inbox: Bytes<32>,
    prover_gas_used: Amount,
    prover_price: Amount,
    prover_fees: Amount,
    signal_multiplier: Amount,
    timestamp: Amount,
}

impl Header {
    /// The 320 bytes of which a keccak header's hash is made.
    pub fn abi_encode(&self) -> Vec<u8> {
        let fields = [
            self.parent_hash.0,
            uint256(self.number.into()),
            self.state_root.0,
            self.transactions_root.0,
            self.inbox.0,
            uint256(self.prover_gas_used.0),
            uint256(self.prover_price.0),
            uint256(self.prover_fees.0),
            uint256(self.signal_multiplier.0),
            uint256(self.timestamp.0),
        ];
        fields.concat()
    }
}

pub fn uint256(number: u128) -> [u8; 32] {
    let mut bytes = [0; 32];
    bytes[16..].copy_from_slice(&number.to_be_bytes());
    bytes
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Leaf {
    pub block_hash: Bytes<32>,
    pub prover: Bytes<20>,
    pub prover_fees: Amount,
    pub prover_gas: Amount,
}

/// This prover does not merge, so each statement is about one block.
#[derive(Deserialize)]
pub struct Statement {
    pub from: Bytes<32>,
    pub leaves: [Leaf; 1],
}
